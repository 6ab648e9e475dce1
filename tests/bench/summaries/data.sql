-- Writes the tables that the queries in this folder read. summaries.py defines the macro row_count() first.
-- The shapes follow the One Billion Row Challenge, the h2oai db-benchmark and TPC-H. These are not the official data, so the times
-- are not comparable with published ones. The values are hashes of the row number, so one version of DuckDB always writes the same files.
create macro order_count() as row_count() // 4;
create macro customer_count() as greatest(row_count() // 40, 10);
create macro supplier_count() as greatest(row_count() // 600, 25);
create macro group_count() as greatest(row_count() // 100, 1);
create macro medium_count() as greatest(row_count() // 1000, 10);

create macro below(i, salt, n) as (hash(hash(i * 101 + salt)) % n::ubigint)::bigint;
create macro pick(i, salt, xs) as xs[1 + below(i, salt, len(xs))];
create macro cents(x) as (x * 0.01)::decimal(15, 2);
create macro phrase(i, salt) as pick(i, salt, ['left at the door', 'fragile, keep dry', 'call first', 'second attempt']) || ' ' || below(i, salt + 1, 9999);
create macro ordered(o) as date '1992-01-01' + below(o, 20, 2405)::int;

copy (select pick(s, 1, ['Port ', 'São ', 'Bad ', 'Île ', 'St. ']) || 'Town' || s, ((below(s, 2, 300) + below(i, 3, 601) - 300) * 0.1)::decimal(4, 1)
      from (select i, below(i, 0, 413) s from range(row_count()) t(i))) to 'measurements.txt' (header false, delimiter ';');

copy (select printf('id%03d', 1 + below(i, 1, 100)) id1, printf('id%03d', 1 + below(i, 2, 100)) id2, printf('id%010d', 1 + below(i, 3, group_count())) id3,
             1 + below(i, 4, 100) id4, 1 + below(i, 5, 100) id5, 1 + below(i, 6, group_count()) id6,
             1 + below(i, 7, 5) v1, 1 + below(i, 8, 15) v2, below(i, 9, 100000000) / 1e6 v3 from range(row_count()) t(i)) to 'groups.csv';

-- Nine in ten keys of x.csv have a partner in each of the other two tables.
create macro wide(salt, shift) as table
  select id1, id2, id3, 'id' || id1 id4, 'id' || id2 id5, 'id' || id3 id6, below(i, salt, 100000000) / 1e6 v
  from (select i, below(i, salt + 1, 10) id1, below(i, salt + 2, medium_count()) id2, i + shift id3 from range(row_count()) t(i)) order by hash(i + salt * row_count()::bigint), i;
copy (select * exclude (v), v v1 from wide(10, 0)) to 'x.csv';
copy (select * exclude (v), v v2 from wide(14, row_count() // 10)) to 'big.csv';
copy (select i % 10 id1, i id2, 'id' || i % 10 id4, 'id' || i id5, below(i, 2, 100000000) / 1e6 v2
      from range(medium_count() // 10, medium_count() + medium_count() // 10) t(i)) to 'medium.csv';

copy (select i c_custkey, printf('Customer#%09d', i) c_name, below(i, 2, 900) || ' Mill Road, flat ' || below(i, 3, 40) c_address, below(i, 4, 25) c_nationkey,
             printf('00-555-%04d', below(i, 5, 10000)) c_phone, cents(below(i, 6, 1100000) - 100000) c_acctbal,
             pick(i, 7, ['AUTOMOBILE', 'BUILDING', 'FURNITURE', 'HOUSEHOLD', 'MACHINERY']) c_mktsegment, phrase(i, 8) c_comment
      from range(customer_count()) t(i)) to 'customer.csv';
copy (select i o_orderkey, below(i, 21, customer_count()) o_custkey, pick(i, 22, ['F', 'O', 'P']) o_orderstatus, cents(below(i, 23, 50000000)) o_totalprice,
             ordered(i) o_orderdate, pick(i, 24, ['1-URGENT', '2-HIGH', '5-LOW']) o_orderpriority, printf('Clerk#%09d', below(i, 25, 1000)) o_clerk,
             0 o_shippriority, phrase(i, 26) o_comment from range(order_count()) t(i)) to 'orders.csv';
copy (select o l_orderkey, below(i, 31, 200000) l_partkey, below(i, 32, supplier_count()) l_suppkey, 1 + i % 7 l_linenumber, 1 + below(i, 33, 50) l_quantity,
             cents(l_quantity * (90000 + below(i, 34, 110000))) l_extendedprice, cents(below(i, 35, 11)) l_discount, cents(below(i, 36, 9)) l_tax,
             if(shipped + 15 > date '1995-06-17', 'N', pick(i, 37, ['A', 'R'])) l_returnflag, if(shipped > date '1995-06-17', 'O', 'F') l_linestatus,
             shipped l_shipdate, ordered(o) + 60 l_commitdate, shipped + 15 l_receiptdate, pick(i, 38, ['NONE', 'COLLECT', 'IN PERSON']) l_shipinstruct,
             pick(i, 39, ['AIR', 'RAIL', 'SHIP', 'TRUCK']) l_shipmode, phrase(i, 40) l_comment
      from (select i, i // 7 o, ordered(i // 7) + 1 + below(i, 30, 121)::int shipped from range(order_count() * 7) t(i) where i % 7 <= below(i // 7, 29, 7)))
  to 'lineitem.csv';
