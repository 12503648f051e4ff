-- Protects the history and the member's key.

CREATE OR REPLACE FUNCTION ledger.refuse_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE 'ledger.% is append-only: % is not allowed', TG_TABLE_NAME, TG_OP;
END $$;

DO $$
DECLARE
    history text;
BEGIN
    FOR history IN SELECT ledger.history_tables() LOOP
        EXECUTE format(
            'CREATE OR REPLACE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.%I EXECUTE FUNCTION ledger.refuse_change()',
            history);
    END LOOP;
END $$;

-- Only the administrator decides which tables receive and publish.
REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA ledger FROM PUBLIC;
