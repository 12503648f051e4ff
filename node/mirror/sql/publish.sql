-- Collects the rows that the member sends to the ledger.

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
    sent_at timestamptz, -- needed by feeds of 0.1.0, which know the same version of the schema
    container_id text COLLATE "C" NOT NULL,
    submission text COLLATE "C" NOT NULL, -- identifies the database transaction
    rows_so_far integer NOT NULL,
    bytes_so_far integer NOT NULL,
    UNIQUE (submission, rows_so_far)
);
CREATE INDEX ON ledger.outbox (number) WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1;
CREATE INDEX ON ledger.outbox (batch) WHERE height IS NULL;

-- The tables that may publish. Privileges on the trigger's function are not enough, since a restore can omit them.
CREATE TABLE ledger.published (
    relation regclass PRIMARY KEY,
    container text COLLATE "C" NOT NULL,
    container_id text COLLATE "C" NOT NULL,
    columns text[] NOT NULL
);

-- The trigger of published tables.
--
-- It runs with the feed's privileges, so the inserting user needs none on the outbox. The SET clauses keep that user's
-- session settings from changing how values are formatted.
CREATE FUNCTION ledger.add_to_outbox() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'iso_8601'
SET extra_float_digits = 3 SET bytea_output = 'hex' SET enable_seqscan = off AS $$
DECLARE
    -- Include the time, because PostgreSQL's transaction ids repeat when a dump is restored on another server.
    this_submission text := md5(concat(pg_current_xact_id(), ' ', now()));
    p ledger.published;
    texts text[];
    total_rows integer;
    total_bytes integer;
BEGIN
    -- A member's trigger may copy received rows into a published table. Publishing them would cause an endless loop.
    IF current_setting('ledger.filling', true) = 'on' AND pg_has_role(session_user, ledger.feed_role(), 'MEMBER') THEN
        RETURN NULL;
    END IF;
    SELECT * INTO p FROM ledger.published WHERE relation = ANY (ARRAY(SELECT pg_partition_ancestors(TG_RELID)) || TG_RELID::regclass);
    IF NOT FOUND THEN
        RAISE '% is not published', TG_RELID::regclass USING HINT = 'Call ledger.publish.';
    END IF;
    -- Convert to text with concat, because a cast could call a function that the table's owner wrote.
    EXECUTE (
        SELECT format('SELECT ARRAY[%s]', string_agg(format('CASE WHEN $1.%1$I IS NOT NULL THEN concat($1.%1$I) END', name), ', '))
        FROM unnest(p.columns) name
    ) INTO texts USING NEW;
    SELECT rows_so_far, bytes_so_far INTO total_rows, total_bytes
    FROM ledger.outbox WHERE submission = this_submission ORDER BY rows_so_far DESC LIMIT 1;
    total_rows := coalesce(total_rows, 0) + 1;
    total_bytes := coalesce(total_bytes, 0) + octet_length(texts::text);
    IF total_rows > 10000 OR total_bytes > 6 * 1024 * 1024 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'one transaction can publish at most 10,000 rows and 6 MiB';
    END IF;
    INSERT INTO ledger.outbox (container, container_id, fields, submission, rows_so_far, bytes_so_far)
    VALUES (p.container, p.container_id, texts, this_submission, total_rows, total_bytes);
    NOTIFY ledger_feed;
    RETURN NULL;
END $$;

CREATE FUNCTION ledger.publish(published regclass, container_name text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions := ledger.definition_of(container_name);
    table_name text := ledger.check_table(published, d);
BEGIN
    IF NOT d.insert_only THEN
        RAISE 'the container % is not insert-only', d.name
            USING DETAIL = 'An INSERT here could overwrite a row of another member.';
    END IF;
    IF EXISTS (SELECT FROM ledger.targets WHERE relation = table_name) THEN
        RAISE '% receives rows, so it cannot be published', table_name;
    END IF;
    EXECUTE format(
        'CREATE OR REPLACE TRIGGER ledger_publish AFTER INSERT ON %s FOR EACH ROW EXECUTE FUNCTION ledger.add_to_outbox()',
        table_name);
    INSERT INTO ledger.published VALUES (table_name::regclass, d.name, d.id, d.columns)
    ON CONFLICT (relation) DO UPDATE SET (container, container_id, columns) = (d.name, d.id, d.columns);
END $$;

-- Records what blocks decided about batches; the message is NULL for a commit. Anyone can post a rejected batch again, so
-- a commit overrides a refusal.
CREATE FUNCTION ledger.record_verdicts(batches text[], heights bigint[], messages text[]) RETURNS void LANGUAGE sql AS $$
    UPDATE ledger.outbox o SET (height, refusal, refusal_height) = (v.height, NULL, NULL)
    FROM unnest(batches, heights, messages) v (batch, height, message)
    WHERE o.batch = v.batch AND o.height IS NULL AND v.message IS NULL;

    UPDATE ledger.outbox o SET (refusal, refusal_height) = (v.message, v.height)
    FROM unnest(batches, heights, messages) v (batch, height, message)
    WHERE o.batch = v.batch AND o.height IS NULL AND o.refusal IS NULL AND v.message IS NOT NULL;
$$;

-- Records a submission's batch before it is posted. Also looks for an existing verdict: after a restore, a feed running
-- without the signing key may already have mirrored the block that decided the batch.
CREATE FUNCTION ledger.record_batch(of_submission text, batch_id text, first_transaction text) RETURNS void
LANGUAGE sql AS $$
    UPDATE ledger.outbox
    SET batch = batch_id, height = (SELECT height FROM ledger.transactions WHERE id = first_transaction),
        (refusal, refusal_height) = (
            SELECT message, height FROM ledger.rejections
            WHERE batch = batch_id AND NOT EXISTS (SELECT FROM ledger.transactions WHERE id = first_transaction)
            ORDER BY height LIMIT 1)
    WHERE submission = of_submission AND height IS NULL AND batch IS DISTINCT FROM batch_id;
$$;
