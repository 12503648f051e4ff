-- The ledger as of a height, a day or an instant, by the same rules as a node's reads.
--
-- These functions only read, and do so with the rights of their caller. So everybody may call them. An older mirror gets
-- this file if it lacks the function that `NEWEST_OF_PAST` names in src/schema.rs, so a correction must add a function.

CREATE OR REPLACE FUNCTION ledger.height_at(moment bigint) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    newest bigint := (SELECT height FROM ledger.cursor);
BEGIN
    IF (moment BETWEEN 0 AND newest) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = format('there is no block %s: the newest here is %s', moment, newest);
    END IF;
    RETURN moment;
END $$;

CREATE OR REPLACE FUNCTION ledger.time_of(block_height bigint) RETURNS timestamptz LANGUAGE plpgsql STABLE AS $$
DECLARE
    found_time timestamptz := (SELECT time FROM ledger.blocks WHERE height = block_height);
BEGIN
    IF found_time IS NULL THEN
        RAISE object_not_in_prerequisite_state USING
            MESSAGE = 'this needs the times of blocks, which a mirror with --no-history lacks';
    END IF;
    RETURN found_time;
END $$;

-- The last block at or before an instant. Times rise with the height, so it is found without an index.
CREATE OR REPLACE FUNCTION ledger.height_at(moment timestamptz) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    low bigint := 0;
    high bigint := (SELECT height FROM ledger.cursor);
    middle bigint;
BEGIN
    IF moment IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'the instant is NULL';
    ELSIF moment < ledger.time_of(low) THEN
        RAISE invalid_parameter_value USING
            MESSAGE = format('the chain had not begun at %s: its first block is of %s', moment, ledger.time_of(low));
    ELSIF date_trunc('milliseconds', moment) > ledger.time_of(high) THEN
        RAISE object_not_in_prerequisite_state USING
            MESSAGE = format('the mirror may still get blocks up to %s: its newest is %s, of %s', moment, high, ledger.time_of(high)),
            HINT = 'Check that dgt feed is running. To read the newest block, give its height.';
    END IF;
    WHILE low < high LOOP
        middle := (low + high + 1) / 2;
        IF ledger.time_of(middle) <= moment THEN
            low := middle;
        ELSE
            high := middle - 1;
        END IF;
    END LOOP;
    RETURN low;
END $$;

-- How far the clocks of a zone are ahead at a time in UTC. `zone` is a name of the IANA database, or an offset.
CREATE OR REPLACE FUNCTION ledger.zone_offset(zone text, utc timestamp) RETURNS interval LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF left(zone, 1) IN ('+', '-') THEN
        RETURN make_interval(hours => left(zone, 3)::integer, mins => concat(left(zone, 1), 0, ltrim(substr(zone, 4), ':'))::integer);
    END IF;
    -- As in the variable TZ, a colon makes PostgreSQL look only for a zone of that name. Otherwise it prefers the session's
    -- abbreviations, in which CET has no summer time, and takes an unknown name with a digit for a POSIX rule.
    RETURN timezone(':' || zone, utc AT TIME ZONE interval '0') - utc;
END $$;

-- The unit of the last digit in a time of day such as 18:30 or 18:30:00.5.
CREATE OR REPLACE FUNCTION ledger.clock_unit(clock text) RETURNS interval LANGUAGE sql IMMUTABLE AS $$
    SELECT interval '1 millisecond'
        * CASE length(clock) WHEN 2 THEN 3600000 WHEN 5 THEN 60000 WHEN 8 THEN 1000 WHEN 10 THEN 100 WHEN 11 THEN 10 ELSE 1 END
$$;

-- A text as `dgt --at` takes it; api/src/reading/moment.rs is the original. No setting of the session plays a part.
CREATE OR REPLACE FUNCTION ledger.height_at(moment text) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    -- PostgreSQL finds groups slowly in a long pattern, so the text is only checked against this one.
    form CONSTANT text := '^\d{4}-\d\d-\d\d'
        '(?:[Tt ](?:(?:[01]\d|2[0-3])(?::[0-5]\d(?::(?:[0-5]\d|60)(?:[.,]\d+)?)?)?|24:00(?::00(?:\.0+)?)?)'
        '(?:[Zz]|[+-](?:[01]\d|2[0-5])(?::?[0-5]\d)?)?)?'
        '(?:\[!?(?:[A-Za-z][A-Za-z0-9/_+-]*|[+-](?:[01]\d|2[0-5])(?::?[0-5]\d)?)\])?$';
    zone text := coalesce(nullif(btrim(split_part(moment, '[', 2), '!]'), ''), '+00');
    time_and_offset text := upper(substr(split_part(moment, '[', 1), 12));
    given_offset text := ltrim(time_and_offset, '0123456789:.,');
    clock text := left(time_and_offset, length(time_and_offset) - length(given_offset));
    wall timestamp;
    utc timestamp;
    earlier_offset interval;
    later_offset interval;
    fits_earlier boolean;
    fits_later boolean;
