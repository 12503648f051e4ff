SELECT network, height, block, history,
    (SELECT epoch::text FROM ledger.epochs ORDER BY height DESC LIMIT 1) AS epoch,
    EXISTS (SELECT FROM ledger.backlog) AS has_backlog
FROM ledger.cursor
