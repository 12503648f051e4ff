-- The next transactions of the family dec after ($1, $2). Those that only recorded an approval have its two numbers.
SELECT height, position, payload,
    (attributes -> 0 ->> 'value')::integer AS approvals, (attributes -> 1 ->> 'value')::integer AS needed
FROM ledger.transactions t
LEFT JOIN LATERAL (
    SELECT attributes FROM ledger.events e WHERE (e.height, e.position) = (t.height, t.position) AND type = 'dec/approval' LIMIT 1
) approval ON true
WHERE (height, position) > ($1, $2) AND family = 'dec'
ORDER BY height, position
LIMIT 1000
