-- The movements of coins and tokens. Like the other views, these call no function of the schema.
--
-- The events dec/balance and dec/holding begin with the attributes account, change, balance, with and verb. A transfer has
-- an event for each of its two accounts, and the receiver's becomes the row. Making a hold and burning tokens have only
-- the giver's event. A hold is a party of its own, so that each account's rows add up to its balance at all times.
--
-- The joins are outer joins, which PostgreSQL skips if a query does not use their columns.
CREATE VIEW ledger.movements AS
SELECT b.time, e.height, e.position, e.number, t.id AS transaction, type,
    {payer} AS payer,
    {payee} AS payee,
    abs((attributes -> 1 ->> 'value')::numeric) AS amount,
    attributes -> 4 ->> 'value' AS verb,
    jsonb_path_query_first(attributes, '$[*] ? (@.key == "tid").value') #>> '{}' AS transfer_id,
    attributes -> 3 ->> 'value' AS other_party,
    {token} AS token,
    jsonb_path_query_first(attributes, '$[*] ? (@.key == "item").value') #>> '{}' AS item
FROM ledger.events e
LEFT JOIN ledger.transactions t ON (t.height, t.position) = (e.height, e.position)
LEFT JOIN ledger.blocks b ON b.height = e.height
WHERE type IN ('dec/balance', 'dec/holding') AND {is_row};

CREATE VIEW ledger.payments AS
SELECT time, height, position, number, transaction, payer, payee, amount, verb, transfer_id,
    CASE WHEN 'hold' IN (payer, payee) THEN other_party END AS hold_party
FROM ledger.movements
WHERE type = 'dec/balance';

CREATE VIEW ledger.token_moves AS
SELECT time, height, position, number, transaction, payer, payee, amount, verb, transfer_id, token, item
FROM ledger.movements
WHERE type = 'dec/holding';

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
