-- Follows a rollback of the ledger, the only event that removes history.

CREATE OR REPLACE FUNCTION ledger.history_tables() RETURNS SETOF text LANGUAGE sql AS $$
    SELECT unnest('{blocks, changes, definitions, epochs, events, journal, rejections, transactions}'::text[])
$$;

-- Queues the inverse of each step above a height, newest first, so that foreign keys hold throughout. A row returns to
-- the last version that its table accepted.
CREATE OR REPLACE FUNCTION ledger.queue_undo(kept_height bigint) RETURNS void LANGUAGE sql AS $$
    WITH versions AS (
        SELECT j.*, t.id AS target,
            lag(j.height, 1, 0::bigint) OVER same_row AS old_height,
            CASE j.verb WHEN 'define' THEN j.verb ELSE lag(j.verb, 1, 'delete') OVER same_row END AS old_verb,
            lag(j.fields, 1, '{}') OVER same_row AS old_fields
        FROM ledger.journal j JOIN ledger.targets t USING (container)
        WHERE (j.container, j.key) IN (SELECT container, key FROM ledger.journal WHERE height > kept_height)
            AND NOT EXISTS (SELECT FROM ledger.refused r WHERE (r.target, r.step, r.number) = (t.id, j.step, j.number) AND NOT r.was_written)
        WINDOW same_row AS (PARTITION BY t.id, j.key ORDER BY j.step)
    ), inverses AS (
        SELECT *, -dense_rank() OVER (ORDER BY step, target, old_verb DESC) AS undo_step
        FROM versions
        -- Revert a table's definition only once, after removing the rows that needed a newer definition.
        WHERE height > kept_height AND (verb <> 'define' OR old_height <= kept_height)
    ), stored AS (
        INSERT INTO ledger.undo
        SELECT undo_step, number, height, position, container, old_verb, key, old_fields FROM inverses
    )
    INSERT INTO ledger.backlog SELECT DISTINCT undo_step, target FROM inverses;
$$;

-- Stops publishing the columns that a rollback has undone. Values are published by position, so they could otherwise
-- end up in a new column at the same position.
CREATE OR REPLACE FUNCTION ledger.stop_publishing_undone_columns() RETURNS void LANGUAGE sql AS $$
    WITH kept AS (
        SELECT id AS container_id, max(cardinality(columns)) AS width FROM ledger.definitions GROUP BY id
    ), trimmed AS (
        UPDATE ledger.published p SET columns = columns[:width] FROM kept WHERE kept.container_id = p.container_id
    )
    UPDATE ledger.outbox SET refusal = 'a value belongs to a column that a rollback has undone'
    WHERE height IS NULL AND refusal IS NULL AND submission IN (
        SELECT submission FROM ledger.outbox JOIN kept USING (container_id) WHERE num_nonnulls(VARIADIC fields[width + 1:]) > 0);
$$;

CREATE OR REPLACE FUNCTION ledger.roll_back(kept_height bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    history text;
BEGIN
    PERFORM ledger.queue_undo(kept_height);
    DELETE FROM ledger.backlog WHERE step IN (SELECT step FROM ledger.journal WHERE height > kept_height);
    DELETE FROM ledger.refused WHERE height > kept_height AND step > 0;
    UPDATE ledger.refused SET superseded_at = NULL WHERE superseded_at > kept_height AND step > 0;
    UPDATE ledger.outbox SET (height, refusal, refusal_height, is_reported) = (NULL, NULL, NULL, false)
    WHERE coalesce(height, refusal_height) > kept_height;
    FOR history IN SELECT ledger.history_tables() LOOP
        EXECUTE format('ALTER TABLE ledger.%I DISABLE TRIGGER append_only', history);
        EXECUTE format('DELETE FROM ledger.%I WHERE height > $1', history) USING kept_height;
        EXECUTE format('ALTER TABLE ledger.%I ENABLE TRIGGER append_only', history);
    END LOOP;
    PERFORM ledger.stop_publishing_undone_columns();
END $$;
