-- Queries that PostgreSQL answers, and for which SQLite alone would give other rows, or which a strict check of types
-- and groups might refuse.

-- Grouping
SELECT g.id, g.name, sum(price) FROM growers g JOIN crates c ON c.grower = g.id GROUP BY g.id
SELECT grower, max(qty), sum(max(qty)) OVER () FROM crates GROUP BY grower
SELECT lower(state) || '!', count(*) FROM crates GROUP BY lower(state)
SELECT qty % 2 AS parity, count(*) FROM crates GROUP BY parity ORDER BY parity
SELECT grower, (SELECT name FROM growers WHERE id = c.grower) FROM crates c GROUP BY grower
SELECT count(*) FILTER (WHERE state = 'sold'), count(DISTINCT grower), avg(qty) FROM crates HAVING count(*) > 1

-- Subqueries with at most one row
SELECT name, (SELECT label FROM crates WHERE grower = g.id AND qty > 8) FROM growers g
SELECT name, (SELECT label FROM crates WHERE grower = g.id ORDER BY id DESC LIMIT 1) FROM growers g
SELECT id FROM crates WHERE (grower, state) = (SELECT grower, state FROM crates WHERE id = 3)

-- Conditions
SELECT id, stars > 3, NOT organic, organic IS NOT TRUE FROM growers
SELECT id FROM growers WHERE organic OR 'false'
SELECT id FROM growers WHERE stars NOT IN (SELECT qty FROM crates)

-- Grammar and names
SELECT 5 UNION SELECT id FROM crates INTERSECT SELECT 1
SELECT id FROM growers EXCEPT SELECT grower FROM crates INTERSECT SELECT 3
SELECT qty * 2 || 'x', 'x' || qty + 1, -2 ^ 2, 2 ^ 3 ^ 2 FROM crates WHERE id = 1
SELECT f.sha256, g.id, c.id FROM files f, growers g RIGHT JOIN crates c ON c.grower = g.id AND g.id = 2
WITH earlier AS (SELECT count(*) AS n FROM files), files AS (SELECT 1) SELECT n FROM earlier
SELECT 2 /* outer /* inner */ * 3 */ + 1
SELECT id FROM crates ORDER BY id OFFSET 1 ROW FETCH FIRST 2 ROWS ONLY
SELECT count(*) FROM growers g FULL JOIN crates c ON c.grower = g.id

-- Text beside another type
SELECT id FROM growers WHERE zip = '00420' OR stars = '10'
SELECT id FROM crates WHERE qty > ? AND price < ? PARAMETERS ["4", "20.00"]
SELECT id FROM crates WHERE packed >= ? PARAMETERS ["2024-03-01 00:30:00+01:00"]
SELECT id FROM growers WHERE zip = ? PARAMETERS ["420"]

-- Alternatives
SELECT max(coalesce(stars, '2')), min(CASE WHEN organic THEN '100' ELSE stars END) FROM growers
SELECT id FROM growers ORDER BY coalesce(stars, '5'), id
SELECT qty FROM crates WHERE id = 1 UNION SELECT '9'
SELECT greatest(qty, '10'), least(price, '10') FROM crates

-- Division
SELECT coalesce(kg, 3) / 2, coalesce(price, 3) / 2, coalesce(qty, 0.0) / 2 FROM crates
SELECT CASE WHEN id < 4 THEN qty ELSE 1.5 END / 2 FROM crates
SELECT n / 2 FROM (SELECT qty AS n FROM crates UNION ALL SELECT kg FROM crates) numbers
SELECT floor(kg) / 3, ceil(qty) / 2, round(qty) / 2 FROM crates
SELECT sum(serial) / count(*), sum(qty) / count(*) FROM crates WHERE id > 2
SELECT 9 / 2, -9 / 2, -9 % 4, 9 / 2.0

