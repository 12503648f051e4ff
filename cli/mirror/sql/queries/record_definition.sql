INSERT INTO ledger.definitions
    (container, step, height, position, name, dropped, id, insert_only, columns, types, key, not_null, indexed, encoded, kinds)
VALUES ($1, $2, $3, $4, $5, false, $6, $7, $8, $9, $10, $11, $12, $13, $14)
