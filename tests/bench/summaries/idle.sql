select c_mktsegment, count(*) from 'customer.csv'
where c_custkey not in (select o_custkey from 'orders.csv' where o_orderpriority = '1-URGENT') group by 1
