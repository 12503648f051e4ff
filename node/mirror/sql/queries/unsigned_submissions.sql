SELECT submission
FROM ledger.outbox
WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1 AND batch IS NULL
ORDER BY number
