-- Partitions a container's table. Run it with psql 15 or later, as a superuser.
\set ON_ERROR_STOP on
\set QUIET on
\set SHOW_CONTEXT never
\encoding UTF8
\set password ''
\getenv password DGT_PARTITION_PASSWORD
SET search_path = pg_catalog, pg_temp;
SET client_min_messages = warning;

-- Each partition takes the keys from `low` up to, but not including, `high`.
CREATE TEMP TABLE planned AS SELECT *, nullif(:'password', '') AS password FROM jsonb_to_recordset({partitions})
AS (name text, low text, high text, folder text, tablespace text,
    server text, host text, port int, database text, login text);

-- Tablespaces cannot be created in a transaction.
SELECT DISTINCT format('CREATE TABLESPACE %I LOCATION %L', 'dgt_' || left(md5(folder), 8), folder)
FROM planned WHERE folder NOT IN (SELECT pg_tablespace_location(oid) FROM pg_tablespace) \gexec
UPDATE planned SET tablespace = spcname FROM pg_tablespace WHERE folder = pg_tablespace_location(oid);

-- At this isolation level, the copy includes rows that were committed while it waited for its lock.
BEGIN ISOLATION LEVEL READ COMMITTED;
CREATE SCHEMA IF NOT EXISTS partitions;

{functions}
SELECT pg_temp.replace_table({container}, {column}, {expression}) AS parent \gset
COMMIT;

SELECT oid::regclass AS partition, pg_get_expr(relpartbound, oid) AS bounds
FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = :'parent'::regclass ORDER BY oid;
