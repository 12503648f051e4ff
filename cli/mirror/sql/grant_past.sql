-- This is apart from past.sql, so that replacing these functions does not undo an administrator's REVOKE.
GRANT EXECUTE ON FUNCTION ledger.height_at(bigint), ledger.height_at(timestamptz), ledger.height_at(text),
    ledger.height_at(date), ledger.time_of, ledger.cbor_integer, ledger.rows_at, ledger.balances_at TO PUBLIC;
