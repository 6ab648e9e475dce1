select year(o_orderdate), count(*), avg(o_totalprice) from 'orders.csv' group by 1
