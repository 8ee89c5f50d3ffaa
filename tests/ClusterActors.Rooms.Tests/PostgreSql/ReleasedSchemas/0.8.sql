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

-- One row with the last version. Writers hold its lock until they commit, so versions become visible in their order.
CREATE TABLE IF NOT EXISTS clusteractors_store_clock (
    id integer PRIMARY KEY,
    version bigint NOT NULL,
    watched_until timestamptz NOT NULL,
    backed_up_at timestamptz);

INSERT INTO clusteractors_store_clock VALUES (1, 0, now()) ON CONFLICT DO NOTHING;

-- The changes of the last minute, while an instance watches. Each names the one before it, so a reader notices any gap.
CREATE TABLE IF NOT EXISTS clusteractors_store_changes (
    version bigint PRIMARY KEY,
    previous bigint NOT NULL,
    kind text NOT NULL,
    key bytea NOT NULL,
    value bytea);

-- Applies a batch of writes in order, and returns a row for each. It also removes expired entries and old changes.
-- A kind is put, remove or add. An expected version is 0 for "no entry", and null for "any". Lifetimes are in milliseconds.
-- It is a function so that the server has the whole batch before it takes the lock, and a frozen instance cannot hold that.
CREATE OR REPLACE FUNCTION clusteractors_store_write(
    kinds text[], keys bytea[], contents bytea[], expected_versions bigint[], lifetimes bigint[], amounts bigint[])
RETURNS TABLE (outcome text, entry_version bigint, counter bigint)
LANGUAGE plpgsql SET search_path FROM CURRENT SET lock_timeout = '5s' SET enable_seqscan = off SET jit = off AS $$
DECLARE
    clock clusteractors_store_clock;
    moment timestamptz;
    micros bigint;
    latest bigint;
    op record;
    stored text;
    expiry timestamptz;
BEGIN
    SELECT * INTO STRICT clock FROM clusteractors_store_clock WHERE id = 1 FOR UPDATE;
    moment := clock_timestamp();
    micros := extract(epoch FROM moment) * 1000000;
    latest := clock.version;

    FOR op IN
        (SELECT 'expire' AS kind, key, NULL::bytea AS content, NULL::bigint AS expected, 0::bigint AS lifetime, 0::bigint AS amount, 0 AS place
            FROM clusteractors_store WHERE expires_at <= moment ORDER BY expires_at LIMIT 1000)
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
            entry_version := greatest(latest + 1, micros);
            IF op.kind IN ('put', 'add') THEN
                INSERT INTO clusteractors_store VALUES (op.key, op.content, entry_version, expiry)
                    ON CONFLICT (key) DO UPDATE SET value = excluded.value, version = excluded.version, expires_at = excluded.expires_at;
            ELSE
                DELETE FROM clusteractors_store WHERE key = op.key;
            END IF;

            IF clock.watched_until > moment THEN
                INSERT INTO clusteractors_store_changes VALUES (entry_version, latest, op.kind, op.key, op.content);
            END IF;

            latest := entry_version;
        END IF;

        IF op.kind <> 'expire' THEN
            RETURN NEXT;
        END IF;
    END LOOP;

    UPDATE clusteractors_store_clock SET version = latest WHERE id = 1 AND version <> latest;
    DELETE FROM clusteractors_store_changes WHERE version = ANY (ARRAY(
        SELECT version FROM clusteractors_store_changes WHERE version < micros - 60000000 ORDER BY version LIMIT 2000));
END $$;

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