BEGIN
    IF moment ~ '^[0-9a-f]{128}$' THEN
        RETURN ledger.height_at((SELECT height FROM ledger.blocks WHERE id = moment));
    ELSIF moment ~ '^\d{1,18}$' THEN
        RETURN ledger.height_at(moment::bigint);
    ELSIF (moment ~ form) IS NOT TRUE THEN
        RAISE invalid_datetime_format USING MESSAGE = format('%L is no height, day or instant', moment),
            HINT = 'Write it as 2026-12-31, 2026-12-31[Europe/Berlin] or 2026-12-31T18:00:00+01:00.';
    END IF;
    -- A day ends just before the next one begins. A node cuts a time to milliseconds, and reads a leap second as 59.
    wall := left(moment, 10)::date + CASE WHEN clock = '' THEN interval '1 day' ELSE
        make_interval(hours => left(clock, 2)::integer, mins => concat(0, substr(clock, 4, 2))::integer)
        + least(concat(0, substr(clock, 7, 2))::integer, 59) * interval '1 second'
        + rpad(substr(clock, 10, 3), 3, '0')::integer * interval '1 millisecond' END;
    BEGIN
        -- These are files beside the zones. The first is the server's own zone.
        IF zone ~* '^(localtime$|posix/|right/)' THEN
            RAISE invalid_parameter_value;
        END IF;
        -- No zone changes its clocks twice within two days.
        earlier_offset := ledger.zone_offset(zone, wall - interval '1 day');
        later_offset := ledger.zone_offset(zone, wall + interval '1 day');
    EXCEPTION WHEN invalid_parameter_value THEN
        RAISE invalid_parameter_value USING MESSAGE = format('unknown time zone %L; expected a name such as Europe/Berlin', zone);
    END;
    IF given_offset = 'Z' THEN
        utc := wall;
    ELSIF given_offset <> '' THEN
        utc := wall - ledger.zone_offset(given_offset, wall);
        IF moment LIKE '%]' AND utc + ledger.zone_offset(zone, utc) <> wall THEN
            RAISE invalid_datetime_format USING MESSAGE = format('%s has another offset at %s; give only one of them', zone, wall);
        END IF;
    ELSE
        fits_earlier := ledger.zone_offset(zone, wall - earlier_offset) = earlier_offset;
        fits_later := ledger.zone_offset(zone, wall - later_offset) = later_offset;
        -- A midnight that is repeated or skipped is read with the offset before the change.
        utc := wall - CASE WHEN fits_later AND NOT fits_earlier THEN later_offset ELSE earlier_offset END;
        IF clock = '' THEN
            utc := utc - interval '1 millisecond';
        ELSIF earlier_offset <> later_offset AND fits_earlier = fits_later THEN
            RAISE invalid_datetime_format USING MESSAGE = format('the clocks of %s skip or repeat %s; give its offset instead', zone, wall);
        END IF;
    END IF;
    -- A time includes the whole unit of its last digit. 24:00 is already the end of a day.
    IF clock <> '' AND clock NOT LIKE '24%' THEN
        utc := utc + ledger.clock_unit(clock) - interval '1 millisecond';
    END IF;
    RETURN ledger.height_at(utc AT TIME ZONE interval '0');
END $$;

-- The end of a day in UTC. PostgreSQL itself would take its beginning, in the session's time zone.
CREATE OR REPLACE FUNCTION ledger.height_at(moment date) RETURNS bigint LANGUAGE sql STABLE AS $$
    SELECT ledger.height_at(to_char(moment::timestamp, 'YYYY-MM-DD'))
$$;

-- The integer under a key of a CBOR map, or NULL. An older mirror has a container's expiry nowhere else.
CREATE OR REPLACE FUNCTION ledger.cbor_integer(map bytea, wanted text) RETURNS numeric LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    at integer := 0;
    major integer;
    argument numeric;
    extra_bytes integer;
    -- How many items are left of the value that is being skipped. The map's own head counts as one.
    skipped numeric := 1;
    is_wanted boolean := false;
