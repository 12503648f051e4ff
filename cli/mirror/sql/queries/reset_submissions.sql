-- Returns those of the submissions $1 that are pending. Without a batch id, they make ledger.record_batch search the history again.
UPDATE ledger.outbox SET batch = NULL
WHERE submission = ANY($1) AND height IS NULL AND refusal IS NULL AND rows_so_far = 1
RETURNING submission
