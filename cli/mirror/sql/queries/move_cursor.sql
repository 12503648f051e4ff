-- Returns no row if another feed, or a restore, has moved the cursor.
UPDATE ledger.cursor SET (network, height, block, at) = ($3, $4, $5, now())
WHERE network = $1 AND block = $2
RETURNING EXISTS (SELECT FROM ledger.outbox o WHERE o.height IS NULL) AS awaits_verdicts, pg_notify('ledger', height::text)
