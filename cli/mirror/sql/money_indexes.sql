-- The indexes for the views of money.sql. The administrator may drop them.
CREATE INDEX IF NOT EXISTS payments_by_payer ON ledger.events ({payer}, height) WHERE type = 'dec/balance' AND {is_row};
CREATE INDEX IF NOT EXISTS payments_by_payee ON ledger.events ({payee}, height) WHERE type = 'dec/balance' AND {is_row};
CREATE INDEX IF NOT EXISTS token_moves_by_payer ON ledger.events ({payer}, height) WHERE type = 'dec/holding' AND {is_row};
CREATE INDEX IF NOT EXISTS token_moves_by_payee ON ledger.events ({payee}, height) WHERE type = 'dec/holding' AND {is_row};
CREATE INDEX IF NOT EXISTS token_moves_by_token ON ledger.events ({token}, height) WHERE type = 'dec/holding' AND {is_row};

-- The planner takes no statistics from partial indexes. It would guess that each account has a hundredth of all events,
-- and rather read whole tables. Statistics on expressions need PostgreSQL 14.
DO $statistics$ BEGIN
    IF current_setting('server_version_num')::int >= 140000 THEN
        EXECUTE $sql$
            CREATE STATISTICS IF NOT EXISTS ledger.movement_parties (ndistinct) ON {payer}, {payee}, {token} FROM ledger.events
        $sql$;
    END IF;
END $statistics$;
