-- Fills the outbox, and records what becomes of its rows.

-- The trigger of published tables.
--
-- It runs with the feed's privileges, so the inserting user needs none on the outbox. The SET clauses keep that user's
-- session settings from changing how values are formatted.
CREATE OR REPLACE FUNCTION ledger.add_to_outbox() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'iso_8601'
SET extra_float_digits = 3 SET bytea_output = 'hex' SET enable_seqscan = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    -- Include the time, because PostgreSQL's transaction ids repeat when a dump is restored on another server.
    this_submission text := md5(concat(pg_current_xact_id(), ' ', now()));
    p ledger.published;
    d ledger.definitions;
    to_texts text;
    texts text[];
    old_texts text[];
    row_key text[];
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
    SELECT format('SELECT ARRAY[%s]', string_agg(format('CASE WHEN $1.%1$I IS NOT NULL THEN concat($1.%1$I) END', name), ', '))
    INTO to_texts FROM unnest(p.columns) name;
    EXECUTE to_texts INTO texts USING NEW;
    IF TG_OP = 'UPDATE' THEN
        EXECUTE to_texts INTO old_texts USING OLD;
        IF texts <> old_texts AND current_setting('ledger.warned', true) IS DISTINCT FROM 'on' THEN
            RAISE WARNING 'an UPDATE of % is not published: the ledger keeps the rows as they were inserted', TG_RELID::regclass;
            PERFORM set_config('ledger.warned', 'on', true);
        END IF;
        RETURN NULL;
    END IF;
    SELECT * INTO d FROM ledger.definitions WHERE name = p.container AND id = p.container_id ORDER BY step DESC LIMIT 1;
    IF NOT FOUND OR d.dropped THEN
        RAISE 'cannot publish to %: the container was dropped, or undone by a rollback', p.container
            USING HINT = 'Call ledger.publish again, or ledger.detach.';
    END IF;
    texts := ledger.stored_row(d, p.columns, texts);
    row_key := ARRAY(SELECT texts[i] FROM unnest(d.key) i);
    PERFORM ledger.check_key(d, this_submission, row_key, texts);
    SELECT rows_so_far, bytes_so_far INTO total_rows, total_bytes
    FROM ledger.outbox WHERE submission = this_submission ORDER BY rows_so_far DESC LIMIT 1;
    total_rows := coalesce(total_rows, 0) + 1;
    total_bytes := coalesce(total_bytes, 0) + octet_length(texts::text);
    IF total_rows > 10000 OR total_bytes > 6 * 1024 * 1024 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'one transaction can publish at most 10,000 rows and 6 MiB';
    END IF;
    INSERT INTO ledger.outbox (container, container_id, key, fields, submission, rows_so_far, bytes_so_far)
    VALUES (p.container, p.container_id, row_key, texts, this_submission, total_rows, total_bytes);
    NOTIFY ledger_feed;
    RETURN NULL;
END $$;

CREATE OR REPLACE FUNCTION ledger.publish(published regclass, container_name text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    d ledger.definitions := ledger.definition_of(container_name);
    table_name text := ledger.check_table(published, d);
    c record;
BEGIN
    IF NOT d.insert_only THEN
        RAISE 'the container % is not insert-only', d.name
            USING DETAIL = 'An INSERT here could overwrite a row of another member.';
    END IF;
    IF EXISTS (SELECT FROM ledger.targets WHERE relation = table_name) THEN
        RAISE '% receives rows, so it cannot be published', table_name;
    END IF;
    FOR c IN SELECT * FROM unnest(d.columns, ledger.column_types(table_name, d.columns), d.kinds, d.types) c (name, held, kind, wanted) LOOP
        IF NOT ledger.may_publish(c.held, c.kind) THEN
            RAISE 'the type % of %.% cannot be published as %; use %', c.held, table_name, c.name, c.kind, c.wanted;
        ELSIF c.kind = 'TIMESTAMP' AND c.held SIMILAR TO 'timestamp( |[(][4-6])%' THEN
            RAISE WARNING '%.% can hold fractions of a millisecond, as from now(), and inserting those will fail', table_name, c.name
                USING HINT = 'Use the type timestamptz(3).';
        ELSIF c.kind LIKE 'DECIMAL%' AND ledger.may_round(c.held, c.wanted) THEN
            RAISE WARNING 'the type % of %.% rounds values that % could hold', c.held, table_name, c.name, c.kind;
        END IF;
    END LOOP;
    EXECUTE format(
        'CREATE OR REPLACE TRIGGER ledger_publish AFTER INSERT OR UPDATE ON %s FOR EACH ROW EXECUTE FUNCTION ledger.add_to_outbox()',
        table_name);
    INSERT INTO ledger.published VALUES (table_name::regclass, d.name, d.id, d.columns)
    ON CONFLICT (relation) DO UPDATE SET (container, container_id, columns) = (d.name, d.id, d.columns);
END $$;

-- Records what blocks decided about batches; the message is NULL for a commit. Anyone can post a rejected batch again, so
-- a commit overrides a refusal.
CREATE OR REPLACE FUNCTION ledger.record_verdicts(batches text[], heights bigint[], messages text[]) RETURNS void LANGUAGE sql AS $$
    UPDATE ledger.outbox o SET (height, refusal, refusal_height) = (v.height, NULL, NULL)
    FROM unnest(batches, heights, messages) v (batch, height, message)
    WHERE o.batch = v.batch AND o.height IS NULL AND v.message IS NULL;

    UPDATE ledger.outbox o SET (refusal, refusal_height) = (v.message, v.height)
    FROM unnest(batches, heights, messages) v (batch, height, message)
    WHERE o.batch = v.batch AND o.height IS NULL AND o.refusal IS NULL AND v.message IS NOT NULL;
$$;

-- Records a submission's batch before it is posted. Also looks for an existing verdict: after a restore, a feed running
-- without the signing key may already have mirrored the block that decided the batch.
CREATE OR REPLACE FUNCTION ledger.record_batch(of_submission text, batch_id text, first_transaction text) RETURNS void
LANGUAGE sql AS $$
    UPDATE ledger.outbox
    SET batch = batch_id, height = (SELECT height FROM ledger.transactions WHERE id = first_transaction),
        (refusal, refusal_height) = (
            SELECT message, height FROM ledger.rejections
            WHERE batch = batch_id AND NOT EXISTS (SELECT FROM ledger.transactions WHERE id = first_transaction)
            ORDER BY height LIMIT 1)
    WHERE submission = of_submission AND height IS NULL AND batch IS DISTINCT FROM batch_id;
$$;
