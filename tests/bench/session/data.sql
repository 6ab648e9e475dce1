-- Writes the rides of a bicycle rental. session.py defines the macro row_count() first.
-- The values are hashes of the row number, so one version of DuckDB always writes the same file.
create macro below(i, salt, n) as (hash(hash(i * 101 + salt)) % n::ubigint)::bigint;
create macro pick(i, salt, xs) as xs[1 + below(i, salt, len(xs))];
create macro station(s) as pick(s, 0, ['Harbour', 'Market', 'Campus', 'Château', 'Airport', 'Park']) || ' ' || s;

copy (select i id,
             date '2025-01-01' + below(i, 1, 730)::int as day,
             'rider' || below(i, 2, row_count() // 40) rider,
             pick(i, 3, ['annual', 'annual', 'monthly', 'student', 'single']) tariff,
             station(below(i, 4, 120)) origin,
             station(below(i, 5, 120)) destination,
             2 + below(i, 6, 2000) // 40 + below(i, 7, 40) as minutes,
             (30 + below(i, 6, 2000)) / 100 km,
             case when below(i, 8, 20) > 0 then (100 + below(i, 9, 1500)) / 100 end fare,
             case when below(i, 10, 10) > 2 then 1 + below(i, 11, 5) end stars
      from range(row_count()) t(i)) to 'rides.csv';
