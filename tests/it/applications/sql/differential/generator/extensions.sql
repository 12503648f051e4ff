-- dgt's extensions, defined in PostgreSQL from what the manual says. Each has the name of its row in the table of
-- functions, and need only be right for the arguments in pools.rs.
CREATE SCHEMA ext;
SET search_path = ext;

-- Numbers
CREATE FUNCTION "bool"(numeric) RETURNS boolean RETURN $1 <> 0;
CREATE FUNCTION "bool"(float8) RETURNS boolean RETURN $1 <> 0;
CREATE FUNCTION byte(anyelement) RETURNS integer LANGUAGE sql AS $$ SELECT $1::integer $$;
CREATE FUNCTION byte(text) RETURNS integer RETURN $1::integer;
CREATE FUNCTION short(boolean) RETURNS integer RETURN $1::integer;
CREATE FUNCTION long(boolean) RETURNS bigint RETURN $1::integer;
CREATE FUNCTION "double"(boolean) RETURNS float8 RETURN $1::integer;
CREATE FUNCTION mod(float8, float8) RETURNS float8 RETURN $1::numeric % $2::numeric;
CREATE FUNCTION round(float8, integer) RETURNS float8 RETURN pg_catalog.round($1::text::numeric, $2);
CREATE FUNCTION trunc(float8, integer) RETURNS float8 RETURN pg_catalog.trunc($1::text::numeric, $2);
CREATE FUNCTION log(float8, float8) RETURNS float8 RETURN ln($2) / ln($1);
CREATE FUNCTION log2(float8) RETURNS float8 RETURN ln($1) / ln(2);

-- Aggregates collect their values as `numeric`, in which the pools' doubles are exact.
CREATE FUNCTION collect(numeric[], numeric) RETURNS numeric[] STRICT RETURN $1 || $2;
CREATE FUNCTION collect(numeric[], float8) RETURNS numeric[] STRICT RETURN $1 || $2::numeric;
CREATE FUNCTION collect(numeric[], boolean) RETURNS numeric[] STRICT RETURN $1 || $2::integer::numeric;
CREATE FUNCTION sum_of(numeric[]) RETURNS bigint RETURN (SELECT sum(value) FROM unnest($1) value);
CREATE FUNCTION avg_of(numeric[]) RETURNS numeric RETURN (SELECT avg(value) FROM unnest($1) value);
CREATE FUNCTION total_of(numeric[]) RETURNS numeric RETURN (SELECT coalesce(sum(value), 0) FROM unnest($1) value);
CREATE FUNCTION median_of(numeric[]) RETURNS numeric RETURN (
    SELECT (percentile_disc(0.5) WITHIN GROUP (ORDER BY value)
        + percentile_disc(0.5) WITHIN GROUP (ORDER BY value DESC)) * 0.5
    FROM unnest($1) value);
CREATE FUNCTION double_total_of(numeric[]) RETURNS float8 RETURN total_of($1);
CREATE FUNCTION double_median_of(numeric[]) RETURNS float8 RETURN median_of($1);
CREATE AGGREGATE sum(boolean) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = sum_of);
CREATE AGGREGATE avg(boolean) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = avg_of);
CREATE AGGREGATE total(boolean) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = total_of);
CREATE AGGREGATE total(numeric) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = total_of);
CREATE AGGREGATE total(float8) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = double_total_of);
CREATE AGGREGATE median(numeric) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = median_of);
CREATE AGGREGATE median(float8) (sfunc = collect, stype = numeric[], initcond = '{}', finalfunc = double_median_of);

-- Text and blobs
CREATE FUNCTION instr(text, text) RETURNS integer RETURN position($2 IN $1);
CREATE FUNCTION instr(bytea, bytea) RETURNS integer RETURN position($2 IN $1);
CREATE FUNCTION strpos(bytea, bytea) RETURNS integer RETURN position($2 IN $1);
CREATE FUNCTION unicode(text) RETURNS integer RETURN ascii(nullif($1, ''));
CREATE FUNCTION "char"(VARIADIC integer[]) RETURNS text RETURN (SELECT string_agg(chr(code), '') FROM unnest($1) code);
CREATE FUNCTION hex(bytea) RETURNS text RETURN upper(encode($1, 'hex'));
CREATE FUNCTION hex(text) RETURNS text RETURN hex(convert_to($1, 'UTF8'));
CREATE FUNCTION unhex(text) RETURNS bytea RETURN decode($1, 'hex');
CREATE FUNCTION glob(text, text) RETURNS boolean RETURN $1 ~ ('^' || replace(replace($2, '?', '.'), '*', '.*') || '$');
CREATE FUNCTION printf(text, anyelement) RETURNS text LANGUAGE sql AS $$
    SELECT CASE $1
        WHEN '%05d' THEN lpad($2::text, 5, '0')
        WHEN '%.2f' THEN $2::text
        WHEN '%d pieces' THEN $2::text || ' pieces'
        WHEN '<%s>' THEN concat('<', $2, '>')
    END $$;
