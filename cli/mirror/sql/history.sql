-- The chain. Ids, keys and addresses are lower-case hex, as in REST.

CREATE SCHEMA ledger;
CREATE SCHEMA containers;

-- The newest mirrored block. Whoever changes the mirror locks this row first.
CREATE TABLE ledger.cursor (
    network text NOT NULL, -- changes with each rollback
    height bigint NOT NULL,
    block text NOT NULL,
    history boolean NOT NULL,
    at timestamptz NOT NULL DEFAULT now()
);
CREATE UNIQUE INDEX cursor_has_one_row ON ledger.cursor ((true));

-- The committee that signs the blocks above each height. The first one is in the network file.
CREATE TABLE ledger.epochs (
    height bigint PRIMARY KEY,
    epoch json NOT NULL
);

CREATE TABLE ledger.blocks (
    height bigint PRIMARY KEY,
    id text COLLATE "C" NOT NULL,
    time timestamptz NOT NULL,
    proposer text NOT NULL,
    state_root text COLLATE "C" NOT NULL
);

CREATE TABLE ledger.transactions (
    height bigint,
    position integer,
    id text COLLATE "C" NOT NULL,
    batch text COLLATE "C" NOT NULL,
    family text NOT NULL,
    signer text COLLATE "C" NOT NULL,
    payload bytea NOT NULL,
    content jsonb,
    summary text,
    outcome text, -- for the family dec: paid, held, refunded, done, or that this was only an approval
    PRIMARY KEY (height, position)
);
-- A hash index, because a B-tree would store all 128 characters of each id.
CREATE INDEX ON ledger.transactions USING hash (id);

CREATE TABLE ledger.rejections (
    height bigint NOT NULL,
    batch text COLLATE "C" NOT NULL,
    transaction text COLLATE "C" NOT NULL,
    reason integer NOT NULL,
    message text NOT NULL
);
CREATE INDEX ON ledger.rejections (height);
CREATE INDEX ON ledger.rejections (batch);

CREATE TABLE ledger.events (
    height bigint,
    position integer,
    number integer,
    type text NOT NULL,
    attributes jsonb NOT NULL,
    data bytea NOT NULL,
    PRIMARY KEY (height, position, number)
);

CREATE TABLE ledger.changes (
    height bigint NOT NULL,
    position integer NOT NULL,
    address text COLLATE "C" NOT NULL,
    value bytea -- NULL for a deletion
);
CREATE INDEX ON ledger.changes (address, height DESC, position DESC);

CREATE VIEW ledger.state AS
SELECT *
FROM (
    SELECT DISTINCT ON (address) address, value, height, position
    FROM ledger.changes
    ORDER BY address, height DESC, position DESC
) newest
WHERE value IS NOT NULL;
