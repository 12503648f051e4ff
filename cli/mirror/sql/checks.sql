-- Finds what the ledger would reject in a published row, while the clerk's INSERT can still fail. The limits are those of
-- the family container, which has the last word.

-- Whether a column of the type `held` can have values of the ledger's type `kind`. Text can spell any of them.
CREATE OR REPLACE FUNCTION ledger.may_publish(held text, kind text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT held SIMILAR TO 'text|character%|bpchar|%citext|' || CASE
        WHEN kind = 'STRING' THEN '%'
        WHEN kind = 'BOOL' THEN 'boolean'
        WHEN kind = 'BLOB' THEN 'bytea'
        WHEN kind = 'TIMESTAMP' THEN 'date|timestamp%zone'
        WHEN kind LIKE 'DECIMAL%' THEN 'smallint|integer|bigint|numeric[-(0-9,)]*'
        ELSE 'smallint|integer|bigint|numeric[-(0-9,)]*|real|double precision' END
$$;

-- As everywhere in dgt, only what is no amount may be rounded: more than four decimals by less than half a cent, and a
-- huge number with an exponent. From 2^46 on, doubles are more than a cent apart.
CREATE OR REPLACE FUNCTION ledger.float_text(value text, kind text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    number numeric := trim_scale(value::numeric);
    stored text := CASE kind WHEN 'FLOAT' THEN number::real::text ELSE number::float8::text END;
    widened text := CASE kind WHEN 'FLOAT' THEN number::real::float8::text ELSE stored END;
    -- PostgreSQL does not always write the shortest digits: 3.0000001e+10 for 3e10.
    short numeric := CASE kind WHEN 'FLOAT' THEN number::real::numeric ELSE number::float8::numeric END;
BEGIN
    IF number IN (stored::numeric, short, round(widened::numeric, scale(number)))
        OR scale(number) > 4 AND abs(number - widened::numeric) < 0.005 AND abs(number) < 2::numeric ^ 46
        OR value ~* 'e' AND abs(number) >= 1e18 THEN
        RETURN stored;
    END IF;
    RAISE data_exception USING MESSAGE = format('%s would lose digits as a %s; a DECIMAL column is exact', left(value, 64), kind);
END $$;

CREATE OR REPLACE FUNCTION ledger.exact_text(value text, kind text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    number numeric := value::numeric;
    digits integer[] := regexp_match(kind, '(\d+),(\d+)');
    decimals integer := coalesce(digits[2], 0);
    bound numeric := 2::numeric ^ (CASE kind WHEN 'BYTE' THEN 7 WHEN 'SHORT' THEN 15 WHEN 'INTEGER' THEN 31 ELSE 63 END);
BEGIN
    -- PostgreSQL writes a float with an exponent when it may lack digits.
    IF value ~* 'e' OR number <> round(number, decimals) THEN
        RAISE data_exception USING MESSAGE = format('%s has no exact value as %s', left(value, 64), kind);
    ELSIF number < -bound OR number >= bound OR abs(number) >= 10::numeric ^ (digits[1] - decimals) THEN
        RAISE data_exception USING MESSAGE = format('%s is out of range for %s', left(value, 64), kind);
    END IF;
    RETURN round(number, decimals);
END $$;

-- The one spelling of a value of the ledger's type `kind`. Needs the settings of ledger.add_to_outbox.
CREATE OR REPLACE FUNCTION ledger.stored_text(value text, kind text) RETURNS text LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF kind = 'STRING' THEN
        RETURN value;
    ELSIF kind = 'BOOL' THEN
        RETURN concat(value::boolean);
    ELSIF kind = 'BLOB' THEN
        RETURN concat(decode(regexp_replace(value, '^\\x', ''), 'hex'));
    ELSIF kind = 'TIMESTAMP' THEN
        IF value !~* '^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d(:?\d\d)?)?)?$'
            OR value::timestamptz NOT BETWEEN '0001-01-01Z' AND '9999-12-31 23:59:59.999Z' THEN
            RAISE data_exception USING MESSAGE = format('%L is not a time in ISO 8601 between the years 1 and 9999', left(value, 64));
        ELSIF value ~ '\.\d{3}0*[1-9]' THEN
            RAISE data_exception USING MESSAGE = format(
                '%L must be whole milliseconds: use date_trunc(''milliseconds'', ...), or the type timestamptz(3)', left(value, 64));
        END IF;
        RETURN concat(value::timestamptz);
    ELSIF value !~* '^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$' THEN
        RAISE data_exception USING MESSAGE = format('%L is not a finite number', left(value, 64));
    ELSIF kind IN ('FLOAT', 'DOUBLE') THEN
        RETURN ledger.float_text(value, kind);
    END IF;
    RETURN ledger.exact_text(value, kind);
END $$;

-- Checks the values of the columns `names`, and returns them in their one spelling.
CREATE OR REPLACE FUNCTION ledger.stored_row(d ledger.definitions, names text[], texts text[]) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
    place text;
    size integer;
    key_bytes integer := 0;
    row_bytes integer := 0;
BEGIN
    FOR i IN 1 .. cardinality(texts) LOOP
        place := ', column ' || names[i];
        texts[i] := ledger.stored_text(texts[i], d.kinds[i]);
        size := CASE d.kinds[i] WHEN 'STRING' THEN octet_length(texts[i]) WHEN 'BLOB' THEN length(texts[i]) / 2 - 1 END;
        IF texts[i] IS NULL AND i = ANY (d.not_null) THEN
            RAISE data_exception USING MESSAGE = 'NULL is not allowed';
        ELSIF size > 1024 AND i = ANY (d.indexed) THEN
            RAISE data_exception USING MESSAGE = 'an indexed value can have at most 1024 bytes';
        END IF;
        key_bytes := key_bytes + CASE WHEN i = ANY (d.key) THEN coalesce(size, 8) ELSE 0 END;
        row_bytes := row_bytes + coalesce(size, 0);
    END LOOP;
    place := '';
    IF key_bytes > 1024 THEN
        RAISE data_exception USING MESSAGE = 'a key can have at most 1024 bytes';
    ELSIF row_bytes >= 65536 THEN
        RAISE data_exception USING MESSAGE = 'a row can have at most 65536 bytes';
    END IF;
    RETURN texts;
EXCEPTION WHEN data_exception THEN
    RAISE data_exception USING MESSAGE = format('cannot publish to %s%s: %s', d.name, place, SQLERRM);
END $$;

-- Whether the default table shows that the ledger has a different row with the same key. The journal would be the
-- better witness, but has no index on keys.
CREATE OR REPLACE FUNCTION ledger.has_other_row(d ledger.definitions, texts text[]) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    t ledger.targets;
    same_key text;
    is_other boolean;
BEGIN
    SELECT * INTO t FROM ledger.targets WHERE container = d.container AND NOT received;
    IF NOT ledger.is_plain(t.relation) OR num_nonnulls(t.problem, t.misfit, t.doubt) > 0 THEN
        RETURN false;
    END IF;
    SELECT format(' FROM %s WHERE %s', t.relation, string_agg(format('%I = $1[%s]::%s', t.columns[i], i, t.types[i]), ' AND '))
    INTO same_key FROM unnest(t.key) i;
    -- Most keys are new, and this statement is much shorter than the comparison.
    EXECUTE 'SELECT true' || same_key INTO is_other USING texts;
    IF is_other THEN
        EXECUTE (
            SELECT 'SELECT ' || string_agg(format('%I IS DISTINCT FROM $1[%s]::%s', t.columns[i], i, type), ' OR ')
            FROM generate_subscripts(t.columns, 1) i, ledger.input_type(t.held[i], t.types[i]) type
        ) || same_key INTO is_other USING texts;
    END IF;
    -- An error releases the lock on the table. Otherwise a clerk's open transaction would keep the feed from altering it.
    RAISE no_data_found;
EXCEPTION
    WHEN no_data_found THEN
        RETURN coalesce(is_other, false);
    WHEN syntax_error_or_access_rule_violation THEN
        -- The member has changed the table, and the feed has not noticed yet.
        RETURN false;
END $$;

CREATE OR REPLACE FUNCTION ledger.check_key(d ledger.definitions, of_submission text, row_key text[], texts text[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    fault text := (
        SELECT CASE submission WHEN of_submission THEN 'occurs twice in this transaction'
            ELSE 'belongs to a different row that waits in ledger.outbox' END
        FROM ledger.outbox
        WHERE key = row_key AND height IS NULL AND refusal IS NULL AND container_id = d.id
            AND (submission = of_submission OR EXISTS (SELECT FROM unnest(fields, texts) f (a, b) WHERE a IS DISTINCT FROM b))
        LIMIT 1);
BEGIN
    IF fault IS NULL AND ledger.has_other_row(d, texts) THEN
        fault := 'belongs to a different row on the ledger, and the container is insert-only';
    END IF;
    IF fault IS NOT NULL THEN
        RAISE unique_violation USING MESSAGE = format('cannot publish to %s: the key (%s) %s', d.name, array_to_string(row_key, ', '), fault);
    END IF;
END $$;
