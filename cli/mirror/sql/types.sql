-- Compares the columns of a table with those of its container. PostgreSQL reports an overflow, but rounds silently, and
-- a member can alter a table at any time.

-- Like to_regclass for a qualified name, but does not fail if the role may not use the schema.
CREATE OR REPLACE FUNCTION ledger.table_of(relation text) RETURNS oid LANGUAGE plpgsql STABLE STRICT AS $$
DECLARE
    parts name[] := parse_ident(relation);
BEGIN
    RETURN (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = parts[1] AND relname = parts[2]);
END $$;

-- Whether a statement that succeeds on this table does just what it says.
CREATE OR REPLACE FUNCTION ledger.is_plain(relation text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
DECLARE
    table_id oid := ledger.table_of(relation);
BEGIN
    RETURN EXISTS (
        SELECT FROM pg_class
        WHERE oid = table_id AND relkind = 'r' AND NOT (relhastriggers OR relhasrules OR relrowsecurity OR relhassubclass));
END $$;

CREATE OR REPLACE FUNCTION ledger.base_type(type_id oid, modifier integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT CASE typtype WHEN 'd' THEN ledger.base_type(typbasetype, typtypmod) ELSE format_type(oid, modifier) END
    FROM pg_type WHERE oid = type_id
$$;

-- The types of a table's columns, with NULL for a missing column. Returns NULL if the table is missing.
CREATE OR REPLACE FUNCTION ledger.column_types(relation text, names text[]) RETURNS text[] LANGUAGE plpgsql STABLE AS $$
DECLARE
    table_id oid := ledger.table_of(relation);
    first_user_oid CONSTANT oid := 10000;
BEGIN
    RETURN CASE WHEN table_id IS NOT NULL THEN ARRAY(
        SELECT (
            SELECT CASE WHEN atttypid < first_user_oid THEN format_type(atttypid, atttypmod)
                ELSE ledger.base_type(atttypid, atttypmod) END
            FROM pg_attribute WHERE attrelid = table_id AND attname = c.name::name)
        FROM unnest(names) WITH ORDINALITY c (name, i) ORDER BY i) END;
END $$;

-- How many decimals a type keeps. 1000 stands for any number.
CREATE OR REPLACE FUNCTION ledger.scale_of(type text) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN type IN ('smallint', 'integer', 'bigint') THEN 0
        ELSE coalesce(substring(type FROM '^numeric\(\d+,(-?\d+)\)$')::integer, 1000) END
$$;

-- Whether a column of the type `held` may receive values of the type `wanted`.
CREATE OR REPLACE FUNCTION ledger.may_receive(held text, wanted text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT held IS NOT NULL AND held SIMILAR TO CASE
        WHEN ledger.scale_of(wanted) = 0 THEN 'smallint|integer|bigint|numeric[-(0-9,)]*'
            || CASE wanted WHEN 'smallint' THEN '|real|double precision' WHEN 'integer' THEN '|double precision' ELSE '' END
        WHEN wanted LIKE 'numeric%' THEN 'numeric[-(0-9,)]*'
        WHEN wanted IN ('real', 'double precision') THEN wanted || '|double precision|numeric[-(0-9,)]*'
        WHEN wanted = 'timestamptz(3)' THEN 'timestamp[(3-6)]* with time zone'
        ELSE '%' END
$$;

-- Whether such a column takes only some of the values unchanged.
CREATE OR REPLACE FUNCTION ledger.may_round(held text, wanted text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT held LIKE 'numeric%' AND ledger.scale_of(held) < ledger.scale_of(wanted)
$$;

-- The type as which the text of a value is read for such a column. The cast from a float to numeric would lose digits.
CREATE OR REPLACE FUNCTION ledger.input_type(held text, wanted text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN wanted IN ('real', 'double precision') AND held LIKE 'numeric%' THEN 'numeric' ELSE wanted END
$$;

-- Records what a target's table is like now.
CREATE OR REPLACE FUNCTION ledger.survey(INOUT t ledger.targets) LANGUAGE plpgsql AS $$
DECLARE
    before text[] := t.held;
BEGIN
    t.held := ledger.column_types(t.relation, t.columns);
    IF t.held IS NULL THEN
        t.misfit := 'the table ' || t.relation || ' no longer exists';
        t.doubt := coalesce(t.doubt, 'the table ' || t.relation || ' was missing for a while');
    ELSE
        t.misfit := (
            SELECT CASE WHEN t.held[i] IS NULL THEN format('the column %s.%I no longer exists', t.relation, t.columns[i])
                ELSE format('the type %s of %s.%s could change values; use %s', t.held[i], t.relation, t.columns[i], t.types[i]) END
            FROM generate_subscripts(t.columns, 1) i WHERE NOT ledger.may_receive(t.held[i], t.types[i]) LIMIT 1);
        -- ALTER TABLE also rounds the rows that are there, and changing the type back does not restore them.
        t.doubt := coalesce(t.doubt, (
            SELECT format('the column %s.%I was altered, which may have changed its values', t.relation, t.columns[i])
            FROM generate_subscripts(t.columns, 1) i
            WHERE NOT ledger.may_receive(t.held[i], t.types[i])
                OR ledger.may_round(t.held[i], t.types[i]) AND t.held[i] IS DISTINCT FROM before[i]
            LIMIT 1));
    END IF;
    UPDATE ledger.targets SET (held, misfit, doubt) = (t.held, t.misfit, t.doubt) WHERE id = t.id;
END $$;

-- Notices changes to tables that get no new rows.
CREATE OR REPLACE FUNCTION ledger.survey_all() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    changed bigint[] := ARRAY(
        SELECT id FROM ledger.targets WHERE held IS DISTINCT FROM ledger.column_types(relation, columns));
BEGIN
    IF changed <> '{}' THEN
        PERFORM FROM ledger.cursor FOR UPDATE;
        PERFORM ledger.survey(t) FROM ledger.targets t WHERE id = ANY (changed);
    END IF;
END $$;
