-- Applies the backlog to the tables, step by step in the ledger's order.
--
-- Composing and planning the statements of a small step takes ten times as long as executing them. So steps of the same
-- shape, which have the same table, verb and number of entries, share prepared statements. Steps are never merged or
-- reordered: constraints, triggers and logical replication see the same statements, however the blocks were grouped.

CREATE OR REPLACE FUNCTION ledger.write_rows(t ledger.targets, statements text[], entries ledger.journal[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    failure text := ledger.attempt(statements, entries);
BEGIN
    IF failure IS NOT NULL THEN
        PERFORM ledger.bisect(t, statements, entries, failure);
    END IF;
END $$;

-- After the statements have failed for these entries, finds those that the table refuses, and writes the others.
CREATE OR REPLACE FUNCTION ledger.bisect(t ledger.targets, statements text[], entries ledger.journal[], failure text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    half integer := cardinality(entries) / 2;
BEGIN
    IF half = 0 THEN
        INSERT INTO ledger.refused SELECT e.*, t.id, t.relation, failure FROM unnest(entries) e;
    ELSE
        PERFORM ledger.write_rows(t, statements, entries[:half]);
        PERFORM ledger.write_rows(t, statements, entries[half + 1:]);
    END IF;
END $$;

-- Returns a target as its table is now, and keeps others from altering that until the commit. NULL if it is gone.
CREATE OR REPLACE FUNCTION ledger.lock_target(target_id bigint) RETURNS ledger.targets LANGUAGE plpgsql AS $$
DECLARE
    t ledger.targets;
BEGIN
    SELECT * INTO t FROM ledger.targets WHERE id = target_id;
    IF t.relation IS NOT NULL THEN
        PERFORM ledger.attempt(ARRAY[format('LOCK TABLE ONLY %s IN ROW EXCLUSIVE MODE', t.relation)]);
    END IF;
    IF t.held IS DISTINCT FROM ledger.column_types(t.relation, t.columns) THEN
        t := ledger.survey(t);
    END IF;
    RETURN t;
END $$;

CREATE OR REPLACE FUNCTION ledger.apply_step(task ledger.backlog) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    t ledger.targets := ledger.lock_target(task.target);
    entries ledger.journal[] := ARRAY(
        SELECT ROW(e.*)::ledger.journal
        FROM (TABLE ledger.journal UNION ALL TABLE ledger.undo) e
        WHERE step = task.step AND (task.numbers IS NULL OR number = ANY (task.numbers))
        ORDER BY number);
BEGIN
    IF t.id IS NULL THEN
        RETURN;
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

-- What apply_step does for a step of this shape, as static PL/pgSQL, which keeps its plans. It is a part of the block in
-- apply_stretch. Its variables begin with an underscore, which no container's column does.
CREATE OR REPLACE FUNCTION ledger.step_code(t ledger.targets, verb text, size integer) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    -- The planner cannot see how long a parameter is, and would rather plan each step anew. So name each element.
    source text := (SELECT format('unnest(ARRAY[%s])', string_agg(format('_entries[%s]', i), ', ')) FROM generate_series(1, size) i);
    statements text := (
        SELECT string_agg(regexp_replace(replace(statement, 'unnest($1)', source), '^SELECT', 'PERFORM'), '; ' ORDER BY i)
        FROM unnest(ledger.write_sql(t, verb)) WITH ORDINALITY s (statement, i));
BEGIN
    RETURN format($code$
        PERFORM ledger.supersede(%1$L, _entries);
        BEGIN
            %3$s;
        EXCEPTION WHEN OTHERS OR assert_failure THEN
            IF ledger.is_transient(SQLSTATE) THEN
                RAISE;
            END IF;
            PERFORM ledger.bisect(%1$L, ledger.write_sql(%1$L, %2$L), _entries, SQLERRM);
        END;$code$, t, verb, statements);
END $$;

-- Applies consecutive tasks, and removes them from the backlog. Only the last may change a table's definition. The other
-- arrays have the verb and the number of entries of each task.
CREATE OR REPLACE FUNCTION ledger.apply_stretch(tasks ledger.backlog[], verbs text[], sizes integer[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    -- PostgreSQL plans a prepared statement five times before it keeps a plan.
    least_steps CONSTANT integer := 8;
    -- In a larger step, planning hardly counts.
    most_entries CONSTANT integer := 32;
    -- The plans for a wide table take megabytes.
    most_shapes CONSTANT integer := 32;
    shape record;
    t ledger.targets;
    branches text;
    task ledger.backlog;
BEGIN
    FOR shape IN
        SELECT (tasks[i]).target, verbs[i] AS verb, sizes[i] AS size FROM generate_subscripts(tasks, 1) i
        WHERE sizes[i] <= most_entries
        GROUP BY 1, 2, 3 HAVING count(*) >= least_steps ORDER BY count(*) DESC, min(i) LIMIT most_shapes
    LOOP
        t := ledger.lock_target(shape.target);
        CONTINUE WHEN t.held IS NULL OR t.misfit IS NOT NULL;
        branches := concat(branches, format(' WHEN _task.target = %s AND _verb = %L AND _size = %s THEN %s',
            t.id, shape.verb, shape.size, ledger.step_code(t, shape.verb, shape.size)));
    END LOOP;
    IF branches IS NULL THEN
        FOREACH task IN ARRAY tasks LOOP
            PERFORM ledger.apply_step(task);
        END LOOP;
    ELSE
        EXECUTE format('DO %L', format($code$
            DECLARE
                _task ledger.backlog;
                _entries ledger.journal[];
                _verb text;
                _size integer;
            BEGIN
                FOREACH _task IN ARRAY %L::ledger.backlog[] LOOP
                    _entries := ARRAY(
                        SELECT j FROM ledger.journal j
                        WHERE step = _task.step AND (_task.numbers IS NULL OR number = ANY (_task.numbers))
                        ORDER BY number);
                    _verb := _entries[1].verb;
                    _size := cardinality(_entries);
                    CASE %s ELSE PERFORM ledger.apply_step(_task); END CASE;
                END LOOP;
            END$code$, tasks, branches));
    END IF;
    FOREACH task IN ARRAY tasks LOOP
        DELETE FROM ledger.backlog WHERE (step, target) = (task.step, task.target);
    END LOOP;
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
    -- A plan suits its table only until that has grown much.
    stretch_entries CONSTANT integer := 2000;
    last_height bigint;
    locked bigint[] := '{}';
    due record;
    tasks ledger.backlog[] := '{}';
    verbs text[];
    sizes integer[];
    entries integer := 0;
BEGIN
    PERFORM FROM ledger.cursor FOR UPDATE;
    PERFORM set_config('ledger.filling', 'on', true);
    -- Check constraints at once: a deferred one would fail at the commit, too late to skip the row.
    SET CONSTRAINTS ALL IMMEDIATE;
    FOR due IN
        SELECT b AS task, target, j.height, j.verb, coalesce(cardinality(numbers), j.number + 1) AS size
        FROM ledger.backlog b LEFT JOIN LATERAL (
            SELECT height, verb, number FROM ledger.journal WHERE step = b.step ORDER BY number DESC LIMIT 1
        ) j ON true
        ORDER BY b.step, target
    LOOP
        locked := array_remove(locked, due.target) || due.target;
        IF cardinality(locked) > (CASE WHEN due.height = last_height THEN hard_limit ELSE soft_limit END) THEN
            PERFORM ledger.apply_stretch(tasks, verbs, sizes);
            RETURN false;
        END IF;
        last_height := due.height;
        tasks := array_append(tasks, due.task);
        verbs := array_append(verbs, due.verb);
        sizes := array_append(sizes, due.size);
        entries := entries + due.size;
        -- A step of a rollback is not in the journal, and may be a definition.
        IF due.verb IS NULL OR due.verb = 'define' OR entries >= stretch_entries THEN
            PERFORM ledger.apply_stretch(tasks, verbs, sizes);
            SELECT '{}', '{}', '{}', 0 INTO tasks, verbs, sizes, entries;
        END IF;
    END LOOP;
    PERFORM ledger.apply_stretch(tasks, verbs, sizes);
    DELETE FROM ledger.undo;
    RETURN true;
END $$;
