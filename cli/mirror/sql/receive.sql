-- Lets the member choose a table for a container's rows.

CREATE OR REPLACE FUNCTION ledger.definition_of(container_name text) RETURNS ledger.definitions LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions;
BEGIN
    SELECT * INTO d FROM ledger.definitions WHERE name = lower(container_name COLLATE "C") ORDER BY step DESC LIMIT 1;
    IF NOT FOUND OR d.dropped THEN
        RAISE 'there is no container % at height %', container_name, (SELECT height FROM ledger.cursor)
            USING HINT = 'Create it with dgt container create, and check that dgt feed is running.';
    END IF;
    RETURN d;
END $$;

-- Checks that a table is the member's own and has the container's columns. Returns its qualified name.
CREATE OR REPLACE FUNCTION ledger.check_table(relation regclass, d ledger.definitions) RETURNS text LANGUAGE plpgsql AS $$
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

CREATE OR REPLACE FUNCTION ledger.feed_role() RETURNS regrole LANGUAGE sql AS $$
    SELECT relowner::regrole FROM pg_class WHERE oid = 'ledger.cursor'::regclass
$$;

CREATE OR REPLACE FUNCTION ledger.check_writable(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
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

-- Retries the removal of rows that exist only in blocks that a rollback has undone.
CREATE OR REPLACE FUNCTION ledger.retry_undo(t ledger.targets) RETURNS void LANGUAGE sql AS $$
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
CREATE OR REPLACE FUNCTION ledger.replay(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    is_empty boolean := true;
BEGIN
    t := ledger.survey(t);
    UPDATE ledger.targets SET (doubt, skipped) = (NULL, 0) WHERE id = t.id;
    IF t.held IS NOT NULL THEN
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
CREATE OR REPLACE FUNCTION ledger.receive(table_name text, container_name text) RETURNS void LANGUAGE plpgsql AS $$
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
    t := ledger.survey(t);
    PERFORM ledger.check_writable(t);
    IF t.misfit IS NOT NULL THEN
        RAISE '%', t.misfit;
    END IF;
    PERFORM ledger.replay(t);
END $$;

-- Retries the rows that a container's tables refused, and recreates its default table if that is missing.
CREATE OR REPLACE FUNCTION ledger.refill(container_name text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions;
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    d := ledger.definition_of(container_name);
    DELETE FROM ledger.targets WHERE container = d.container AND NOT received AND ledger.table_of(relation) IS NULL;
    INSERT INTO ledger.targets (container)
    SELECT d.container WHERE NOT EXISTS (SELECT FROM ledger.targets WHERE container = d.container AND NOT received);
    PERFORM ledger.replay(t) FROM ledger.targets t WHERE container = d.container;
END $$;

-- Declares that a table's triggers, rules and policies discard or change rows on purpose.
CREATE OR REPLACE FUNCTION ledger.trust_triggers(table_name regclass) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    target_id bigint;
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    UPDATE ledger.targets SET has_trusted_triggers = true WHERE ledger.table_of(relation) = table_name RETURNING id INTO target_id;
    IF NOT FOUND THEN
        RAISE 'the feed does not fill %', table_name;
    END IF;
    DELETE FROM ledger.refused WHERE target = target_id AND was_written;
END $$;

-- Ends receiving or publishing, or gives up a default table that is missing. A table keeps its rows.
CREATE OR REPLACE FUNCTION ledger.detach(table_name text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    DELETE FROM ledger.targets WHERE received AND (relation = table_name OR to_regclass(relation) = to_regclass(table_name));
    IF NOT FOUND THEN
        DELETE FROM ledger.targets t USING ledger.containers c
        WHERE t.container = c.container AND NOT t.received AND ledger.table_of(t.relation) IS NULL
            AND parse_ident(table_name) = ARRAY['containers', c.name];
    END IF;
    IF NOT FOUND THEN
        EXECUTE format('DROP TRIGGER ledger_publish ON %s', table_name::regclass);
        DELETE FROM ledger.published WHERE relation = table_name::regclass;
    END IF;
END $$;
