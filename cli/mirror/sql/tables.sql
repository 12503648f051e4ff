-- Creates and alters the tables of containers. Names on the ledger begin with a letter, so all names made up here begin
-- with an underscore.

-- Whether an error is caused by the server's condition: connections, deadlocks, resources, damage, foreign servers.
-- The feed retries after those. Any other error would recur forever, so it is recorded and skipped.
CREATE OR REPLACE FUNCTION ledger.is_transient(state text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT left(state, 2) IN ('08', '28', '40', '53', '57', '58', 'HV') OR state IN ('25006', '55P03', 'XX001', 'XX002')
$$;

-- Executes all statements or none, with the entries as $1. Returns the error, or NULL.
CREATE OR REPLACE FUNCTION ledger.attempt(statements text[], entries ledger.journal[] DEFAULT NULL) RETURNS text
LANGUAGE plpgsql AS $$
DECLARE
    command text;
BEGIN
    FOREACH command IN ARRAY statements LOOP
        EXECUTE command USING entries;
    END LOOP;
    RETURN NULL;
EXCEPTION WHEN OTHERS OR assert_failure THEN
    IF ledger.is_transient(SQLSTATE) THEN
        RAISE;
    END IF;
    RETURN SQLERRM;
END $$;

CREATE OR REPLACE FUNCTION ledger.column_sql(d ledger.definitions, i integer) RETURNS text LANGUAGE sql AS $$
    SELECT concat_ws(' ', quote_ident(d.columns[i]), d.types[i],
        CASE WHEN d.types[i] = 'text' THEN 'COLLATE "C"' END,
        CASE WHEN i = ANY (d.not_null) THEN 'NOT NULL' END)
$$;

CREATE OR REPLACE FUNCTION ledger.create_sql(relation text, d ledger.definitions) RETURNS text LANGUAGE sql AS $$
    SELECT format('CREATE TABLE %s (%s, PRIMARY KEY (%s))', relation,
        (SELECT string_agg(ledger.column_sql(d, i), ', ') FROM generate_subscripts(d.columns, 1) i),
        (SELECT string_agg(quote_ident(d.columns[i]), ', ') FROM unnest(d.key) i))
$$;

-- Creates the table under a temporary name. Otherwise its primary key index would be called NAME_pkey, which could
-- clash with a container's name.
CREATE OR REPLACE FUNCTION ledger.create_table(INOUT t ledger.targets, d ledger.definitions) LANGUAGE plpgsql AS $$
DECLARE
    relation text := 'containers._table_' || t.id;
BEGIN
    t.problem := ledger.attempt(ARRAY[ledger.create_sql(relation, d)]);
    IF t.problem IS NULL THEN
        SELECT relation, d.columns, d.types, d.key INTO t.relation, t.columns, t.types, t.key;
    END IF;
END $$;

CREATE OR REPLACE FUNCTION ledger.rename_table(INOUT t ledger.targets, new_name text) LANGUAGE plpgsql AS $$
DECLARE
    wanted text := format('containers.%I', new_name);
    error text;
BEGIN
    IF t.relation <> wanted THEN
        error := ledger.attempt(ARRAY[format('ALTER TABLE %s RENAME TO %I', t.relation, new_name)]);
        t.relation := CASE WHEN error IS NULL THEN wanted ELSE t.relation END;
        t.problem := coalesce(t.problem, error);
    END IF;
END $$;

-- Removes the columns that a rollback has undone. A column that a member's view uses is renamed instead.
CREATE OR REPLACE FUNCTION ledger.trim_columns(INOUT t ledger.targets, kept integer) LANGUAGE plpgsql AS $$
DECLARE
    undone text;
BEGIN
    FOREACH undone IN ARRAY t.columns[kept + 1:] LOOP
        IF ledger.attempt(ARRAY[format('ALTER TABLE %s DROP %I', t.relation, undone)]) IS NOT NULL THEN
            PERFORM ledger.attempt(ARRAY(
                SELECT format('ALTER TABLE %s RENAME %I TO _undone_%s', t.relation, undone, attnum)
                FROM pg_attribute WHERE attrelid = t.relation::regclass AND attname = undone));
        END IF;
    END LOOP;
    t.columns := t.columns[:kept];
END $$;

CREATE OR REPLACE FUNCTION ledger.align_columns(INOUT t ledger.targets, d ledger.definitions) LANGUAGE plpgsql AS $$
DECLARE
    renamed integer[] := ARRAY(SELECT i FROM generate_subscripts(t.columns, 1) i WHERE t.columns[i] <> d.columns[i]);
BEGIN
    -- Two passes, because columns can swap names.
    t.problem := ledger.attempt(
        ARRAY(SELECT format('ALTER TABLE %s RENAME %I TO _%s', t.relation, t.columns[i], i) FROM unnest(renamed) i)
        || ARRAY(SELECT format('ALTER TABLE %s RENAME _%s TO %I', t.relation, i, d.columns[i]) FROM unnest(renamed) i)
        || ARRAY(SELECT format('ALTER TABLE %s ADD %s', t.relation, ledger.column_sql(d, i))
                 FROM generate_series(cardinality(t.columns) + 1, cardinality(d.columns)) i));
    IF t.problem IS NULL THEN
        SELECT d.columns, d.types INTO t.columns, t.types;
    END IF;
END $$;

-- Rows written before an index was added can have values too long for a B-tree. SP-GiST and hash indexes have no such
-- limit.
CREATE OR REPLACE FUNCTION ledger.align_indexes(INOUT t ledger.targets, d ledger.definitions) LANGUAGE plpgsql AS $$
DECLARE
    wanted integer[] := ARRAY(SELECT i FROM unnest(d.indexed) i WHERE i <= cardinality(t.columns));
    error text;
BEGIN
    error := ledger.attempt(
        ARRAY(SELECT format('DROP INDEX IF EXISTS containers._index_%s_%s', t.id, i)
              FROM unnest(t.indexed) i WHERE i <> ALL (wanted))
        || ARRAY(SELECT format('CREATE INDEX _index_%s_%s ON %s USING %s (%I)', t.id, i, t.relation,
                     CASE t.types[i] WHEN 'text' THEN 'spgist' WHEN 'bytea' THEN 'hash' ELSE 'btree' END, t.columns[i])
                 FROM unnest(wanted) i WHERE i <> ALL (t.indexed)));
    t.indexed := CASE WHEN error IS NULL THEN wanted ELSE t.indexed END;
    t.problem := coalesce(t.problem, error);
END $$;

-- Forgets a container whose creation a rollback has undone. A table that a member's view uses is renamed, not dropped.
CREATE OR REPLACE FUNCTION ledger.remove_target(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM ledger.targets WHERE id = t.id;
    IF t.received OR t.relation IS NULL THEN
        RETURN;
    END IF;
    IF ledger.attempt(ARRAY['DROP TABLE ' || t.relation]) IS NOT NULL THEN
        PERFORM ledger.rename_table(t, '_undone_' || t.id);
    END IF;
END $$;

-- Makes a table match its container's newest definition, which after a rollback is an earlier one.
CREATE OR REPLACE FUNCTION ledger.align(t ledger.targets) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions;
BEGIN
    SELECT * INTO d FROM ledger.definitions WHERE container = t.container ORDER BY step DESC LIMIT 1;
    IF NOT FOUND THEN
        PERFORM ledger.remove_target(t);
        RETURN;
    END IF;
    IF t.columns IS NULL THEN
        t := ledger.create_table(t, d);
    END IF;
    IF t.relation IS NOT NULL AND t.received THEN
        t.columns := t.columns[:cardinality(d.columns)];
        t.problem := CASE WHEN t.columns <> d.columns
            THEN 'the container''s columns have changed: alter the table, then call ledger.receive again' END;
    ELSIF t.relation IS NOT NULL THEN
        t := ledger.trim_columns(t, cardinality(d.columns));
        t := ledger.align_columns(t, d);
        t := ledger.align_indexes(t, d);
        t := ledger.rename_table(t, CASE WHEN d.dropped THEN format('_dropped_%s_%s', d.height, d.position) ELSE d.name END);
    END IF;
    -- If another target still lists this table name, its table must have been dropped, so clear that reference.
    UPDATE ledger.targets SET relation = NULL WHERE relation = t.relation AND id <> t.id;
    UPDATE ledger.targets
    SET (relation, columns, types, key, indexed, problem) = (t.relation, t.columns, t.types, t.key, t.indexed, t.problem)
    WHERE id = t.id;
    PERFORM ledger.survey(t);
END $$;
