ALTER TABLE ledger.transactions ENABLE TRIGGER append_only;
ALTER TABLE ledger.definitions ALTER kinds SET NOT NULL, ENABLE TRIGGER append_only;

-- This also finds the tables whose types have rounded rows until now.
SELECT count(ledger.survey(t)) FROM ledger.targets t;
RESET ROLE;
