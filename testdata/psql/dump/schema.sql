create schema shop;
create schema "Old Shop";
comment on schema shop is 'what''s sold';
create extension pgcrypto;
create type shop.state as enum ('new', 'paid', 'sent');
create type shop.size as (width int, unit text);
create domain shop.email as text check (value like '%@%');
create sequence shop.numbers start 100 increment 5;
create table customers (
  id int generated always as identity primary key,
  email shop.email not null unique,
  name varchar(40) check (char_length(name) > 0),
  token uuid default gen_random_uuid(),
  tags text[] default '{}',
  more jsonb not null default '{}' check (jsonb_typeof(more) = 'object'),
  born date default current_date,
  photo bytea
);
create table shop.orders (
  id bigserial primary key,
  number bigint default nextval('shop.numbers'),
  customer int not null references customers on delete cascade deferrable,
  state shop.state not null default 'new',
  size shop.size,
  price numeric(10, 2) default 0 check (price >= 0 and price * 2 < 1000.5),
  amount int check (amount between 1 and 99),
  total numeric generated always as (price * amount) stored,
  at timestamptz default now(),
  due timestamptz default now() + interval '7 days',
  check (state in ('new', 'paid') or amount is not null),
  unique (number, customer) deferrable initially deferred
);
create table "Old Shop".orders (like shop.orders including defaults);
create table empty ();
comment on table shop.orders is 'one row an order';
comment on column shop.orders.price is 'in euros';
create unique index on customers (lower(name));
create index on customers using gin (more);
create index on customers ((more ->> 'city'));
create index open on shop.orders (customer, at desc) where state <> 'sent';

insert into customers (email, name, token, tags, more, born, photo) values
  ('a@example.com', E'A\tB\\', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{x,"y z"}', '{"city": "Köln"}', '1990-02-03', '\x00ff'),
  ('b@example.com', null, null, default, default, null, null);
insert into shop.orders (customer, state, size, price, amount, at, due) values
  (1, 'paid', (3, 'c m'), 9.90, 2, '2024-01-01 23:30+00', null), (2, 'new', null, 100, 1, null, null);
insert into "Old Shop".orders (customer, amount, at, due) values (7, -1, null, null);
alter table "Old Shop".orders add check (amount > 0) not valid, add foreign key (customer) references customers not valid;

create view shop.sales as select c.email, count(*) as orders, sum(o.total) as total
  from customers c left join shop.orders o on o.customer = c.id where o.state > 'new' group by c.email;
create view days as select id, at::date as day, date_trunc('month', at) as month from shop.orders;
create materialized view shop.best as select email, total from shop.sales order by total desc limit 3;
create index on shop.best (email);

create function shop.doubled(n int) returns int language sql immutable as 'select n * 2';
create function shop.touch() returns trigger language plpgsql as $$ begin new.at := now(); return new; end $$;
create trigger touch before update on shop.orders for each row execute function shop.touch();
