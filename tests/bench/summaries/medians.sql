select id1, median(v3) from 'groups.csv' group by 1