CREATE FUNCTION append(text, anyelement, text) RETURNS text LANGUAGE sql AS $$
    SELECT CASE WHEN $2 IS NULL THEN $1 WHEN $1 IS NULL THEN concat($2) ELSE concat($1, $3, $2) END $$;
CREATE FUNCTION append(text, anyelement) RETURNS text LANGUAGE sql AS $$ SELECT ext.append($1, $2, ',') $$;
CREATE AGGREGATE group_concat(anyelement) (sfunc = append, stype = text);
CREATE AGGREGATE group_concat(anyelement, text) (sfunc = append, stype = text);

-- JSON
CREATE FUNCTION member(json, path text) RETURNS json
    RETURN $1 #> (string_to_array(translate(path, '[]', '.'), '.'))[2:];
CREATE FUNCTION json_extract(json, text) RETURNS json
    RETURN CASE WHEN json_typeof(member($1, $2)) <> 'null' THEN member($1, $2) END;
CREATE FUNCTION json_array_length(json, text) RETURNS integer RETURN pg_catalog.json_array_length(member($1, $2));
CREATE FUNCTION json_type(json) RETURNS text RETURN CASE json_typeof($1)
    WHEN 'string' THEN 'text'
    WHEN 'boolean' THEN $1::text
    WHEN 'number' THEN CASE WHEN $1::text ~ '[.eE]' THEN 'real' ELSE 'integer' END
    ELSE json_typeof($1)
END;
CREATE FUNCTION json_type(json, text) RETURNS text RETURN json_type(member($1, $2));
CREATE FUNCTION json_valid(text) RETURNS boolean STRICT LANGUAGE plpgsql AS $$
    BEGIN RETURN $1::json IS NOT NULL; EXCEPTION WHEN invalid_text_representation THEN RETURN false; END $$;
CREATE FUNCTION json_each(json, text) RETURNS TABLE (key bigint, value json) LANGUAGE sql AS $$
    SELECT number - 1, element FROM json_array_elements(ext.member($1, $2)) WITH ORDINALITY elements(element, number) $$;
CREATE FUNCTION json_text(anyelement) RETURNS text LANGUAGE sql AS $$ SELECT coalesce(to_json($1)::text, 'null') $$;
CREATE FUNCTION "json_object"(text, anyelement) RETURNS json LANGUAGE sql AS $$
    SELECT ('{' || to_json($1)::text || ':' || ext.json_text($2) || '}')::json $$;
CREATE FUNCTION add_element(text, anyelement) RETURNS text LANGUAGE sql AS $$
    SELECT concat_ws(',', $1, ext.json_text($2)) $$;
CREATE FUNCTION add_field(text, text, anyelement) RETURNS text LANGUAGE sql AS $$
    SELECT concat_ws(',', $1, to_json($2)::text || ':' || ext.json_text($3)) $$;
CREATE FUNCTION in_brackets(text) RETURNS json RETURN concat('[', $1, ']')::json;
CREATE FUNCTION in_braces(text) RETURNS json RETURN concat('{', $1, '}')::json;
CREATE AGGREGATE json_group_array(anyelement) (sfunc = add_element, stype = text, finalfunc = in_brackets);
CREATE AGGREGATE json_group_object(text, anyelement) (sfunc = add_field, stype = text, finalfunc = in_braces);

-- GridDB's times
CREATE FUNCTION block_time() RETURNS timestamptz RETURN now();
CREATE FUNCTION "timestamp"(text, zone text DEFAULT 'UTC') RETURNS timestamptz
    RETURN CASE WHEN $1 ~ '[Z+]' THEN $1::timestamptz ELSE $1::timestamp AT TIME ZONE zone END;
CREATE FUNCTION "timestamp"(timestamptz, zone text DEFAULT 'UTC') RETURNS timestamptz RETURN $1;
CREATE FUNCTION "timestamp"(timestamp, zone text) RETURNS timestamptz RETURN $1 AT TIME ZONE zone;
CREATE FUNCTION "timestamp"(date, zone text) RETURNS timestamptz RETURN $1::timestamp AT TIME ZONE zone;
CREATE FUNCTION to_timestamp_ms(bigint) RETURNS timestamptz RETURN timestamptz 'epoch' + ($1 || ' ms')::interval;

