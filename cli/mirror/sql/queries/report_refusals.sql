-- The published rows that were refused since this query last ran.
WITH reported AS (
    UPDATE ledger.outbox SET is_reported = true WHERE refusal IS NOT NULL AND NOT is_reported RETURNING container, refusal
)
SELECT container, count(*), min(left(refusal, 500)) AS reason FROM reported GROUP BY container ORDER BY container
