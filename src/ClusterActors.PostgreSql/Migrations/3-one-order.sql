-- Migration 3: the function that writes the fleet store, in one order.
DO $migration$ BEGIN

-- Outside a transaction, the lock of the script has ended by now (S2).
PERFORM pg_advisory_xact_lock(4858329993435049331);

-- The function of a later migration stays (S3).
IF substring(obj_description(to_regproc(format('%I.clusteractors_store_write', current_schema())), 'pg_proc') FROM '^revision (\d+)')::integer > 3 THEN
    RETURN;
END IF;

-- Applies a batch of writes in order, and returns a row for each. It also removes expired entries and old changes.
-- A kind is put, remove or add. An expected version is 0 for "no entry", and null for "any". Lifetimes are in milliseconds.
-- Its search path is the schema's present name. After a rename, the instances correct it, or name the statement if they may not.
CREATE OR REPLACE FUNCTION clusteractors_store_write(
    kinds text[], keys bytea[], contents bytea[], expected_versions bigint[], lifetimes bigint[], amounts bigint[])
RETURNS TABLE (outcome text, entry_version bigint, counter bigint)
LANGUAGE plpgsql SET search_path FROM CURRENT
-- Every statement walks an index, whatever the statistics say.
SET enable_seqscan = off SET enable_bitmapscan = off SET plan_cache_mode = force_generic_plan SET jit = off
-- P8
SET lock_timeout = '5s'
AS $$
DECLARE
    -- Versions are Unix times in microseconds (P3), and so are the other times of the type bigint.
    one_second CONSTANT bigint := 1000000;

    -- P4: how long changes are still logged after watched_until, and how long they are kept.
    logging_grace CONSTANT interval := '105 s';
    retention CONSTANT bigint := 60 * one_second;

    -- P6: how much one batch removes, how far its last version can be ahead of its time, and the key that asks for a sweep.
    max_expired_entries CONSTANT integer := 1000;
    max_old_changes CONSTANT integer := 2000;
    max_version_lead CONSTANT bigint := 2000;
    sweep_key CONSTANT bytea := decode('ff', 'hex');

    -- P9: only a poller of revision 1 sets watched_until further ahead than this.
    max_watch_lead CONSTANT interval := '20 s';

    max_counter_length CONSTANT integer := 1000;
    min_counter CONSTANT bigint := -9223372036854775808;
    max_counter CONSTANT bigint := 9223372036854775807;

    is_sweep CONSTANT boolean := cardinality(kinds) = 0 OR keys[1] = sweep_key;
    clock clusteractors_store_clock;
    moment timestamptz;
    micros bigint;
    version_before bigint;
    latest bigint;
    garbage_from bigint;
    is_watched boolean;
    changes clusteractors_store_changes[] := '{}';
    moves_clock boolean;
    op record;
    stored text;
    expiry timestamptz;
