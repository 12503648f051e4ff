-- Returns a partition's foreign server. If the configuration gives an address, creates the server, with logins for the
-- feed, the table's owner and the current user.
CREATE FUNCTION pg_temp.foreign_server(part planned, owner regrole) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    address text := format('host %L, port %L, dbname %L',
        part.host, coalesce(part.port, 5432), coalesce(part.database, current_database()));
    login text := format('user %L', coalesce(part.login, pg_get_userbyid(ledger.feed_role())));
    server text := 'dgt_' || left(md5(address || login), 8);
    role text;
BEGIN
    IF part.server IS NOT NULL THEN
        RETURN part.server;
    END IF;
    CREATE EXTENSION IF NOT EXISTS postgres_fdw SCHEMA partitions;
    -- Without remote estimates, the planner fetches the whole partition to update a few rows. Without the limits of
    -- TCP, the feed's statement would wait hours for a server that has vanished.
    EXECUTE format($sql$CREATE SERVER IF NOT EXISTS %I FOREIGN DATA WRAPPER postgres_fdw
        OPTIONS (%s, use_remote_estimate 'true', batch_size '100', connect_timeout '30',
            keepalives_idle '10', keepalives_interval '5', tcp_user_timeout '25000')$sql$, server, address);
    FOREACH role IN ARRAY ARRAY[ledger.feed_role()::text, owner::text, 'CURRENT_USER'] LOOP
        EXECUTE format('CREATE USER MAPPING IF NOT EXISTS FOR %s SERVER %I OPTIONS (%s)',
            role, server, concat(login, ', password ' || quote_literal(part.password)));
    END LOOP;
    RETURN server;
END $$;

CREATE PROCEDURE pg_temp.run_remotely(server text, statements text) LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_foreign_server WHERE srvname = server) THEN
        RAISE 'there is no foreign server %', server;
    END IF;
    CREATE EXTENSION IF NOT EXISTS dblink SCHEMA partitions;
    EXECUTE format('SELECT %s.dblink_exec($1, $2)',
        (SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'dblink')) USING server, statements;
END $$;

-- Makes columns that are added to a container appear on the other server, too. A second connection would wait
-- forever for the locks of the feed's transaction, so the request travels within that transaction: as an INSERT
-- into a remote view, whose trigger alters the table.
CREATE PROCEDURE pg_temp.forward_new_columns(server text, owner regrole) LANGUAGE plpgsql AS $$
BEGIN
    CALL pg_temp.run_remotely(server, $sql$
        CREATE OR REPLACE VIEW partitions.new_columns AS SELECT '' AS relation, '' AS name, '' AS type LIMIT 0;
        CREATE OR REPLACE FUNCTION partitions.add_column() RETURNS trigger LANGUAGE plpgsql AS $body$
        BEGIN
            EXECUTE format('ALTER TABLE partitions.%I ADD COLUMN IF NOT EXISTS %I %s',
                NEW.relation, NEW.name, format_type(NEW.type::regtype, -1))
                || CASE NEW.type WHEN 'text' THEN ' COLLATE "C"' ELSE '' END;
            RETURN NEW;
        END $body$;
        CREATE OR REPLACE TRIGGER add_column INSTEAD OF INSERT ON partitions.new_columns
            FOR EACH ROW EXECUTE FUNCTION partitions.add_column()$sql$);
    EXECUTE format($sql$
        CREATE FOREIGN TABLE IF NOT EXISTS partitions.%1$I (relation text, name text, type text)
            SERVER %2$I OPTIONS (table_name 'new_columns');
        GRANT INSERT ON partitions.%1$I TO %3$s$sql$, 'new_columns_' || server, server, owner);

    CREATE OR REPLACE FUNCTION partitions.forward_new_columns() RETURNS event_trigger
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $body$
    DECLARE
        added record;
        remote_name text;
    BEGIN
        FOR added IN
            SELECT ftrelid::regclass, srvname, option_value AS relation, attname, attnum, atttypid::regtype::text AS type
            FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid JOIN pg_attribute ON attrelid = c.oid
            JOIN pg_foreign_table ON ftrelid = c.oid JOIN pg_foreign_server s ON s.oid = ftserver
            JOIN pg_options_to_table(ftoptions) ON option_name = 'table_name'
            WHERE inhparent IN (SELECT objid FROM pg_event_trigger_ddl_commands())
                AND relnamespace = 'partitions'::regnamespace
                AND attnum > 0 AND NOT attisdropped AND attfdwoptions IS NULL
            ORDER BY attnum
        LOOP
            -- Name the remote column by number and type, so that replayed blocks find it even after a rename. Use the
            -- next free number if this one is taken, which can happen because restoring a dump renumbers columns.
            SELECT name INTO remote_name
            FROM generate_series(added.attnum, 9999) number, left(format('#%s %s', number, added.type), 63) name
            WHERE 'column_name=' || name NOT IN (SELECT unnest(attfdwoptions) FROM pg_attribute WHERE attrelid = added.ftrelid)
            ORDER BY number LIMIT 1;
            EXECUTE format('INSERT INTO partitions.%I VALUES ($1, $2, $3)', 'new_columns_' || added.srvname)
                USING added.relation, remote_name, added.type;
            EXECUTE format('ALTER FOREIGN TABLE %s ALTER %I OPTIONS (column_name %L)',
                added.ftrelid, added.attname, remote_name);
        END LOOP;
    END $body$;
    DROP EVENT TRIGGER IF EXISTS dgt_forward_new_columns;
    CREATE EVENT TRIGGER dgt_forward_new_columns ON ddl_command_end WHEN TAG IN ('ALTER TABLE')
        EXECUTE FUNCTION partitions.forward_new_columns();
END $$;

CREATE PROCEDURE pg_temp.create_remote(part planned, name text, parent regclass, bounds text, key text, owner regrole)
LANGUAGE plpgsql AS $$
DECLARE
    server text := pg_temp.foreign_server(part, owner);
    -- A new name each time, so that no run overwrites the rows of an earlier run or another database.
    remote_name text := left(name, 54) || '_' || left(gen_random_uuid()::text, 8);
    columns text;
    fixed_names text;
BEGIN
    SELECT string_agg(format('%I %s%s', attname, format_type(atttypid, atttypmod),
            ' COLLATE ' || nullif(attcollation, 0)::regcollation), ', ' ORDER BY attnum),
        string_agg(format('ALTER %1$I OPTIONS (column_name %1$L)', attname), ', ')
    INTO columns, fixed_names FROM pg_attribute WHERE attrelid = parent AND attnum > 0;
    CALL pg_temp.run_remotely(server, format('SET default_tablespace = %L; CREATE SCHEMA IF NOT EXISTS partitions;
        CREATE TABLE partitions.%I (%s, PRIMARY KEY (%s))', coalesce(part.tablespace, ''), remote_name, columns, key));
    EXECUTE format('CREATE FOREIGN TABLE partitions.%I PARTITION OF %s %s SERVER %I OPTIONS (table_name %L)',
        name, parent, bounds, server, remote_name);
    -- With fixed remote names, renaming a column needs no change on the other server.
    EXECUTE format('ALTER FOREIGN TABLE partitions.%I %s, OWNER TO %s', name, fixed_names, owner);
    CALL pg_temp.forward_new_columns(server, owner);

    -- Fail now if the feed would be unable to log in.
    EXECUTE format('GRANT USAGE ON SCHEMA partitions TO %2$s; GRANT SELECT ON partitions.%1$I TO %2$s;
        SET LOCAL ROLE %2$s; SELECT FROM partitions.%1$I; RESET ROLE', name, ledger.feed_role());
END $$;
