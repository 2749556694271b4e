begin;
create type plan as enum ('free', 'paid');
alter table accounts rename mail to email;
alter table accounts add plan plan not null default 'free', alter seats type int using seats::int, add unique (email);
commit;