BEGIN
    -- 1. Wait for the batch before this one (P1). The table's lock waits for calls of the function of revision 2 (P9).
    LOCK TABLE clusteractors_store_clock IN ROW EXCLUSIVE MODE;
    SELECT * INTO STRICT clock FROM clusteractors_store_clock WHERE id = 1 FOR UPDATE;

    -- 2. Read the time and the last version (P5).
    moment := clock_timestamp();
    micros := extract(epoch FROM moment) * one_second;
    version_before := coalesce(
        (SELECT version FROM clusteractors_store_changes WHERE version > clock.version ORDER BY version DESC LIMIT 1), clock.version);
    latest := version_before;
    is_watched := clock.watched_until + logging_grace > moment;
    garbage_from := CASE WHEN is_sweep THEN coalesce(amounts[1], 0) ELSE version_before - max_version_lead END;

    -- 3. Remove the entries that have expired (P6), and then apply the writes.
    FOR op IN
        (SELECT 'expire' AS kind, key, NULL::bytea AS content, NULL::bigint AS expected, 0::bigint AS lifetime, 0::bigint AS amount, 0 AS place
            FROM clusteractors_store WHERE expires_at BETWEEN to_timestamp(garbage_from::numeric / one_second) AND moment
            ORDER BY expires_at LIMIT max_expired_entries)
        UNION ALL SELECT * FROM unnest(kinds, keys, contents, expected_versions, lifetimes, amounts) WITH ORDINALITY
        ORDER BY place
    LOOP
        outcome := 'done';
        entry_version := NULL;
        counter := 0;
        IF op.kind IN ('remove', 'add') OR op.expected IS NOT NULL THEN
            SELECT version, CASE WHEN op.kind = 'add' THEN encode(substr(value, 1, max_counter_length), 'escape') END, expires_at
                INTO entry_version, stored, expiry
                FROM clusteractors_store WHERE key = op.key AND (expires_at IS NULL OR expires_at > moment);
            IF op.expected <> coalesce(entry_version, 0) THEN
                outcome := 'conflict';
            ELSIF op.kind = 'remove' AND op.expected IS NULL AND NOT FOUND THEN
                outcome := 'missing';
            ELSIF stored !~ '^[ \t-\r]*[+-]?0*[0-9]{1,19}[ \t-\r]*$' OR length(stored) = max_counter_length THEN
                outcome := 'no counter';
            ELSIF stored::numeric NOT BETWEEN min_counter AND max_counter THEN
                outcome := 'no counter';
            ELSIF stored::numeric + op.amount NOT BETWEEN min_counter AND max_counter THEN
                outcome := 'overflow';
                counter := stored::numeric;
            ELSIF op.kind = 'add' THEN
                counter := coalesce(stored::numeric, 0) + op.amount;
                op.content := convert_to(counter::text, 'UTF8');
            END IF;
        END IF;

        IF outcome = 'done' THEN
            IF op.kind <> 'add' OR entry_version IS NULL THEN
                expiry := moment + nullif(op.lifetime, 0) * interval '1 millisecond';
            END IF;

            entry_version := greatest(latest + 1, micros); -- P3
            IF op.kind IN ('put', 'add') THEN
                INSERT INTO clusteractors_store VALUES (op.key, op.content, entry_version, expiry)
                    ON CONFLICT (key) DO UPDATE SET value = excluded.value, version = excluded.version, expires_at = excluded.expires_at;
            ELSE
                DELETE FROM clusteractors_store WHERE key = op.key;
            END IF;

            IF is_watched THEN
                changes := array_append(changes, (entry_version, latest, op.kind, op.key, op.content)::clusteractors_store_changes);
            END IF;

            latest := entry_version;
        END IF;

        IF op.kind <> 'expire' THEN
            RETURN NEXT;
        END IF;
    END LOOP;

    IF latest = version_before AND NOT is_sweep THEN
        RETURN;
    END IF;

    -- 4. Log the changes, or a gap in their place (P4). Removals do without the log if the disk is full (P7).
    moves_clock := clock.version < micros - retention OR clock.watched_until > moment + max_watch_lead;
    IF latest <> version_before AND NOT is_watched THEN
        changes := ARRAY[(latest, -1, 'gap', '', NULL)::clusteractors_store_changes];
    END IF;

    BEGIN
        INSERT INTO clusteractors_store_changes SELECT * FROM unnest(changes);
    EXCEPTION WHEN disk_full THEN
        IF NOT kinds <@ '{remove}' THEN
            RAISE;
        END IF;

        moves_clock := true;
    END;

    -- 5. Copy the last version to the clock where the log does not suffice (P5), and remove the old changes (P6).
    IF moves_clock THEN
        UPDATE clusteractors_store_clock SET version = latest WHERE id = 1 AND version <> latest;
    END IF;

    DELETE FROM clusteractors_store_changes WHERE version = ANY (ARRAY(
        SELECT version FROM clusteractors_store_changes WHERE version >= garbage_from - retention AND version < micros - retention
        ORDER BY version LIMIT max_old_changes));
END $$;

COMMENT ON FUNCTION clusteractors_store_write IS 'revision 3';

END $migration$;
