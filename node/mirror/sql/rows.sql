-- Applies the backlog to the tables.

-- Queues the steps that the feed has just added to the journal.
CREATE OR REPLACE FUNCTION ledger.queue_steps(first_step bigint) RETURNS void LANGUAGE sql SET jit = off SET enable_seqscan = off AS $$
    INSERT INTO ledger.targets (container)
    SELECT container FROM ledger.definitions WHERE container >= first_step AND step = container;

    INSERT INTO ledger.backlog
    SELECT j.step, t.id
    FROM ledger.journal j JOIN ledger.targets t USING (container)
    WHERE j.step >= first_step AND j.number = 0;
$$;

CREATE OR REPLACE FUNCTION ledger.fail(message text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    RAISE data_exception USING MESSAGE = message;
END $$;

-- The statements that fail if a column would round or cut a value of the entries in $1.
CREATE OR REPLACE FUNCTION ledger.check_values_sql(t ledger.targets) RETURNS text[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN ARRAY(
        SELECT format('SELECT ledger.fail(format(%L, %L, %L, fields[%s])) FROM unnest($1) WHERE fields[%4$s]::%s::%s <> fields[%4$s]::%6$s',
            'the type %s of %I would change the value %L', t.held[i], t.columns[i], i, t.held[i],
            CASE t.types[i] WHEN 'text' THEN 'text' ELSE 'numeric' END)
        FROM generate_subscripts(t.columns, 1) i
        WHERE t.held[i] <> t.types[i] AND (ledger.may_round(t.held[i], t.types[i]) OR t.held[i] SIMILAR TO 'character%|name|"char"'));
END $$;

-- The statements that apply the journal entries in $1. They do not rely on a unique key, which a partitioned table may
-- lack. They are idempotent, because a foreign partition commits separately and so may receive them twice.
CREATE OR REPLACE FUNCTION ledger.write_sql(t ledger.targets, verb text) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
    entries text;
    same_key text;
    list record;
    statements text[];
    is_wrong text;
BEGIN
    -- OFFSET 0 keeps the subscripts out of the join, where postgres_fdw would turn them into invalid SQL.
    SELECT format('(SELECT number, %s FROM unnest($1) OFFSET 0) e', string_agg(format('%s::%s AS c%s',
        coalesce('key[' || array_position(t.key, i) || ']', 'fields[' || i || ']'),
        ledger.input_type(t.held[i], t.types[i]), i), ', '))
    INTO entries FROM generate_subscripts(t.columns, 1) i;
    SELECT string_agg(format('t.%I = e.c%s', t.columns[i], i), ' AND ') INTO same_key FROM unnest(t.key) i;
    IF verb = 'delete' THEN
        statements := ARRAY[format('DELETE FROM %s t USING %s WHERE %s', t.relation, entries, same_key)];
        is_wrong := format('EXISTS (SELECT FROM %s t WHERE %s)', t.relation, same_key);
    ELSE
        SELECT string_agg(name, ', ') AS names,
            string_agg(field, ', ') AS fields,
            string_agg(format('%s = %s', name, field), ', ') FILTER (WHERE i <> ALL (t.key)) AS assignments,
            string_agg(format('t.%s IS DISTINCT FROM %s', name, field), ' OR ') AS differs
        INTO list
        FROM generate_subscripts(t.columns, 1) i, quote_ident(t.columns[i]) name, format('e.c%s', i) field;
        statements := ledger.check_values_sql(t) || ARRAY(
            SELECT format('UPDATE %s t SET %s FROM %s WHERE %s AND (%s)',
                t.relation, list.assignments, entries, same_key, list.differs)
            WHERE list.assignments IS NOT NULL
        ) || format('INSERT INTO %1$s (%2$s) SELECT %3$s FROM %5$s WHERE NOT EXISTS (SELECT FROM %1$s t WHERE %4$s)',
            t.relation, list.names, list.fields, same_key, entries);
        is_wrong := format('NOT EXISTS (SELECT FROM %s t WHERE %s AND NOT (%s))', t.relation, same_key, list.differs);
    END IF;
    IF t.has_trusted_triggers OR ledger.is_plain(t.relation) THEN
        RETURN statements;
    END IF;
    -- Read the rows back. What a trigger has done stays, because the member may want it.
    RETURN statements || format(
        'INSERT INTO ledger.refused SELECT *, %s, %L, %L, NULL, true FROM unnest($1) WHERE number = ANY (ARRAY(SELECT number FROM %s WHERE %s))',
        t.id, t.relation, 'a trigger, rule or policy has discarded or changed what the feed wrote', entries, is_wrong);
END $$;

-- Writes the entries, and bisects to find those that the table refuses.
CREATE OR REPLACE FUNCTION ledger.write_rows(t ledger.targets, statements text[], entries ledger.journal[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    failure text := ledger.attempt(statements, entries);
    half integer := cardinality(entries) / 2;
BEGIN
    IF failure IS NULL THEN
        RETURN;
    ELSIF half = 0 THEN
        INSERT INTO ledger.refused SELECT e.*, t.id, t.relation, failure FROM unnest(entries) e;
    ELSE
        PERFORM ledger.write_rows(t, statements, entries[:half]);
        PERFORM ledger.write_rows(t, statements, entries[half + 1:]);
    END IF;
END $$;

-- Marks earlier refusals of the entries' keys as no longer current.
CREATE OR REPLACE FUNCTION ledger.supersede(t ledger.targets, entries ledger.journal[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    e ledger.journal;
BEGIN
    IF EXISTS (SELECT FROM ledger.refused WHERE target = t.id AND superseded_at IS NULL) THEN
        -- One by one, because a join might read all refusals for each step.
        FOREACH e IN ARRAY entries LOOP
            UPDATE ledger.refused SET superseded_at = e.height
            WHERE target = t.id AND key = e.key AND superseded_at IS NULL AND step < e.step;
        END LOOP;
    END IF;
END $$;

CREATE OR REPLACE FUNCTION ledger.apply_step(task ledger.backlog) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    t ledger.targets;
    entries ledger.journal[] := ARRAY(
        SELECT ROW(e.*)::ledger.journal
        FROM (TABLE ledger.journal UNION ALL TABLE ledger.undo) e
        WHERE step = task.step AND (task.numbers IS NULL OR number = ANY (task.numbers))
        ORDER BY number);
BEGIN
    SELECT * INTO t FROM ledger.targets WHERE id = task.target;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    -- Take the lock first, so that nobody alters the table between the survey and the statements.
    IF t.relation IS NOT NULL THEN
        PERFORM ledger.attempt(ARRAY[format('LOCK TABLE ONLY %s IN ROW EXCLUSIVE MODE', t.relation)]);
    END IF;
    IF t.held IS DISTINCT FROM ledger.column_types(t.relation, t.columns) THEN
        t := ledger.survey(t);
    END IF;
    IF entries[1].verb = 'define' THEN
        -- Give up a missing default table, since it can no longer be kept in shape.
        IF NOT t.received AND t.relation IS NOT NULL AND t.held IS NULL THEN
            SELECT NULL, t.misfit INTO t.relation, t.problem;
        END IF;
        PERFORM ledger.align(t);
    ELSIF NOT t.received AND t.held IS NULL THEN
        -- Only count these rows: the member may have dropped the table to save space.
        UPDATE ledger.targets SET skipped = skipped + cardinality(entries) WHERE id = t.id;
    ELSE
        PERFORM ledger.supersede(t, entries);
        IF t.misfit IS NULL THEN
            PERFORM ledger.write_rows(t, ledger.write_sql(t, entries[1].verb), entries);
        ELSE
            INSERT INTO ledger.refused SELECT e.*, t.id, t.relation, t.misfit FROM unnest(entries) e;
        END IF;
    END IF;
END $$;

-- Applies steps in the ledger's order. Returns false if some are left for the next transaction.
--
-- Statistics lag behind tables that grow quickly, so the planner is told to use the indexes.
CREATE OR REPLACE FUNCTION ledger.apply_backlog() RETURNS boolean LANGUAGE plpgsql SET jit = off SET enable_seqscan = off AS $$
DECLARE
    -- A table takes up to 16 locks until the commit, and the feed leaves half of the server's locks to others. Both
    -- limits count tables: the soft one ends the transaction between two blocks, the hard one even within a block.
    all_locks bigint := current_setting('max_locks_per_transaction')::bigint * current_setting('max_connections')::bigint;
    hard_limit bigint := greatest(all_locks / 2 / 16, 20);
    soft_limit bigint := hard_limit / 2;
    this_height bigint;
    last_height bigint;
    locked bigint[] := '{}';
    task ledger.backlog;
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    PERFORM set_config('ledger.filling', 'on', true);
    -- Check constraints at once: a deferred one would fail at the commit, too late to skip the row.
    SET CONSTRAINTS ALL IMMEDIATE;
    FOR task IN SELECT * FROM ledger.backlog ORDER BY step, target LOOP
        locked := array_remove(locked, task.target) || task.target;
        this_height := (SELECT height FROM ledger.journal WHERE step = task.step AND number = 0);
        IF cardinality(locked) > (CASE WHEN this_height = last_height THEN hard_limit ELSE soft_limit END) THEN
            RETURN false;
        END IF;
        last_height := this_height;
        PERFORM ledger.apply_step(task);
        DELETE FROM ledger.backlog WHERE (step, target) = (task.step, task.target);
    END LOOP;
    DELETE FROM ledger.undo;
    RETURN true;
END $$;
