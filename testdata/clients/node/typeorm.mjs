// TypeORM: it creates its schema, finds no difference on another node, and changes it.
import { DataSource, EntitySchema } from 'typeorm';

const open = (url, more) => new DataSource({
  type: 'postgres',
  url,
  entities: [
    new EntitySchema({
      name: 'author',
      columns: {
        id: { type: 'uuid', primary: true, generated: 'uuid' },
        name: { type: 'varchar', length: 40, unique: true, collation: 'C', comment: 'in full' },
        role: { type: 'enum', enum: ['guest', 'staff'], default: 'guest' },
        joined: { type: 'timestamp', createDate: true },
      },
      relations: { posts: { type: 'one-to-many', target: 'post', inverseSide: 'author', cascade: true } },
    }),
    new EntitySchema({
      name: 'post',
      columns: {
        id: { type: 'int', primary: true, generated: true },
        tags: { type: 'text', array: true, default: '{}' },
        views: { type: 'bigint', default: 0 },
        fee: { type: 'numeric', precision: 6, scale: 2, default: 2 },
        data: { type: 'jsonb', default: {} },
        ...more,
      },
      indices: [{ columns: ['views'], where: 'views > 0' }],
      checks: [{ expression: 'fee >= 0' }],
      relations: { author: { type: 'many-to-one', target: 'author', onDelete: 'CASCADE' } },
    }),
  ],
}).initialize();
const pending = async (db) => console.log('pending:', JSON.stringify((await db.driver.createSchemaBuilder().log()).upQueries.map((q) => q.query)));

const urls = process.argv.slice(2);
const [first, same, next] = [await open(urls[0]), await open(urls[1]), await open(urls[2], { draft: { type: 'boolean', default: false } })];
await first.synchronize();
await pending(same);
await same.getRepository('author').save({ name: 'Ann', posts: [{ tags: ['x'] }, { views: 3 }] });
await pending(next);
await next.synchronize();
const [[author], count] = await next.getRepository('author').findAndCount({ relations: { posts: true }, order: { posts: { id: 'ASC' } }, take: 5 });
console.log(count, author.name, author.role, JSON.stringify(author.posts));
await next.dropDatabase();
await next.query('drop extension "uuid-ossp"');
await Promise.all([first, same, next].map((db) => db.destroy()));
