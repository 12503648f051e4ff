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
    jsonb_path_query_first(attributes, '$[*] ? (@.key == "item").value') #>> '{}' AS item,
    r.hold, r.invoice,
    jsonb_path_query_first(attributes, '$[*] ? (@.key == "run").value') #>> '{}' AS run
FROM ledger.events e
LEFT JOIN ledger.transactions t ON (t.height, t.position) = (e.height, e.position)
LEFT JOIN ledger.blocks b ON b.height = e.height
LEFT JOIN ledger.payment_references r ON (r.height, r.position, r.number) = (e.height, e.position, e.number)
WHERE type IN ('dec/balance', 'dec/holding') AND {is_row};

CREATE VIEW ledger.payments AS
SELECT time, height, position, number, transaction, payer, payee, amount, verb, transfer_id,
    CASE WHEN 'hold' IN (payer, payee) THEN other_party END AS hold_party, hold, invoice, run
FROM ledger.movements
WHERE type = 'dec/balance';

CREATE VIEW ledger.token_moves AS
SELECT time, height, position, number, transaction, payer, payee, amount, verb, transfer_id, token, item
FROM ledger.movements
WHERE type = 'dec/holding';