-- Decimal literals
SELECT ceil(50 * 1.1), floor(0.57 * 100), CAST(0.58 * 100 AS INTEGER), 0.7 + 0.1 = 0.8
SELECT id FROM crates WHERE qty * 0.3 = 2.7
SELECT round(qty * 1.005, 2), round(qty * 0.15, 1), round(price * 1.19, 2) FROM crates
SELECT 98765432109876543210 + 1, 1.50 * 2 || ''

-- No division by zero, and no overflow
SELECT id, price / nullif(qty, 0), CASE WHEN qty <> 0 THEN 100 / qty END FROM crates
SELECT round(100.0 * count(price) / count(*), 1) FROM crates
SELECT serial + 1, serial * 1.5, serial - qty FROM crates

-- Casts and remainders
SELECT CAST(price AS INTEGER), CAST(kg AS INTEGER), price::bigint, round(kg), round(price) FROM crates
SELECT 7.5 % 2, -7.5 % 2, price % 1, mod(price, 0.4) FROM crates
SELECT sum(CAST(price AS INTEGER)), CAST(-2.5 AS INTEGER), CAST(true AS TEXT) FROM crates

-- LIKE and the case of letters
SELECT id FROM crates WHERE state LIKE 'sold'
SELECT id FROM crates WHERE label NOT LIKE 'X%'
SELECT id FROM crates WHERE label LIKE 'x\_%' OR label LIKE '%\%'
SELECT id FROM crates WHERE label LIKE 'x#_1' ESCAPE '#'
SELECT id FROM growers WHERE town ILIKE 'MALMÖ' OR name LIKE '_elik'
SELECT upper(town), lower(name) FROM growers
SELECT id FROM growers WHERE upper(town) = 'MALMÖ'

-- The order of NULL
SELECT id FROM crates ORDER BY price LIMIT 1
SELECT id FROM crates ORDER BY packed DESC
SELECT id FROM growers ORDER BY stars NULLS FIRST
SELECT id, rank() OVER (ORDER BY stars), sum(id) OVER (ORDER BY town DESC, id) FROM growers
SELECT string_agg(label, '/' ORDER BY kg) FROM crates
SELECT stars FROM growers UNION SELECT qty FROM crates ORDER BY 1
SELECT g.id FROM growers g LEFT JOIN crates c ON c.grower = g.id ORDER BY c.id, g.id

-- JSON
SELECT id FROM crates WHERE doc::json ->> 'ripe' = 'true'
SELECT doc ->> 'n', count(*) FROM crates GROUP BY 1
  POSTGRESQL SELECT doc::json ->> 'n', count(*) FROM crates GROUP BY 1
SELECT doc::json ->> 'id', doc::json ->> 'p', doc::json -> 'tags' ->> 0, doc::json ->> 'ripe' FROM crates
SELECT id FROM crates WHERE (doc::json ->> 'n')::integer > 10
SELECT json_array_length(doc::json -> 'tags') FROM crates

-- Other functions
SELECT id, lag(qty, -2) OVER (ORDER BY id), lead(qty, -1, 0) OVER (ORDER BY id) FROM crates
SELECT substr(label, -1), substr(label, 0, 2), left(label, -1), right(label, 2) FROM crates
SELECT length(name), octet_length(name), position('e' IN name), concat(name, town, stars) FROM growers

-- Dates
SELECT packed + INTERVAL '1 month', packed - INTERVAL '1 year', date(packed) + 1 FROM crates
SELECT date_trunc('month', packed), EXTRACT(YEAR FROM packed), EXTRACT(dow FROM packed) FROM crates
SELECT id FROM crates WHERE date(packed) = '2024-02-29' OR packed::date > DATE '2024-02-29'
SELECT date(packed AT TIME ZONE 'Europe/Berlin'), packed - TIMESTAMPTZ '2024-01-01' FROM crates
SELECT now() = CURRENT_TIMESTAMP, now() > max(packed), CURRENT_DATE = date(now()) FROM crates
