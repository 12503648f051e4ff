-- The next transactions after ($1, $2) that changed a hold or a target, with those records' values before and after, and
-- with their changes of balances.
SELECT next.height, next.position, records.before, records.after, events.numbers, events.attributes
FROM (
    SELECT DISTINCT height, position FROM ledger.changes
    WHERE {is_hold_or_target} AND (height, position) > ($1, $2)
    ORDER BY height, position LIMIT 200
) next,
LATERAL (
    SELECT array_agg(c.value ORDER BY c.address) AS after, array_agg(earlier.value ORDER BY c.address) AS before
    FROM (
        SELECT address, value FROM ledger.changes
        WHERE {is_hold_or_target} AND (height, position) = (next.height, next.position)
    ) c
    LEFT JOIN LATERAL (
        SELECT value FROM ledger.changes
        WHERE address = c.address AND (height, position) < (next.height, next.position)
        ORDER BY height DESC, position DESC LIMIT 1
    ) earlier ON true
) records,
LATERAL (
    SELECT coalesce(array_agg(number ORDER BY number), '{}') AS numbers,
        coalesce(array_agg(attributes::text ORDER BY number), '{}') AS attributes
    FROM ledger.events
    WHERE (height, position) = (next.height, next.position) AND type = 'dec/balance'
) events
ORDER BY next.height, next.position
