-- The new functions are parts of ledger.apply_backlog, so exactly those may call them who may call that.
DO $$
DECLARE
    parts CONSTANT text := 'ledger.apply_stretch, ledger.bisect, ledger.lock_target, ledger.step_code';
    caller text;
BEGIN
    EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', parts);
    FOR caller IN
        SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
        FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner)))
        WHERE oid = 'ledger.apply_backlog'::regproc
    LOOP
        EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', parts, caller);
    END LOOP;
END $$;
