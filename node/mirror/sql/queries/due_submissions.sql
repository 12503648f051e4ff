-- The submissions to post next. Database transactions commit out of order, so the query cannot resume from the last row
-- that it read. Undecided batches become due again after a while, because a node can lose a batch it has accepted.
SELECT submission
FROM ledger.outbox
WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1
    AND (sent_at IS NULL OR sent_at NOT BETWEEN now() - interval '5 s' AND now())
ORDER BY number
LIMIT 100
