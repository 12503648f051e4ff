-- The rows that the member sends to the ledger.

-- A row is pending while it has neither a height nor a refusal.
CREATE TABLE ledger.outbox (
    number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    at timestamptz NOT NULL DEFAULT now(),
    author text NOT NULL DEFAULT session_user,
    container text COLLATE "C" NOT NULL,
    fields text[] NOT NULL,
    batch text COLLATE "C",
    height bigint,
    refusal text,
    refusal_height bigint, -- the block that rejected the batch, if one did
    sent_at timestamptz, -- written only by feeds of 0.1.0
    container_id text COLLATE "C" NOT NULL,
    submission text COLLATE "C" NOT NULL, -- identifies the database transaction
    rows_so_far integer NOT NULL,
    bytes_so_far integer NOT NULL,
    key text[],
    is_reported boolean NOT NULL DEFAULT false, -- whether a feed has warned of the refusal
    UNIQUE (submission, rows_so_far)
);
CREATE INDEX ON ledger.outbox (number) WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1;
CREATE INDEX ON ledger.outbox (batch) WHERE height IS NULL;
CREATE INDEX ON ledger.outbox (key) WHERE height IS NULL AND refusal IS NULL;
CREATE INDEX ON ledger.outbox (container) WHERE refusal IS NOT NULL AND NOT is_reported;

-- The tables that may publish. Privileges on the trigger's function are not enough, since a restore can omit them.
CREATE TABLE ledger.published (
    relation regclass PRIMARY KEY,
    container text COLLATE "C" NOT NULL,
    container_id text COLLATE "C" NOT NULL,
    columns text[] NOT NULL
);
