-- The oldest $1 pending submissions. They are ordered by their last rows, because a database transaction can refer to
-- rows that another one committed after its own first row. The index has only first rows, so the inner limit leaves
-- room for transactions that were open at the same time.
SELECT submission
FROM (
    SELECT submission
    FROM ledger.outbox
    WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1
    ORDER BY number
    LIMIT $1::bigint + 1000
) pending
ORDER BY (SELECT number FROM ledger.outbox o WHERE o.submission = pending.submission ORDER BY rows_so_far DESC LIMIT 1)
LIMIT $1
