// Knex: migrations, introspection and queries.
import knex from 'knex';

const steps = {
  create: {
    up: (db) => db.schema.createTable('books', (t) => {
      t.increments();
      t.string('title', 50).unique();
      t.enu('state', ['new', 'sold']).defaultTo('new');
      t.decimal('price').defaultTo(0);
      t.timestamps(true, true);
    }),
    down: (db) => db.schema.dropTable('books'),
  },
  extend: {
    up: (db) => db.schema.alterTable('books', (t) => {
      t.text('title').notNullable().alter();
      t.jsonb('data').defaultTo('{}');
    }),
    down: (db) => db.schema.alterTable('books', (t) => t.dropColumn('data')),
  },
};
const migrationSource = { getMigrations: async () => Object.keys(steps), getMigrationName: (name) => name, getMigration: (name) => steps[name] };
const [db, other] = process.argv.slice(2).map((connection) => knex({ client: 'pg', connection, migrations: { migrationSource } }));
const show = async (answer) => console.log(JSON.stringify(await answer));

await show(db.migrate.latest());
await show(other.migrate.latest());
for (const column of Object.entries(await other('books').columnInfo()).sort()) await show(column);
await show(db('books').insert([{ title: 'A', price: 5 }, { title: 'B', data: { pages: 7 } }], ['id', 'price']));
await show(other('books').insert({ title: 'A', price: 6.5 }, ['id']).onConflict('title').merge());
await show(db('books').whereJsonSupersetOf('data', { pages: 7 }).pluck('title'));
await show(db('books').select('state').sum('price').count().groupBy('state'));
await show(other.migrate.rollback());
await db.schema.dropTable('knex_migrations').dropTable('knex_migrations_lock');
await Promise.all([db.destroy(), other.destroy()]);
