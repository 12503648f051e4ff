-- The file's own tables. The rows of a container are in a table named after its number, such as _7, with the columns
-- c0, c1 and so on. No container's name begins with an underscore.

-- One row: the last block that was applied.
CREATE TABLE _position (
    height    INTEGER NOT NULL,
    head      BLOB NOT NULL,
    time_ms   INTEGER NOT NULL,
    scan_from BLOB -- the next address to search for definitions; NULL once all are known
);

CREATE TABLE _containers (
    name       TEXT PRIMARY KEY COLLATE NOCASE,
    created_ms INTEGER NOT NULL,
    number     INTEGER, -- NULL while the container waits for a table
    definition BLOB NOT NULL
);
CREATE INDEX _by_number ON _containers (number, created_ms, name);

CREATE TABLE _tables (
    number     INTEGER PRIMARY KEY AUTOINCREMENT,
    width      INTEGER NOT NULL,
    key        TEXT NOT NULL, -- such as 'c2, c0'
    copy_from  BLOB,          -- the next address to copy from the state; NULL once the table has its rows and indexes
    percent    INTEGER NOT NULL DEFAULT 0,
    altered    INTEGER NOT NULL DEFAULT 0, -- its indexes may differ from the definition; 2 if a bulk load is the reason
    discarded  INTEGER NOT NULL DEFAULT 0,
    expire_at  INTEGER        -- the block time at which to look for expired rows
);
CREATE INDEX _incomplete ON _tables (number) WHERE copy_from NOT NULL;
CREATE INDEX _altered ON _tables (number) WHERE altered;
CREATE INDEX _discarded ON _tables (number) WHERE discarded;
CREATE INDEX _expiring ON _tables (expire_at);