BEGIN
    WHILE at < length(map) LOOP
        major := get_byte(map, at) >> 5;
        argument := get_byte(map, at) & 31;
        extra_bytes := CASE WHEN argument < 24 THEN 0 ELSE 1 << (argument - 24)::integer END;
        IF extra_bytes > 0 THEN
            argument := (SELECT sum(get_byte(map, at + i) * 256::numeric ^ (extra_bytes - i)) FROM generate_series(1, extra_bytes) i);
        END IF;
        IF is_wanted THEN
            RETURN CASE major WHEN 0 THEN argument WHEN 1 THEN -1 - argument END;
        ELSIF skipped = 0 THEN
            is_wanted := substr(map, at + extra_bytes + 2, argument::integer) = convert_to(wanted, 'UTF8');
            skipped := 1;
        ELSE
            skipped := skipped - 1 + CASE WHEN at = 0 THEN 0 WHEN major = 4 THEN argument WHEN major = 5 THEN 2 * argument ELSE 0 END;
        END IF;
        at := at + 1 + extra_bytes + CASE WHEN major IN (2, 3) THEN argument ELSE 0 END;
    END LOOP;
    RETURN NULL;
END $$;

-- The newest version of each row of a container that is not deleted at a height. Some may have expired.
CREATE OR REPLACE FUNCTION ledger.fields_at(of_container bigint, block_height bigint) RETURNS SETOF text[] LANGUAGE sql STABLE AS $$
    SELECT fields
    FROM (
        SELECT DISTINCT ON (key) verb, fields FROM ledger.journal
        WHERE container = of_container AND height <= block_height AND verb <> 'define'
        ORDER BY key, step DESC
    ) newest
    WHERE verb = 'put'
$$;

-- The rows that a container had, without those that had expired. `shape` is NULL cast to the container's table.
CREATE OR REPLACE FUNCTION ledger.rows_at(shape anyelement, moment anycompatible) RETURNS SETOF anyelement
LANGUAGE plpgsql STABLE AS $$
DECLARE
    wanted_height bigint := ledger.height_at(moment);
    t ledger.targets;
    d ledger.definitions;
    keep_ms numeric;
    expired_until_ms numeric;
    missing_column text;
    -- An SQL expression that names a column whose type would change its value in `fields`.
    rounding text;
    rounded_column text;
BEGIN
    SELECT targets.* INTO t
    FROM ledger.targets, parse_ident(relation) parts, pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE c.reltype = pg_typeof(shape) AND (nspname, relname) = (parts[1]::name, parts[2]::name);
    IF NOT FOUND THEN
        RAISE wrong_object_type USING MESSAGE = format('%s is not the table of a container', pg_typeof(shape)),
            HINT = 'Write the first argument as in NULL::containers.invoices. ledger.containers lists the tables.';
    END IF;
    SELECT * INTO d FROM ledger.definitions WHERE container = t.container AND height <= wanted_height ORDER BY step DESC LIMIT 1;
    IF NOT FOUND OR d.dropped THEN
        RAISE undefined_object USING
            MESSAGE = format('the container of %s did not exist at block %s', t.relation, wanted_height),
            HINT = coalesce((
                SELECT format('The container that had its name then has the table %s.', other.relation)
                FROM (
                    SELECT * FROM ledger.definitions
                    WHERE name = (SELECT name FROM ledger.definitions WHERE step = t.container) AND height <= wanted_height
                    ORDER BY step DESC LIMIT 1
                ) namesake JOIN ledger.targets other USING (container)
                WHERE NOT namesake.dropped AND other.relation IS NOT NULL LIMIT 1
            ), 'ledger.definitions says when it was created and dropped.');
    END IF;
    keep_ms := ledger.cbor_integer(d.encoded, 'Keep');
    expired_until_ms := ledger.cbor_integer(d.encoded, 'ExpiredUntil');
    IF keep_ms IS NOT NULL THEN
        expired_until_ms := greatest(expired_until_ms, extract(epoch FROM ledger.time_of(wanted_height)) * 1000 - keep_ms);
    END IF;
    -- The member may have altered the table. jsonb_populate_record would leave a renamed column NULL, and round what does
    -- not fit. A dropped column is simply no part of the result.
    SELECT min(t.columns[i]) FILTER (WHERE attname IS NULL),
        'CASE ' || string_agg(format('WHEN fields[%s]::%s::%s <> fields[%1$s]::%3$s THEN %4$L', i, held, d.types[i], attname), ' ')
            FILTER (WHERE held <> replace(d.types[i], 'timestamptz(3)', 'timestamp(3) with time zone')) || ' END'
    INTO missing_column, rounding
    FROM generate_series(1, least(cardinality(t.columns), cardinality(d.columns))) i
    LEFT JOIN pg_attribute ON attrelid = (SELECT typrelid FROM pg_type WHERE oid = pg_typeof(shape)) AND attname = t.columns[i],
        format_type(atttypid, atttypmod) held;
    IF missing_column IS NOT NULL AND EXISTS (
        SELECT FROM pg_attribute JOIN pg_type ON typrelid = attrelid
        WHERE pg_type.oid = pg_typeof(shape) AND attnum > 0 AND NOT attisdropped AND attname <> ALL (t.columns)
    ) THEN
        RAISE undefined_column USING MESSAGE = format('%s lacks the container''s column %I', t.relation, missing_column),
            HINT = 'Give the table that column again.';
    ELSIF rounding IS NOT NULL THEN
        EXECUTE format('SELECT min(%s) FROM ledger.fields_at($1, $2) fields WHERE $3 IS NULL OR %s > $3', rounding,
            'extract(epoch FROM fields[$4]::timestamptz) * 1000')
        INTO rounded_column USING t.container, wanted_height, expired_until_ms, d.key[1];
    END IF;
    IF rounded_column IS NOT NULL THEN
        RAISE data_exception USING MESSAGE = format('the type of %s.%I would change a value', t.relation, rounded_column),
            HINT = 'Read the container''s default table, or give the column a type that holds all values.';
    END IF;
    RETURN QUERY
    SELECT found_row.*
    FROM ledger.fields_at(t.container, wanted_height) fields,
        jsonb_populate_record(shape, jsonb_object(t.columns[:cardinality(fields)], fields[:cardinality(t.columns)])) found_row
    WHERE CASE WHEN expired_until_ms IS NULL THEN true
        ELSE extract(epoch FROM fields[d.key[1]]::timestamptz) * 1000 > expired_until_ms END;
