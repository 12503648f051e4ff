INSERT INTO ledger.definitions
SELECT container, $2, $3, $4, name, true, id, insert_only, columns, types, key, not_null, indexed, encoded, kinds
FROM ledger.definitions
WHERE container = $1
ORDER BY step DESC
LIMIT 1
