-- The state of the containers' tables. These views call no function of the schema, because their readers may not.

-- The tables that may differ from their containers.
CREATE OR REPLACE VIEW ledger.problems AS
SELECT d.name, t.container, t.received, t.relation, r.count + t.skipped AS refused,
    CASE
        WHEN r.count > 0 THEN format('%s has refused %s %s: ', t.relation, r.count, CASE r.count WHEN 1 THEN 'row' ELSE 'rows' END)
        WHEN t.skipped > 0 THEN format('the default table has missed %s %s: ', t.skipped, CASE t.skipped WHEN 1 THEN 'row' ELSE 'rows' END)
        ELSE '' END || concat_ws('; ', cause, t.problem) AS problem,
    CASE
        WHEN t.misfit IS NULL AND example.was_written THEN format(
            'If that is intended, call ledger.trust_triggers(%L). Otherwise mend it, then call ledger.refill(%L), which fires triggers again',
            t.relation, d.name)
        WHEN t.held IS NOT NULL THEN format('Mend the cause, then call ledger.refill(%L)', d.name)
        WHEN t.received THEN format('Call ledger.receive with the table''s new name, or restore it and call ledger.refill(%L)', d.name)
        ELSE format('Call ledger.refill(%L), or ledger.detach(%L) if you do not need the table', d.name, format('containers.%I', d.name))
        END AS advice
FROM ledger.targets t LEFT JOIN LATERAL (
        SELECT error, was_written FROM ledger.refused WHERE target = t.id AND superseded_at IS NULL ORDER BY key LIMIT 1
    ) example ON true,
    LATERAL (SELECT name, dropped FROM ledger.definitions WHERE container = t.container ORDER BY step DESC LIMIT 1) d,
    LATERAL (SELECT count(*) FROM ledger.refused WHERE target = t.id AND superseded_at IS NULL) r,
    coalesce(
        t.misfit,
        left(example.error, 500),
        CASE WHEN t.relation IS NOT NULL THEN t.doubt END,
        CASE WHEN t.skipped > 0 AND t.problem IS NULL THEN 'it was created late' END) cause
WHERE NOT d.dropped AND (cause IS NOT NULL OR t.problem IS NOT NULL)
    -- A member who receives a container has no use for its default table.
    AND (t.received OR t.held IS NOT NULL OR NOT EXISTS (SELECT FROM ledger.targets WHERE container = t.container AND received));

-- The containers that exist, each with the table that receives it, or else its default table.
CREATE OR REPLACE VIEW ledger.containers AS
SELECT d.name, d.container, d.id, d.insert_only, CASE WHEN t.received OR t.held IS NOT NULL THEN t.relation END AS relation,
    t.columns, ARRAY(SELECT t.columns[i] FROM unnest(t.key) i) AS key,
    (SELECT string_agg(problem, '; ' ORDER BY received DESC) FROM ledger.problems WHERE container = d.container) AS problem
FROM (SELECT DISTINCT ON (name) * FROM ledger.definitions ORDER BY name, step DESC) d
LEFT JOIN LATERAL (
    SELECT * FROM ledger.targets WHERE container = d.container ORDER BY received DESC LIMIT 1
) t ON true
WHERE NOT d.dropped;
