-- New objects must belong to the owner of the others, even if a superuser runs the feed.
SELECT set_config('role', pg_get_userbyid(relowner), true) FROM pg_class WHERE oid = 'ledger.cursor'::regclass;
SELECT FROM ledger.cursor FOR UPDATE;
