// node-postgres: parameters, and transfers between two accounts through all nodes at once.
import pg from 'pg';

const pools = process.argv.slice(2).map((connectionString) => new pg.Pool({ connectionString }));
await pools[0].query('create table wallets (id int primary key, balance numeric(8,2) check (balance >= 0), owner jsonb, tags text[], at timestamptz)');
for (const id of [1, 2]) {
  await pools[1].query({ name: 'add', text: 'insert into wallets values ($1, $2, $3, $4, $5)', values: [id, 100, { id }, ['a', null], new Date(0)] });
}
await Promise.all(pools.map(async (pool) => {
  const client = await pool.connect();
  for (let i = 0; i < 10; i++) {
    await client.query('begin');
    const { rows } = await client.query('select balance from wallets where id = 1 for update');
    await client.query('update wallets set balance = $1 where id = 1', [rows[0].balance - 1.5]);
    await client.query('update wallets set balance = balance + $1 where id = 2', [1.5]);
    await client.query('commit');
  }
  client.release();
}));
console.log(JSON.stringify((await pools[2].query('select * from wallets order by id')).rows));
await pools[2].query('update wallets set balance = -1').catch((e) => console.log(e.code, e.constraint));
await pools[0].query('drop table wallets');
await Promise.all(pools.map((pool) => pool.end()));