END $$;

-- Decodes the state's record of what one account holds of one token (`Holding` in txfamilies/src/dec/records.rs).
--
-- The value ends with that record in Borsh, two bytes after a constant text: the number 8, the account's 22 bytes, the
-- token's length in 4 bytes, the token, either 0 and its decimals or 1 if it is unique, and the units in 8 bytes.
CREATE OR REPLACE FUNCTION ledger.decode_holding(value bytea, OUT account text, OUT token text, OUT balance numeric)
LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    did CONSTANT bytea := 'did:notary:30563010:000000000';
    holding bytea := substr(value, position(did IN value) + length(did) + 2);
    token_bytes integer := get_byte(holding, 23);
    is_unique boolean := get_byte(holding, 27 + token_bytes) = 1;
    units bigint := 0;
BEGIN
    IF get_byte(holding, 0) <> 8 OR length(holding) <> 37 + token_bytes - is_unique::integer THEN
        RAISE data_corrupted USING MESSAGE = 'ledger.changes contains a holding of tokens that cannot be decoded';
    END IF;
    FOR i IN 1 .. 8 LOOP
        units := units * 256 + get_byte(holding, length(holding) - i);
    END LOOP;
    account := '0x' || encode(substr(holding, 2, 22), 'hex');
    token := convert_from(substr(holding, 28, token_bytes), 'UTF8');
    balance := trim_scale(concat(units, 'e-', CASE WHEN is_unique THEN 0 ELSE get_byte(holding, 28 + token_bytes) END)::numeric);
END $$;

-- What each account had of the coin and of each token.
--
-- Tokens have events only from protocol 6 on, so holdings also come from the state. The state deletes an empty holding,
-- whose row with the balance 0 therefore comes from an event.
CREATE OR REPLACE FUNCTION ledger.balances_at(moment anycompatible) RETURNS TABLE (account text, token text, balance numeric)
LANGUAGE plpgsql STABLE AS $$
DECLARE
    wanted_height bigint := ledger.height_at(moment);
BEGIN
    -- A mirror without history has no events, and would say that nobody had anything.
    PERFORM ledger.time_of(wanted_height);
    RETURN QUERY
    (
        SELECT DISTINCT ON (1, 2) e.attributes -> 0 ->> 'value',
            jsonb_path_query_first(e.attributes, '$[*] ? (@.key == "token").value') #>> '{}',
            (e.attributes -> 2 ->> 'value')::numeric
        FROM ledger.events e
        WHERE e.type IN ('dec/balance', 'dec/holding') AND e.height <= wanted_height
        ORDER BY 1, 2, e.height DESC, e.position DESC, e.number DESC
    )
    UNION
    SELECT held.account, held.token, held.balance
    FROM (
        -- The addresses of holdings begin with c2939eb8.
        SELECT DISTINCT ON (c.address) c.value FROM ledger.changes c
        WHERE c.address >= 'c2939eb8' AND c.address < 'c2939eb9' AND c.height <= wanted_height
        ORDER BY c.address, c.height DESC, c.position DESC
    ) newest, ledger.decode_holding(newest.value) held
    WHERE newest.value IS NOT NULL
    ORDER BY 1, 2;
END $$;

GRANT EXECUTE ON FUNCTION ledger.zone_offset, ledger.clock_unit, ledger.fields_at, ledger.decode_holding TO PUBLIC;
