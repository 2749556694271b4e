// Postgres.js: pipelined prepared statements, a savepoint and a cursor.
import postgres from 'postgres';

const [sql, other] = process.argv.slice(2).map((url) => postgres(url));
await sql`create table notes (id serial primary key, title text unique, stars int[])`;
await sql.begin(async (tx) => {
  await Promise.all(['a', 'b', 'c'].map((title, i) => tx`insert into notes ${tx({ title, stars: [i, 5] })}`));
  await tx.savepoint((inner) => inner`insert into notes (title) values (${'a'})`).catch((e) => console.log(e.code, e.constraint_name));
});
await other`select * from notes order by id`.cursor(2, (rows) => console.log(JSON.stringify(rows)));
await sql`drop table notes`;
await Promise.all([sql.end(), other.end()]);