-- SQLite's times
CREATE FUNCTION modified(start timestamptz, modifiers text[]) RETURNS timestamp LANGUAGE plpgsql AS $$
    DECLARE
        result timestamp := date_trunc('milliseconds', start AT TIME ZONE 'UTC');
        modifier text;
    BEGIN
        FOREACH modifier IN ARRAY modifiers LOOP
            IF modifier LIKE 'start of %' THEN result := date_trunc(substr(modifier, 10), result);
            ELSIF modifier ~ '^[+-]' THEN result := result + modifier::interval;
            ELSIF modifier <> 'unixepoch' THEN result := result AT TIME ZONE 'UTC' AT TIME ZONE modifier;
            END IF;
        END LOOP;
        RETURN result;
    END $$;
CREATE FUNCTION formatted(format text, moment timestamp) RETURNS text RETURN CASE format
    WHEN '%Y-%m' THEN to_char(moment, 'YYYY-MM')
    WHEN '%d.%m.%Y %H:%M:%S' THEN to_char(moment, 'DD.MM.YYYY HH24:MI:SS')
    WHEN '%j %w' THEN to_char(moment, 'DDD ') || extract(dow FROM moment)
    WHEN '%s' THEN floor(extract(epoch FROM moment))::text
END;
CREATE FUNCTION timediff(timestamptz, timestamptz) RETURNS text RETURN CASE WHEN $1 < $2 THEN '-' ELSE '+' END
    || to_char(greatest($1, $2) - least($1, $2), 'YYYY-MM-DD HH24:MI:SS.MS');

-- These take a time in several types. SQLite's take the current one if they get none.
DO $$
DECLARE
    kind text;
    other text;
    start text;
    name text;
    result text;
    body text;
BEGIN
    FOREACH kind IN ARRAY '{text, timestamptz}'::text[] LOOP
        EXECUTE format($f$
            CREATE FUNCTION to_epoch_ms(%1$s) RETURNS bigint
                RETURN floor(extract(epoch FROM $1::timestamptz) * 1000);
            CREATE FUNCTION timestamp_add(unit text, start %1$s, count bigint, zone text DEFAULT 'UTC')
                RETURNS timestamptz
                RETURN (ext.timestamp(start, zone) AT TIME ZONE zone + (count || ' ' || unit)::interval) AT TIME ZONE zone;
            CREATE FUNCTION timestamp_trunc(unit text, moment %1$s, zone text DEFAULT 'UTC') RETURNS timestamptz
                RETURN date_trunc(unit, ext.timestamp(moment, zone), zone);
        $f$, kind);
        FOREACH other IN ARRAY '{text, timestamptz}'::text[] LOOP
            EXECUTE format($f$
                CREATE FUNCTION timestamp_diff(unit text, later %s, earlier %s, zone text DEFAULT 'UTC') RETURNS bigint
                    RETURN div(extract(epoch FROM ext.timestamp(later, zone) - ext.timestamp(earlier, zone)),
                        extract(epoch FROM ('1 ' || unit)::interval));
            $f$, kind, other);
        END LOOP;
    END LOOP;

    FOR kind, start IN VALUES
        ('moment text', 'moment::timestamptz'),
        ('moment timestamptz DEFAULT now()', 'moment'),
        ('moment float8', 'to_timestamp(moment)')
    LOOP
        start := format('modified(%s, modifiers)', start);
        kind := kind || $f$, VARIADIC modifiers text[] DEFAULT '{}'$f$;
        FOR name, result, body IN VALUES
            ('date', 'date', '%s::date'),
            ('time', 'time', $f$date_trunc('second', %s)::time$f$),
            ('datetime', 'timestamp', $f$date_trunc('second', %s)$f$),
            ('julianday', 'float8', 'extract(epoch FROM %s) / 86400 + 2440587.5'),
            ('unixepoch', 'bigint', 'floor(extract(epoch FROM %s))')
        LOOP
            EXECUTE format('CREATE FUNCTION %I(%s) RETURNS %s RETURN %s', name, kind, result, format(body, start));
        END LOOP;
        EXECUTE format('CREATE FUNCTION strftime(format text, %s) RETURNS text RETURN formatted(format, %s)', kind, start);
    END LOOP;
END $$;
