-- Transactions commit out of order, so the outbox cannot be read from a position. A node can lose a batch that it has
-- accepted, so undecided batches are due again after a while.
SELECT submission
FROM ledger.outbox
WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1
    AND (sent_at IS NULL OR sent_at NOT BETWEEN now() - interval '5 s' AND now())
ORDER BY number
LIMIT 100
