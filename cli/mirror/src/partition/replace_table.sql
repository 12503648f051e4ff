-- Finds and locks a container's table. The cursor is locked first, as the feed does, so the feed simply waits.
CREATE FUNCTION pg_temp.lock_table(container_name text, by_column text, OUT old regclass, OUT key_columns text)
LANGUAGE plpgsql AS $$
BEGIN
    IF to_regclass('ledger.cursor') IS NULL THEN
        RAISE 'the database % has no mirror; run dgt feed first', current_database();
    END IF;
    PERFORM FROM ledger.cursor FOR UPDATE;
    SELECT to_regclass(relation), (SELECT string_agg(quote_ident(k), ', ') FROM unnest(key) k) INTO old, key_columns
    FROM ledger.containers WHERE name = container_name;
    IF old IS NULL THEN
        RAISE 'the mirror has no table for the container %', container_name;
    END IF;
    EXECUTE format('LOCK TABLE %s', old);
    -- The column must be part of the key, so that rows never move between partitions, and a key that is unique in its
    -- partition is unique in the table.
    PERFORM FROM ledger.containers, pg_attribute JOIN pg_type t ON t.oid = atttypid
    WHERE name = container_name AND by_column = ANY (key) AND (attrelid, attname, typcategory) = (old, by_column, 'S');
    IF NOT FOUND THEN
        RAISE '% is not a text column in the key of % (%)', by_column, old, key_columns;
    END IF;
END $$;

-- Refuses a table with features that its replacement would silently lack. Views and foreign keys that refer to the
-- table need no check, because they make its DROP fail.
CREATE PROCEDURE pg_temp.check_replaceable(old regclass, key text) LANGUAGE plpgsql AS $$
DECLARE
    obstacles text;
BEGIN
    SELECT string_agg(obstacle, ', ') INTO obstacles FROM (
        SELECT 'index ' || indexrelid::regclass FROM pg_index
        WHERE indrelid = old AND (indisunique OR indisexclusion)
            AND split_part(pg_get_indexdef(indexrelid), ' USING ', -1) <> format('btree (%s)', key)
        UNION ALL SELECT 'row-level security' FROM pg_class WHERE oid = old AND relrowsecurity
        UNION ALL SELECT 'identity column ' || attname FROM pg_attribute WHERE attrelid = old AND attidentity <> ''
        UNION ALL SELECT 'parent ' || inhparent::regclass FROM pg_inherits WHERE inhrelid = old
        UNION ALL SELECT 'firing mode of trigger ' || tgname FROM pg_trigger WHERE tgrelid = old AND tgenabled <> 'O'
        UNION ALL SELECT DISTINCT pg_describe_object(classid, objid, 0) FROM pg_depend
        WHERE refobjid = old AND deptype = 'a' AND classid = ANY ('{pg_policy, pg_publication_rel, pg_rewrite}'::regclass[])
    ) found (obstacle);
    IF obstacles IS NOT NULL THEN
        RAISE '% cannot be partitioned with its %', old, obstacles;
    END IF;
END $$;

