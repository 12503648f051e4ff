-- Says what a session of this feed is busy with. Returns no row if all of them are waiting for their clients.
-- A pooler may use any of its sessions, so they are found by role and name. PgBouncer can append " - ADDRESS" to that.
-- If it waits for the lock of another feed whose COPY is waiting for rows, the other columns say how far that has come.

-- Another role might not see the activity of the one that has logged in.
SET LOCAL ROLE NONE;
SELECT CASE WHEN blocker.pid IS NULL THEN format('session %s is running a long statement', own.pid)
    ELSE format('session %s (%s) holds a lock that the feed needs', blocker.pid,
        concat_ws(', ', blocker.usename, nullif(blocker.application_name, ''), host(blocker.client_addr))) END,
    copying.pid, blocker.query_start || ' ' || copying.bytes_processed
FROM pg_stat_activity own
LEFT JOIN LATERAL (
    SELECT * FROM unnest(pg_blocking_pids(own.pid)) pid LEFT JOIN pg_stat_activity USING (pid)
    ORDER BY wait_event_type IS NOT DISTINCT FROM 'Lock', pid LIMIT 1
) blocker ON true
LEFT JOIN pg_stat_progress_copy copying ON copying.pid = blocker.pid
    AND (blocker.usename, blocker.wait_event) = (session_user, 'ClientRead')
    AND blocker.query LIKE 'COPY ledger.% FROM STDIN (FORMAT binary)'
WHERE (own.datname, own.usename) = (current_database(), session_user) AND own.pid <> pg_backend_pid()
    AND starts_with(own.application_name, split_part(current_setting('application_name'), ' - ', 1))
    AND own.wait_event_type IS DISTINCT FROM 'Client'
ORDER BY own.xact_start LIMIT 1
