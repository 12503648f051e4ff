INSERT INTO ledger.payment_references
SELECT * FROM unnest($1::bigint[], $2::integer[], $3::integer[], $4::text[], $5::text[])
ON CONFLICT DO NOTHING
