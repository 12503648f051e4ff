-- Gives the tables of version 1 the columns of version 2.

ALTER TABLE ledger.transactions ADD outcome text, DISABLE TRIGGER append_only;
ALTER TABLE ledger.definitions ADD kinds text[], DISABLE TRIGGER append_only;
ALTER TABLE ledger.targets ADD held text[], ADD misfit text, ADD doubt text,
    ADD has_trusted_triggers boolean NOT NULL DEFAULT false, ADD skipped bigint NOT NULL DEFAULT 0;
ALTER TABLE ledger.refused ADD superseded_at bigint, ADD was_written boolean NOT NULL DEFAULT false;
ALTER TABLE ledger.outbox ADD key text[], ADD is_reported boolean NOT NULL DEFAULT false;

UPDATE ledger.refused r SET superseded_at = later.height
FROM (
    SELECT r.step, r.number, min(j.height) AS height
    FROM ledger.refused r JOIN ledger.journal j USING (container, key)
    WHERE r.step > 0 AND j.step > r.step
    GROUP BY r.step, r.number
) later
WHERE (r.step, r.number) = (later.step, later.number);

CREATE INDEX ON ledger.refused (target, key) WHERE superseded_at IS NULL;
CREATE INDEX ON ledger.outbox (key) WHERE height IS NULL AND refusal IS NULL;
CREATE INDEX ON ledger.outbox (container) WHERE refusal IS NOT NULL AND NOT is_reported;

DROP FUNCTION ledger.check_lossless;
