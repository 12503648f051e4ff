-- The containers in the order of their first rows. The definition is NULL if a rollback has undone the container.
SELECT container, container_id,
    (SELECT encoded FROM ledger.definitions d WHERE (d.name, d.id) = (o.container, o.container_id) ORDER BY step DESC LIMIT 1)
FROM ledger.outbox o
WHERE submission = $1
GROUP BY container, container_id
ORDER BY min(rows_so_far)
