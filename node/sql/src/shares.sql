-- Additions to catalog.sql for the members' shares. They are made when a file without them is opened. The file keeps its
-- layout number, because an upgrade should not copy all rows again.

-- The id of the member to which the container counts, '' for keys without a member, or NULL if it is not known yet.
ALTER TABLE _containers ADD member TEXT;
CREATE INDEX _by_member ON _containers (member, number, created_ms, name);

-- Whether the table counts against the reserve, instead of the common pool.
ALTER TABLE _tables ADD reserved INTEGER NOT NULL DEFAULT 0;

-- The members whose next container fits neither into their share nor into the common pool, and the size of that share.
CREATE TABLE _used_shares (
    member  TEXT PRIMARY KEY,
    tables  INTEGER NOT NULL,
    columns INTEGER NOT NULL
) WITHOUT ROWID;