-- The statements that restore what CREATE TABLE (LIKE ...) leaves out.
CREATE FUNCTION pg_temp.attachments(old regclass) RETURNS SETOF text LANGUAGE sql AS $$
    SELECT replace(pg_get_indexdef(indexrelid), ' ON ONLY ' || old, ' ON ' || old)
    FROM pg_index WHERE indrelid = old AND NOT indisunique
    UNION ALL
    SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = old AND NOT tgisinternal
    UNION ALL
    SELECT format('ALTER TABLE %s ADD CONSTRAINT %I %s', old, conname, pg_get_constraintdef(oid))
    FROM pg_constraint WHERE conrelid = old AND contype = 'f' AND conparentid = 0
    UNION ALL
    SELECT format('COMMENT ON TABLE %s IS %L', old, obj_description(old, 'pg_class'))
    UNION ALL
    SELECT format('GRANT %s %s ON %s TO %s %s', privilege_type, columns, old,
        coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
    FROM (
        SELECT relacl, '' FROM pg_class WHERE oid = old
        UNION ALL SELECT attacl, format('(%I)', attname) FROM pg_attribute WHERE attrelid = old AND NOT attisdropped
    ) granted (acl, columns), aclexplode(acl)
$$;

-- A name for a partition's table: TABLE_PARTITION, followed by a number if that name is taken.
CREATE FUNCTION pg_temp.free_name(table_name text, part planned) RETURNS text LANGUAGE sql AS $$
    SELECT name FROM generate_series(1, 999) number,
        regexp_replace(concat_ws('_', left(table_name, 28), part.name, nullif(number, 1)), '[^a-zA-Z0-9]', '_', 'g') name
    WHERE to_regclass(format('partitions.%I', name)) IS NULL ORDER BY number LIMIT 1
$$;

CREATE PROCEDURE pg_temp.create_partition(part planned, name text, parent regclass, key text, owner regrole)
LANGUAGE plpgsql AS $$
DECLARE
    bounds text := format('FOR VALUES FROM (%s) TO (%s)',
        coalesce(quote_literal(part.low), 'MINVALUE'), coalesce(quote_literal(part.high), 'MAXVALUE'));
BEGIN
    IF coalesce(part.server, part.host) IS NOT NULL THEN
        CALL pg_temp.create_remote(part, name, parent, bounds, key, owner);
    ELSE
        EXECUTE format('CREATE TABLE partitions.%1$I PARTITION OF %2$s (PRIMARY KEY (%3$s) %4$s) %5$s %6$s;
            ALTER TABLE partitions.%1$I OWNER TO %7$s', name, parent, key,
            'USING INDEX TABLESPACE ' || quote_ident(part.tablespace), bounds,
            'TABLESPACE ' || quote_ident(part.tablespace), owner);
    END IF;
END $$;

-- Renames a table and its partitions, so that their names can be reused.
CREATE PROCEDURE pg_temp.set_aside(old regclass) LANGUAGE plpgsql AS $$
DECLARE
    relation regclass;
BEGIN
    FOR relation IN SELECT old UNION SELECT relid FROM pg_partition_tree(old) LOOP
        EXECUTE format('ALTER TABLE %s RENAME TO _replaced_%s', relation, relation::oid);
    END LOOP;
END $$;

-- Returns the table's name, which stays the same.
CREATE FUNCTION pg_temp.replace_table(container text, by_column text, expression text) RETURNS text
LANGUAGE plpgsql AS $$
DECLARE
    locked record := pg_temp.lock_table(container, by_column);
    old regclass := locked.old;
    name text := old;
    attachments text[] := ARRAY(SELECT pg_temp.attachments(old));
    short_name text;
    owner regrole;
    part planned;
BEGIN
    SELECT relname, relowner INTO short_name, owner FROM pg_class WHERE oid = old;
    CALL pg_temp.check_replaceable(old, locked.key_columns);
    CALL pg_temp.set_aside(old);
    -- The owner needs CREATE to add indexes.
    EXECUTE format('CREATE TABLE %1$s (LIKE %2$s INCLUDING ALL EXCLUDING INDEXES) PARTITION BY RANGE ((%3$s));
        ALTER TABLE %1$s OWNER TO %4$s; GRANT USAGE, CREATE ON SCHEMA partitions TO %4$s',
        name, old, format(expression, by_column), owner);
    FOR part IN SELECT * FROM planned ORDER BY planned.name LOOP
        CALL pg_temp.create_partition(part, pg_temp.free_name(short_name, part), name::regclass, locked.key_columns, owner);
    END LOOP;
    EXECUTE format('INSERT INTO %1$s (%3$s) SELECT %3$s FROM %2$s; DROP TABLE %2$s', name, old,
        (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
         WHERE attrelid = name::regclass AND attnum > 0 AND attgenerated = ''));
    -- Restore the attachments last, so that copying the rows fires no triggers.
    EXECUTE array_to_string(attachments, ';');
    RETURN name;
END $$;
