-- Anyone can post a rejected batch again, so a commit overrides a refusal.
UPDATE ledger.outbox o SET (batch, height, refusal, refusal_height) = (c.batch, c.height, NULL, NULL)
FROM unnest($1::text[], $2::text[], $3::bigint[]) c (submission, batch, height)
WHERE o.submission = c.submission AND o.height IS NULL
