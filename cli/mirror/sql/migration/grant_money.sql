-- A grant on all tables does not cover later views. Whoever may read all that these are made of gets them, too. A view
-- would bypass row-level security, so a table with that counts for nobody.
DO $$
DECLARE
    reader text;
BEGIN
    FOR reader IN
        SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
        FROM pg_class, aclexplode(relacl)
        WHERE oid = ANY ('{ledger.blocks, ledger.events, ledger.transactions}'::regclass[])
            AND privilege_type = 'SELECT' AND grantee <> relowner AND NOT relrowsecurity
        GROUP BY grantee HAVING count(DISTINCT oid) = 3
    LOOP
        EXECUTE format('GRANT SELECT ON ledger.payments, ledger.token_moves TO %s', reader);
    END LOOP;
END $$;
