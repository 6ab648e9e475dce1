select o_orderpriority, count(*) from 'lineitem.csv' join 'orders.csv' on l_orderkey = o_orderkey
where l_receiptdate > l_commitdate group by 1
