-- Queries of the manual that use an extension. The others are taken from the pages, and run as they stand.
SELECT ts, avg(value) FROM etl_input GROUP BY RANGE(ts) EVERY (20, SECOND)
  POSTGRESQL SELECT date_bin('20 s', ts, 'epoch'), avg(value) FROM etl_input GROUP BY 1 ORDER BY 1
SELECT ts, avg(value) AS mean FROM readings GROUP BY RANGE(ts) EVERY (1, HOUR)
  POSTGRESQL SELECT date_trunc('hour', ts), avg(value) FROM readings GROUP BY 1 ORDER BY 1

-- The manual's tasks, solved with the extensions.
SELECT ts, datetime(ts, 'Asia/Tokyo') AS local, count(*) AS n
  FROM etl_input GROUP BY RANGE(ts) EVERY (1, DAY, 'Asia/Tokyo')
  POSTGRESQL SELECT start, to_char(start AT TIME ZONE 'Asia/Tokyo', 'YYYY-MM-DD HH24:MI:SS'), count(*)
  FROM (SELECT date_trunc('day', ts, 'Asia/Tokyo') AS start FROM etl_input) days GROUP BY 1 ORDER BY 1
SELECT strftime('%Y-%m', ts, 'Europe/Berlin'), sum(value) FROM etl_input GROUP BY 1
  POSTGRESQL SELECT to_char(ts AT TIME ZONE 'Europe/Berlin', 'YYYY-MM'), sum(value) FROM etl_input GROUP BY 1
SELECT round(net * 19 / 100, 2) AS tax, CAST(net / 5 AS DECIMAL(12,2)) AS share
  FROM (SELECT CAST(42.50 AS DECIMAL(12,2)) AS net)
  POSTGRESQL SELECT round(net * 19 / 100, 2), CAST(net / 5 AS DECIMAL(12,2))
  FROM (SELECT CAST(42.50 AS DECIMAL(12,2)) AS net) amounts
WITH RECURSIVE times(at) AS (
  SELECT TIMESTAMP('2024-01-01') UNION ALL SELECT TIMESTAMP_ADD(SECOND, at, 35) FROM times LIMIT 3)
  SELECT at, (SELECT value FROM etl_input WHERE ts <= at ORDER BY ts DESC LIMIT 1) AS value FROM times
  POSTGRESQL SELECT at, (SELECT value FROM etl_input WHERE ts <= at ORDER BY ts DESC LIMIT 1)
  FROM generate_series(timestamptz '2024-01-01', '2024-01-01 00:01:10', '35 s') at
SELECT sum(mean * ms) / sum(ms) AS average FROM (
  SELECT (value + lag(value) OVER w) / 2.0 AS mean, TIMESTAMP_DIFF(MILLISECOND, ts, lag(ts) OVER w) AS ms
  FROM etl_input WINDOW w AS (ORDER BY ts))
  POSTGRESQL SELECT sum(mean * ms) / sum(ms) FROM (
  SELECT (value + lag(value) OVER w) / 2.0 AS mean, extract(epoch FROM ts - lag(ts) OVER w) * 1000 AS ms
  FROM etl_input WINDOW w AS (ORDER BY ts)) steps

-- GridDB's ways to query a time series.
SELECT ts, max(value), min(value), avg(value) FROM etl_input
  WHERE ts BETWEEN TIMESTAMP('2024-01-01T00:00:00Z') AND TIMESTAMP('2024-01-01T00:01:00Z')
  GROUP BY RANGE(ts) EVERY (20, SECOND)
  POSTGRESQL SELECT date_bin('20 s', ts, 'epoch'), max(value), min(value), avg(value) FROM etl_input
  WHERE ts BETWEEN '2024-01-01T00:00:00Z' AND '2024-01-01T00:01:00Z' GROUP BY 1 ORDER BY 1
SELECT ts, count(*) FROM etl_input GROUP BY RANGE(ts) EVERY (60, SECOND, -15)
  POSTGRESQL SELECT date_bin('60 s', ts, '1969-12-31 23:59:45'), count(*) FROM etl_input GROUP BY 1 ORDER BY 1
SELECT ts, sum(value) FROM etl_input GROUP BY RANGE(ts) EVERY (20, SECOND) HAVING ts > '2024-01-01 00:00:00'
  ORDER BY ts DESC
  POSTGRESQL SELECT date_bin('20 s', ts, 'epoch'), sum(value) FROM etl_input
  WHERE ts >= '2024-01-01 00:00:20' GROUP BY 1 ORDER BY 1 DESC
SELECT packed, count(*) FROM crates WHERE packed IS NOT NULL
  GROUP BY RANGE(packed) EVERY (1, MONTH, 'Europe/Berlin')
  POSTGRESQL SELECT date_trunc('month', packed, 'Europe/Berlin'), count(*) FROM crates WHERE packed IS NOT NULL
  GROUP BY 1 ORDER BY 1
SELECT count(*) FROM etl_input WHERE ts < TIMESTAMP_ADD(HOUR, NOW(), -6)
  POSTGRESQL SELECT count(*) FROM etl_input WHERE ts < now() - INTERVAL '6 hours'
SELECT TIMESTAMP_ADD(MONTH, packed, 1), TIMESTAMP_TRUNC(DAY, packed, 'Asia/Tokyo') FROM crates
  POSTGRESQL SELECT packed + INTERVAL '1 month', date_trunc('day', packed, 'Asia/Tokyo') FROM crates
SELECT TIMESTAMP_DIFF(SECOND, max(ts), min(ts)) FROM etl_input
  POSTGRESQL SELECT extract(epoch FROM max(ts) - min(ts))::bigint FROM etl_input
SELECT TO_EPOCH_MS(ts), TO_TIMESTAMP_MS(value) FROM etl_input
  POSTGRESQL SELECT (extract(epoch FROM ts) * 1000)::bigint, to_timestamp(value / 1000.0) FROM etl_input
SELECT median(value), total(value), stddev(value), variance(value) FROM etl_input
  POSTGRESQL SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY value), sum(value)::float8, stddev(value),
  variance(value) FROM etl_input
SELECT ts, value - lag(value) OVER (ORDER BY ts), row_number() OVER (PARTITION BY value ORDER BY ts) FROM etl_input
SELECT sum(value) FROM json_each('[1, 2, 4]')
  POSTGRESQL SELECT sum(value::integer) FROM json_array_elements_text('[1, 2, 4]')
