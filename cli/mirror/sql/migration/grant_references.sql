-- A grant on all tables does not cover a later table. Whoever may read or add events may do the same with their
-- references, so that pg_dump and a feed under another role keep working.
DO $$
DECLARE
    privilege text;
    holder text;
BEGIN
    FOR privilege, holder IN
        SELECT privilege_type, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
        FROM pg_class, aclexplode(relacl)
        WHERE oid = 'ledger.events'::regclass
            AND privilege_type IN ('SELECT', 'INSERT') AND grantee <> relowner AND NOT relrowsecurity
    LOOP
        EXECUTE format('GRANT %s ON ledger.payment_references TO %s', privilege, holder);
    END LOOP;
END $$;
