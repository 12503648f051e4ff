-- The journal records everything that happens to containers, and has no constraint that a container could violate.
-- Tables are filled from it through the backlog: for new blocks, for a member who opts in later, and after a rollback.

-- A step is a group of entries that one statement can apply: they share a container and a verb, and have distinct keys.
CREATE TABLE ledger.journal (
    step bigint,
    number integer, -- from 0 in each step
    height bigint NOT NULL,
    position integer NOT NULL,
    container bigint NOT NULL, -- the step that created it; a name can be reused after a drop
    verb text NOT NULL, -- put, delete, or define for create, alter and drop
    key text[] NOT NULL,
    fields text[] NOT NULL,
    PRIMARY KEY (step, number)
);

-- Steps that revert what a rollback removed from the journal. Their numbers are negative, so they are applied first.
CREATE TABLE ledger.undo (LIKE ledger.journal INCLUDING INDEXES);

-- A container after each create, alter and drop. Columns keep their position and type, so the newest definition also
-- fits all older rows.
CREATE TABLE ledger.definitions (
    container bigint,
    step bigint,
    height bigint NOT NULL,
    position integer NOT NULL,
    name text COLLATE "C" NOT NULL,
    dropped boolean NOT NULL,
    id text COLLATE "C" NOT NULL,
    insert_only boolean NOT NULL,
    columns text[] NOT NULL,
    types text[] NOT NULL,
    key integer[] NOT NULL, -- this and the next two are subscripts of columns
    not_null integer[] NOT NULL,
    indexed integer[] NOT NULL,
    encoded bytea NOT NULL,
    kinds text[] NOT NULL, -- the types as the ledger names them
    PRIMARY KEY (container, step)
);
CREATE INDEX ON ledger.definitions (name, step);

-- The tables that the feed fills, in their current shape.
CREATE TABLE ledger.targets (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    container bigint NOT NULL,
    received boolean NOT NULL DEFAULT false, -- the member's table, which the feed never alters
    relation text UNIQUE, -- a name instead of an OID, so that the member can replace the table
    columns text[], -- NULL until the table has been created
    types text[],
    key integer[],
    indexed integer[] NOT NULL DEFAULT '{}',
    problem text, -- why the table does not follow the container's definition
    held text[], -- the types that the table's columns had when they were last looked at; NULL if it is missing
    misfit text, -- why the table can take no rows at all
    doubt text, -- what may have cost the table values since the last refill
    has_trusted_triggers boolean NOT NULL DEFAULT false, -- whether they may discard and change rows
    skipped bigint NOT NULL DEFAULT 0, -- the entries that a missing default table did not get
    UNIQUE (container, received)
);

CREATE TABLE ledger.backlog (
    step bigint,
    target bigint,
    numbers integer[], -- which entries to apply; NULL for all
    PRIMARY KEY (step, target)
);

CREATE TABLE ledger.refused (
    LIKE ledger.journal,
    target bigint NOT NULL,
    relation text NOT NULL,
    error text NOT NULL,
    superseded_at bigint, -- the height of the next entry with this key; until then, the table is wrong about the row
    was_written boolean NOT NULL DEFAULT false -- no statement failed, but the table does not show the entry
);
CREATE INDEX ON ledger.refused (target, key) WHERE superseded_at IS NULL;
