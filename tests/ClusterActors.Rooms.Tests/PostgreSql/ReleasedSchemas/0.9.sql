-- The tables of a ClusterActors fleet. If the instances' role may not create them, run this as a role that may:
--   CREATE SCHEMA clusteractors;
--   SET search_path = clusteractors;
--   \i schema.sql
--   GRANT USAGE ON SCHEMA clusteractors TO shop;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA clusteractors TO shop;

-- The running nodes. Each renews its row every second, and the leader removes the rows that have expired.
CREATE TABLE IF NOT EXISTS clusteractors_nodes (
    address text PRIMARY KEY,
    run text NOT NULL,
    node text NOT NULL,
    is_manager boolean NOT NULL,
    epoch bigint NOT NULL,
    started_at timestamptz NOT NULL,
    expires_at timestamptz NOT NULL);

-- The leader's lease, in at most one row. Do not change or delete it while nodes are running.
CREATE TABLE IF NOT EXISTS clusteractors_lease (
    is_only boolean PRIMARY KEY DEFAULT true CHECK (is_only),
    token text NOT NULL,
    server text NOT NULL,
    epoch bigint NOT NULL,
    address text,
    run text,
    successor text,
    duration interval NOT NULL);

-- The fleet store. An expired entry counts as missing until a write removes it.
CREATE TABLE IF NOT EXISTS clusteractors_store (
    key bytea PRIMARY KEY,
    value bytea NOT NULL,
    version bigint NOT NULL,
    expires_at timestamptz);

CREATE INDEX IF NOT EXISTS clusteractors_store_expiry ON clusteractors_store (expires_at) WHERE expires_at IS NOT NULL;

-- One row. While an instance watches, writers hold its lock until they commit, so versions become visible in their order. The last version is
-- the greater of this one and the last change. The row is rarely updated, because every writer would read all its old copies while a long
-- transaction keeps them.
CREATE TABLE IF NOT EXISTS clusteractors_store_clock (
    id integer PRIMARY KEY,
    version bigint NOT NULL,
    watched_until timestamptz NOT NULL,
    backed_up_at timestamptz);

INSERT INTO clusteractors_store_clock VALUES (1, 0, 'epoch') ON CONFLICT DO NOTHING;

-- The changes of the last minute, while an instance watches. Each names the one before it, so a reader notices any gap.
-- Without a watcher, a batch leaves one row of the kind gap.
CREATE TABLE IF NOT EXISTS clusteractors_store_changes (
    version bigint PRIMARY KEY,
    previous bigint NOT NULL,
    kind text NOT NULL,
    key bytea NOT NULL,
    value bytea);

-- The function of version 0.8 locks only that row. The new one does the same until its last call has surely ended.
UPDATE clusteractors_store_clock SET watched_until = greatest(watched_until, now()) WHERE watched_until > 'epoch';

-- Applies a batch of writes in order, and returns a row for each. It also removes expired entries and old changes.
-- A kind is put, remove or add. An expected version is 0 for "no entry", and null for "any". Lifetimes are in milliseconds.
-- It is a function so that the server has the whole batch before it takes the lock, and a frozen instance cannot hold that.
-- Its search path is the schema's present name. After a rename, the instances correct it, or name the statement if they may not.
CREATE OR REPLACE FUNCTION clusteractors_store_write(
    kinds text[], keys bytea[], contents bytea[], expected_versions bigint[], lifetimes bigint[], amounts bigint[])
RETURNS TABLE (outcome text, entry_version bigint, counter bigint)
LANGUAGE plpgsql SET search_path FROM CURRENT SET lock_timeout = '5s' SET enable_seqscan = off SET jit = off AS $$
DECLARE
    clock clusteractors_store_clock;
    moment timestamptz;
    micros bigint;
    latest bigint;
    earlier bigint;
    since bigint;
    is_sweep boolean := cardinality(kinds) = 0 OR keys[1] = decode('ff', 'hex');
    is_logged boolean;
    is_concurrent boolean;
    lane integer;
    op record;
    stored text;
    expiry timestamptz;
