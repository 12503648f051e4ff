-- Lets the member choose a table for a container's rows.

-- Checks that a table is the member's own and has the container's columns. Returns its qualified name.
CREATE FUNCTION ledger.check_table(relation regclass, d ledger.definitions) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    described record := pg_identify_object('pg_class'::regclass, relation, 0);
    missing text;
BEGIN
    IF described.schema IN ('ledger', 'containers') THEN
        RAISE '% is in a schema that belongs to the feed', described.identity;
    END IF;
    SELECT string_agg(quote_ident(name), ', ') INTO missing
    FROM unnest(d.columns) name
    WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = relation AND attname = name);
    IF missing IS NOT NULL THEN
        RAISE '% lacks these columns of the container %: %', described.identity, d.name, missing;
    END IF;
    RETURN described.identity;
END $$;

CREATE FUNCTION ledger.feed_role() RETURNS regrole LANGUAGE sql AS $$
    SELECT relowner::regrole FROM pg_class WHERE oid = 'ledger.cursor'::regclass
$$;

CREATE FUNCTION ledger.check_writable(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    feed regrole := ledger.feed_role();
    error text := ledger.attempt(ARRAY(SELECT 'EXPLAIN ' || unnest(ledger.write_sql(t, 'put'))));
BEGIN
    IF error IS NOT NULL THEN
        RAISE '% cannot hold the container''s rows: %', t.relation, error;
    END IF;
    PERFORM FROM pg_class c, unnest('{SELECT, INSERT, UPDATE, DELETE}'::text[]) privilege
    WHERE c.oid = t.relation::regclass
        AND NOT (has_table_privilege(feed, c.oid, privilege) AND has_schema_privilege(feed, c.relnamespace, 'USAGE'));
    IF FOUND THEN
        RAISE 'the role % needs SELECT, INSERT, UPDATE and DELETE on %, and USAGE on its schema', feed, t.relation;
    END IF;
END $$;

-- Refuses column types that could round values. PostgreSQL reports an overflow, but rounds silently.
CREATE FUNCTION ledger.check_lossless(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    lossy record;
BEGIN
    SELECT c.name, c.wanted, actual INTO lossy
    FROM unnest(t.columns, t.types) c (name, wanted)
    JOIN pg_attribute ON attrelid = t.relation::regclass AND attname = c.name
    JOIN pg_type y ON y.oid = atttypid,
    format_type(coalesce(nullif(typbasetype, 0), atttypid), greatest(typtypmod, atttypmod)) actual
    WHERE actual NOT SIMILAR TO CASE
        WHEN c.wanted IN ('smallint', 'integer', 'bigint') THEN 'smallint|integer|bigint|numeric[(0-9,)]*'
        WHEN c.wanted IN ('real', 'double precision') THEN c.wanted || '|double precision'
        WHEN c.wanted = 'timestamptz(3)' THEN 'timestamp[(3-6)]* with time zone'
        ELSE '%' END;
    IF FOUND THEN
        RAISE 'the type % of %.% could change values; use %', lossy.actual, t.relation, lossy.name, lossy.wanted;
    END IF;
END $$;

-- Retries the removal of rows that exist only in blocks that a rollback has undone.
CREATE FUNCTION ledger.retry_undo(t ledger.targets) RETURNS void LANGUAGE sql AS $$
    WITH retried AS (
        DELETE FROM ledger.refused WHERE target = t.id AND step < 0 RETURNING *
    ), stored AS (
        INSERT INTO ledger.undo
        SELECT (SELECT coalesce(min(step), 0) FROM ledger.undo) - row_number() OVER (ORDER BY step DESC),
            0, height, position, container, 'delete', key, '{}'
        FROM retried r
        WHERE NOT EXISTS (SELECT FROM ledger.journal j WHERE (j.container, j.key) = (r.container, r.key))
        RETURNING step
    )
    INSERT INTO ledger.backlog SELECT step, t.id FROM stored;
$$;

-- Queues the journal entries that bring a table up to date. An empty table gets the whole journal. A table with rows
-- gets only the newest entry of each key, because replaying an old deletion would destroy the member's dependent data.
CREATE FUNCTION ledger.replay(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    is_empty boolean := true;
BEGIN
    IF to_regclass(t.relation) IS NOT NULL THEN
        EXECUTE format('SELECT NOT EXISTS (SELECT FROM %s)', t.relation) INTO is_empty;
    END IF;
    WITH versions AS (
        SELECT step, number, verb, step = max(step) OVER (PARTITION BY key) AS is_newest
        FROM ledger.journal WHERE step >= t.container AND container = t.container
    ), chosen AS (
        SELECT step, number FROM versions WHERE is_empty OR is_newest OR verb = 'define'
    ), retried AS (
        DELETE FROM ledger.refused WHERE target = t.id AND (step, number) IN (TABLE chosen)
    )
    INSERT INTO ledger.backlog
    SELECT step, t.id, array_agg(number) FILTER (WHERE NOT is_empty) FROM chosen GROUP BY step
    ON CONFLICT DO NOTHING;
    PERFORM ledger.retry_undo(t);
    NOTIFY ledger_feed;
END $$;

-- Makes a table receive a container's rows. The table is bound to the container itself, not to its name, which anyone
-- can take after a drop.
CREATE FUNCTION ledger.receive(table_name text, container_name text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions;
    t ledger.targets;
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    d := ledger.definition_of(container_name);
    IF to_regclass(table_name) IS NULL THEN
        table_name := (SELECT string_agg(quote_ident(part), '.') FROM unnest(parse_ident(table_name)) part);
        EXECUTE ledger.create_sql(table_name, d);
        EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO %s', table_name, ledger.feed_role());
    END IF;
    table_name := ledger.check_table(table_name::regclass, d);
    IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = table_name::regclass AND tgname = 'ledger_publish') THEN
        RAISE '% is published, so it cannot receive rows', table_name;
    END IF;
    IF EXISTS (SELECT FROM ledger.targets WHERE relation = table_name AND container <> d.container) THEN
        RAISE '% already receives another container', table_name USING HINT = 'Call ledger.detach first.';
    END IF;
    INSERT INTO ledger.targets (container, received, relation, columns, types, key)
    VALUES (d.container, true, table_name, d.columns, d.types, d.key)
    ON CONFLICT (container, received) DO UPDATE SET (relation, columns, types) = (table_name, d.columns, d.types)
    RETURNING * INTO t;
    PERFORM ledger.check_writable(t);
    PERFORM ledger.check_lossless(t);
    PERFORM ledger.replay(t);
END $$;

-- Retries the rows that a container's tables refused, and recreates its default table if that is missing.
CREATE FUNCTION ledger.refill(container_name text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions;
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    d := ledger.definition_of(container_name);
    PERFORM ledger.replay(t) FROM ledger.targets t WHERE container = d.container;
    DELETE FROM ledger.targets WHERE container = d.container AND NOT received AND to_regclass(relation) IS NULL;
    IF FOUND THEN
        INSERT INTO ledger.targets (container) VALUES (d.container);
        PERFORM ledger.replay(t) FROM ledger.targets t WHERE container = d.container AND NOT received;
    END IF;
END $$;

-- Ends receiving or publishing. The table keeps its rows.
CREATE FUNCTION ledger.detach(table_name text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    DELETE FROM ledger.targets WHERE received AND (relation = table_name OR to_regclass(relation) = to_regclass(table_name));
    IF NOT FOUND THEN
        EXECUTE format('DROP TRIGGER ledger_publish ON %s', table_name::regclass);
        DELETE FROM ledger.published WHERE relation = table_name::regclass;
    END IF;
END $$;
