select l_shipmode, count(distinct l_suppkey) from 'lineitem.csv' group by 1
