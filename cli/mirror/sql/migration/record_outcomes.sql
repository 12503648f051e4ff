UPDATE ledger.transactions t SET (summary, outcome) = (n.summary, n.outcome)
FROM unnest($1::bigint[], $2::integer[], $3::text[], $4::text[]) n (height, position, summary, outcome)
WHERE (t.height, t.position) = (n.height, n.position)
