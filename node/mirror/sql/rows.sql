-- Applies the backlog to the tables.

-- The statements that apply the journal entries in $1. They do not rely on a unique key, which a partitioned table may
-- lack. They are idempotent, because a foreign partition commits separately and so may receive them twice.
CREATE FUNCTION ledger.write_sql(t ledger.targets, verb text) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
    entries text;
    same_key text;
    list record;
BEGIN
    -- OFFSET 0 keeps the subscripts out of the join, where postgres_fdw would turn them into invalid SQL.
    SELECT format('(SELECT %s FROM unnest($1) OFFSET 0) e', string_agg(format('%s::%s AS c%s',
        coalesce('key[' || array_position(t.key, i) || ']', 'fields[' || i || ']'), t.types[i], i), ', '))
    INTO entries FROM generate_subscripts(t.columns, 1) i;
    SELECT string_agg(format('t.%I = e.c%s', t.columns[i], i), ' AND ') INTO same_key FROM unnest(t.key) i;
    IF verb = 'delete' THEN
        RETURN ARRAY[format('DELETE FROM %s t USING %s WHERE %s', t.relation, entries, same_key)];
    END IF;
    SELECT string_agg(name, ', ') AS names,
        string_agg(field, ', ') AS fields,
        string_agg(format('%s = %s', name, field), ', ') FILTER (WHERE i <> ALL (t.key)) AS assignments,
        string_agg(format('t.%s IS DISTINCT FROM %s', name, field), ' OR ') AS differs
    INTO list
    FROM generate_subscripts(t.columns, 1) i, quote_ident(t.columns[i]) name, format('e.c%s', i) field;
    RETURN ARRAY(
        SELECT format('UPDATE %s t SET %s FROM %s WHERE %s AND (%s)',
            t.relation, list.assignments, entries, same_key, list.differs)
        WHERE list.assignments IS NOT NULL
    ) || format('INSERT INTO %1$s (%2$s) SELECT %3$s FROM %5$s WHERE NOT EXISTS (SELECT FROM %1$s t WHERE %4$s)',
        t.relation, list.names, list.fields, same_key, entries);
END $$;

-- Writes the entries, and bisects to find those that the table refuses.
CREATE FUNCTION ledger.write_rows(t ledger.targets, statements text[], entries ledger.journal[]) RETURNS void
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

CREATE FUNCTION ledger.apply_step(task ledger.backlog) RETURNS void LANGUAGE plpgsql AS $$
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
    -- If the member has dropped a default table, stop filling it. If a receiving table is missing, its rows are
    -- refused.
    IF NOT t.received AND t.relation IS NOT NULL AND to_regclass(t.relation) IS NULL THEN
        UPDATE ledger.targets SET relation = NULL, problem = format('the table %s no longer exists', relation)
        WHERE id = t.id RETURNING * INTO t;
    END IF;
    IF entries[1].verb = 'define' THEN
        PERFORM ledger.align(t);
    ELSIF t.relation IS NOT NULL THEN
        PERFORM ledger.write_rows(t, ledger.write_sql(t, entries[1].verb), entries);
    END IF;
END $$;

-- Applies steps in the ledger's order. Returns false if some are left for the next transaction.
--
-- Statistics lag behind tables that grow quickly, so the planner is told to use the indexes.
CREATE FUNCTION ledger.apply_backlog() RETURNS boolean LANGUAGE plpgsql SET jit = off SET enable_seqscan = off AS $$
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
