-- A restore creates triggers after loading rows, so the triggers show that all 8 history tables are fully restored.
SELECT current_setting('server_encoding') AS encoding,
    to_regnamespace('ledger') IS NOT NULL AS has_schema,
    8 <= (
        SELECT count(*) FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid
        WHERE relnamespace = to_regnamespace('ledger') AND tgname = 'append_only'
    ) AS is_complete
