select sum(l_quantity) from 'lineitem.csv' group by l_orderkey order by 1 desc limit 10