BEGIN
    SELECT * INTO STRICT clock FROM clusteractors_store_clock WHERE id = 1;
    moment := clock_timestamp();

    -- Without a watcher, batches lock only their keys, and so share their commits. 64 is the default of max_locks_per_transaction.
    -- The table's lock keeps out the other batches and a new watcher. The transaction id marks a session that holds locks.
    is_concurrent := clock.watched_until + interval '105 s' <= moment AND clock.version > extract(epoch FROM moment) * 1000000 - 9000000
        AND NOT is_sweep AND NOT kinds <@ '{remove}' AND cardinality(keys) <= 64;
    IF is_concurrent THEN
        LOCK TABLE clusteractors_store_clock IN SHARE MODE;
        PERFORM txid_current(), pg_advisory_xact_lock('clusteractors_store'::regclass::oid::integer, hash)
            FROM (SELECT DISTINCT hashtext(encode(key, 'escape')) AS hash FROM unnest(keys) AS key ORDER BY 1) AS sorted;
        SELECT * INTO clock FROM clusteractors_store_clock WHERE id = 1 AND watched_until = clock.watched_until;
        IF NOT FOUND THEN
            RAISE serialization_failure USING MESSAGE = 'a watch has just begun';
        END IF;

        -- A batch holds one of eight lanes until it commits, and its versions have that remainder, so no two batches use the same one.
        -- With more lanes, versions could outrun the time.
        SELECT free INTO lane FROM generate_series(0, 7) AS free
            WHERE pg_try_advisory_xact_lock('clusteractors_store_clock'::regclass::oid::integer, free) LIMIT 1;
        IF NOT FOUND THEN
            lane := txid_current() % 8;
            PERFORM pg_advisory_xact_lock('clusteractors_store_clock'::regclass::oid::integer, lane);
        END IF;
    ELSE
        LOCK TABLE clusteractors_store_clock IN ROW EXCLUSIVE MODE;
        SELECT * INTO STRICT clock FROM clusteractors_store_clock WHERE id = 1 FOR UPDATE;
    END IF;

    moment := clock_timestamp();
    micros := extract(epoch FROM moment) * 1000000;
    earlier := coalesce((SELECT version FROM clusteractors_store_changes WHERE version > clock.version ORDER BY version DESC LIMIT 1), clock.version);
    latest := earlier;
    is_logged := NOT is_concurrent AND clock.watched_until + interval '105 s' > moment;

    -- A batch removes only what has become old since the one before, so it never reads the removed rows that a long transaction keeps.
    -- A sweep removes the rest. It is empty, or removes the impossible key 0xFF with the time to start from as its amount.
    since := CASE WHEN is_sweep THEN coalesce(amounts[1], 0) ELSE earlier - 2000 END;

    FOR op IN
        (SELECT 'expire' AS kind, key, NULL::bytea AS content, NULL::bigint AS expected, 0::bigint AS lifetime, 0::bigint AS amount, 0 AS place
            FROM clusteractors_store WHERE expires_at BETWEEN to_timestamp(since / 1e6) AND moment AND NOT is_concurrent ORDER BY expires_at LIMIT 1000)
        UNION ALL SELECT * FROM unnest(kinds, keys, contents, expected_versions, lifetimes, amounts) WITH ORDINALITY
        ORDER BY place
    LOOP
        outcome := 'done';
        entry_version := NULL;
        counter := 0;
        IF op.kind IN ('remove', 'add') OR op.expected IS NOT NULL THEN
            SELECT version, CASE WHEN op.kind = 'add' THEN encode(substr(value, 1, 1000), 'escape') END, expires_at INTO entry_version, stored, expiry
                FROM clusteractors_store WHERE key = op.key AND (expires_at IS NULL OR expires_at > moment);
            IF op.expected <> coalesce(entry_version, 0) THEN
                outcome := 'conflict';
            ELSIF op.kind = 'remove' AND op.expected IS NULL AND NOT FOUND THEN
                outcome := 'missing';
            ELSIF stored !~ '^[ \t-\r]*[+-]?0*[0-9]{1,19}[ \t-\r]*$' OR length(stored) = 1000 THEN
                outcome := 'no counter';
            ELSIF stored::numeric NOT BETWEEN -9223372036854775808 AND 9223372036854775807 THEN
                outcome := 'no counter';
            ELSIF stored::numeric + op.amount NOT BETWEEN -9223372036854775808 AND 9223372036854775807 THEN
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

            -- Following the time keeps versions unique even after a failover or a restore has lost the last ones.
            entry_version := greatest(latest + 1, micros) + coalesce((lane - greatest(latest + 1, micros)) & 7, 0);
            IF op.kind IN ('put', 'add') THEN
                INSERT INTO clusteractors_store VALUES (op.key, op.content, entry_version, expiry)
                    ON CONFLICT (key) DO UPDATE SET value = excluded.value, version = excluded.version, expires_at = excluded.expires_at;
            ELSE
                DELETE FROM clusteractors_store WHERE key = op.key;
            END IF;

            IF is_logged THEN
                INSERT INTO clusteractors_store_changes VALUES (entry_version, latest, op.kind, op.key, op.content);
            END IF;

            latest := entry_version;
        END IF;

        IF op.kind <> 'expire' THEN
            RETURN NEXT;
        END IF;
    END LOOP;

    -- An instance of version 0.8 reads only the clock, and watches further ahead. Removals must not need space, because the disk may be full.
    IF NOT is_concurrent AND (clock.version <= micros - 9000000 OR clock.watched_until > moment + interval '20 s'
        OR (NOT is_sweep AND kinds <@ '{remove}' AND NOT is_logged)) THEN
        UPDATE clusteractors_store_clock SET version = latest WHERE id = 1 AND version <> latest;
    ELSIF latest <> earlier AND NOT is_logged THEN
        INSERT INTO clusteractors_store_changes VALUES (latest, -1, 'gap', '', NULL);
    END IF;

    -- These removals come last and wait for no lock, so concurrent batches cannot deadlock.
    IF is_concurrent THEN
        DELETE FROM clusteractors_store WHERE key = ANY (ARRAY(
            SELECT key FROM clusteractors_store WHERE expires_at BETWEEN to_timestamp(since / 1e6) AND moment LIMIT 1000 FOR UPDATE SKIP LOCKED));
    END IF;

    DELETE FROM clusteractors_store_changes WHERE version = ANY (ARRAY(
        SELECT version FROM clusteractors_store_changes WHERE version >= since - 60000000 AND version < micros - 60000000
        ORDER BY version LIMIT 2000 FOR UPDATE SKIP LOCKED));
END $$;

-- Instances replace a function without this comment, if their role may.
COMMENT ON FUNCTION clusteractors_store_write IS 'revision 2';

-- Rooms. These are the tables of the package ClusterActors.Rooms.PostgreSql.
CREATE TABLE IF NOT EXISTS clusteractors_rooms (
    type text COLLATE "C" NOT NULL,
    id text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    record json NOT NULL,
    expires_at timestamptz,
    PRIMARY KEY (type, id));

CREATE INDEX IF NOT EXISTS clusteractors_rooms_expiry ON clusteractors_rooms (expires_at) WHERE expires_at IS NOT NULL;

CREATE TABLE IF NOT EXISTS clusteractors_room_alarms (
    shard integer NOT NULL,
    due bigint NOT NULL,
    token bigint NOT NULL,
    type text NOT NULL,
    id text NOT NULL,
    PRIMARY KEY (shard, due, token));

-- Workers read this comment. It keeps a fleet whose search path begins with another schema out of these tables.
COMMENT ON TABLE clusteractors_rooms IS 'ClusterActors rooms of this schema only';
