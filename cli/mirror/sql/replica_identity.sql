-- Under a publication, PostgreSQL refuses UPDATE and DELETE on a table without a replica identity. All of the feed's
-- other tables have a primary key, which serves as one.
--
-- The feed runs this whenever it connects. It must not queue up behind a long report or a dump, and so hold up all
-- other readers. A table that it cannot alter now is left for the next time.
DO $$
DECLARE
    usual_timeout text := current_setting('lock_timeout');
    keyless regclass;
BEGIN
    PERFORM set_config('lock_timeout', '200ms', true);
    FOR keyless IN
        SELECT oid FROM pg_class
        WHERE oid = ANY ('{ledger.changes, ledger.cursor, ledger.refused, ledger.rejections}'::regclass[])
            AND relreplident = 'd' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary)
    LOOP
        BEGIN
            EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', keyless);
        EXCEPTION WHEN lock_not_available OR insufficient_privilege THEN
            NULL;
        END;
    END LOOP;
    PERFORM set_config('lock_timeout', usual_timeout, true);
END $$;
