-- Queries that PostgreSQL refuses, and to which SQLite alone would give a misleading answer.

-- A column outside GROUP BY
SELECT grower, sum(qty) FROM crates
SELECT state, label, count(*) FROM crates GROUP BY state
SELECT * FROM crates GROUP BY grower
SELECT state FROM crates GROUP BY state HAVING price > 5
SELECT state FROM crates GROUP BY state ORDER BY packed
SELECT DISTINCT state FROM crates ORDER BY price
SELECT grower, kg * count(*), sum(price) OVER () FROM crates GROUP BY grower
SELECT grower, max(kg) AS kg FROM crates GROUP BY grower HAVING kg > 1
SELECT state, (SELECT name FROM growers WHERE id = c.grower) FROM crates c GROUP BY state
SELECT g.id, c.label FROM growers g JOIN crates c ON c.grower = g.id GROUP BY g.id

-- A subquery with several rows
SELECT name, (SELECT label FROM crates WHERE grower = g.id) FROM growers g
SELECT name FROM growers WHERE id = (SELECT grower FROM crates WHERE state = 'sold')
SELECT id FROM crates WHERE qty > (SELECT min(qty) FROM crates GROUP BY grower)
SELECT id FROM crates WHERE (grower, qty) = (SELECT grower, qty FROM crates WHERE qty > 4)

-- A value as a condition, and a constant as a key
SELECT id FROM crates WHERE grower = 2 OR 3
SELECT id FROM crates WHERE state = 'held' OR 'sold'
SELECT id FROM crates WHERE 0 < qty < 6
SELECT id FROM crates WHERE qty
SELECT CASE WHEN label THEN 1 END FROM crates
SELECT id FROM crates WHERE label IS FALSE
SELECT count(*) FROM crates GROUP BY 'grower'
SELECT id FROM crates ORDER BY 'kg'

-- Grammar and names
SELECT count(*) FROM growers LEFT JOIN crates
SELECT id FROM growers, crates
SELECT id FROM (SELECT g.id, c.id FROM growers g JOIN crates c ON c.grower = g.id) pairs

-- Text beside another type
SELECT id FROM growers WHERE zip = 00420
SELECT id FROM growers WHERE zip > 10
SELECT id FROM growers WHERE zip = ? PARAMETERS [420]
SELECT id FROM growers WHERE zip IN (9, 12)
SELECT id FROM growers WHERE stars = zip
SELECT id FROM crates WHERE state = false

-- Alternatives of different types
SELECT zip FROM growers UNION SELECT stars FROM growers
SELECT qty FROM crates EXCEPT SELECT zip FROM growers
SELECT max(coalesce(stars, 'none')) FROM growers
SELECT coalesce(price, 'free') FROM crates
SELECT CASE WHEN organic THEN stars ELSE name END FROM growers

-- Division by zero, and overflow
SELECT avg(price / qty) FROM crates
SELECT id FROM crates WHERE kg / qty > 0
SELECT 100 / qty FROM crates
SELECT 100 % qty FROM crates
SELECT mod(price, qty) FROM crates
SELECT serial + serial FROM crates
SELECT sum(serial * qty) FROM crates
SELECT kg * 1e308 FROM crates

-- Casts and remainders
SELECT CAST('7.5' AS INTEGER)
SELECT CAST(price AS DECIMAL(3,2)) FROM crates
SELECT kg % 2 FROM crates

-- LIKE
SELECT id FROM crates WHERE qty LIKE '1%'
SELECT id FROM crates WHERE label LIKE 'x\'

-- JSON
SELECT id FROM crates WHERE doc::json ->> 'n' > 10
SELECT id FROM crates WHERE doc::json -> 'n' = 20
SELECT json_array_length(doc::json) FROM crates

-- Other functions
SELECT substr(label, 2, -1) FROM crates
SELECT format('%s of %s', label) FROM crates
SELECT format(price, 'C') FROM crates
SELECT sum(label) FROM crates
SELECT abs(label) FROM crates

-- Dates
SELECT id FROM crates WHERE date(packed) < '2024-02'
SELECT id FROM crates WHERE packed > 2024
SELECT date(qty) FROM crates
SELECT packed + 1 FROM crates
