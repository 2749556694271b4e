create table accounts (id serial primary key, mail text, seats text);
insert into accounts (mail, seats) values ('ann@example.com', '3');
