alter table accounts drop plan;
drop type plan;
