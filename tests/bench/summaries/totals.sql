select count(*), sum(l_extendedprice), max(l_quantity) from 'lineitem.csv' where l_shipmode = 'RAIL' and l_quantity < 20
