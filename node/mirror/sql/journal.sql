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
    problem text,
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
    error text NOT NULL
);

-- The containers that exist, each with the table that receives it, or else its default table.
CREATE VIEW ledger.containers AS
SELECT d.name, d.container, d.id, d.insert_only, t.relation, t.columns,
    ARRAY(SELECT t.columns[i] FROM unnest(t.key) i) AS key, t.problem
FROM (SELECT DISTINCT ON (name) * FROM ledger.definitions ORDER BY name, step DESC) d
LEFT JOIN LATERAL (
    SELECT * FROM ledger.targets WHERE container = d.container ORDER BY received DESC LIMIT 1
) t ON true
WHERE NOT d.dropped;

CREATE FUNCTION ledger.definition_of(container_name text) RETURNS ledger.definitions LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions;
BEGIN
    SELECT * INTO d FROM ledger.definitions WHERE name = lower(container_name COLLATE "C") ORDER BY step DESC LIMIT 1;
    IF NOT FOUND OR d.dropped THEN
        RAISE 'there is no container % at height %', container_name, (SELECT height FROM ledger.cursor)
            USING HINT = 'Create it with dgt container create, and check that dgt feed is running.';
    END IF;
    RETURN d;
END $$;

-- Queues the steps that the feed has just added to the journal.
CREATE FUNCTION ledger.queue_steps(first_step bigint) RETURNS void LANGUAGE sql SET jit = off SET enable_seqscan = off AS $$
    INSERT INTO ledger.targets (container)
    SELECT container FROM ledger.definitions WHERE container >= first_step AND step = container;

    INSERT INTO ledger.backlog
    SELECT j.step, t.id
    FROM ledger.journal j JOIN ledger.targets t USING (container)
    WHERE j.step >= first_step AND j.number = 0;
$$;
