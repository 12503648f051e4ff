-- Queues steps, and makes the statements that apply them. backlog.sql executes those.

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
