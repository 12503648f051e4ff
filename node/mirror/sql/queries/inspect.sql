-- A restore creates triggers after it has loaded all rows, so they show that the mirror is complete.
SELECT current_setting('server_encoding') AS encoding,
    to_regnamespace('ledger') IS NOT NULL AS has_schema,
    EXISTS (
        SELECT FROM pg_trigger WHERE tgrelid = to_regclass('ledger.transactions') AND tgname = 'append_only'
    ) AS is_complete
