-- The tables of ClusterActors rooms. Run this in the rooms' schema if the workers' role may not create tables, and then:
--   GRANT USAGE ON SCHEMA rooms TO shop;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON clusteractors_rooms, clusteractors_room_alarms TO shop;
--   GRANT EXECUTE ON PROCEDURE clusteractors_rooms_save TO shop;

-- The free space lets a save stay in its page, so that it adds no index entry. An existing table keeps its fillfactor.
CREATE TABLE IF NOT EXISTS clusteractors_rooms (
    type text COLLATE "C" NOT NULL,
    id text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    record json NOT NULL,
    expires_at timestamptz,
    PRIMARY KEY (type, id)) WITH (fillfactor = 70);

CREATE TABLE IF NOT EXISTS clusteractors_room_alarms (
    shard integer NOT NULL,
    due bigint NOT NULL,
    token bigint NOT NULL,
    type text NOT NULL,
    id text NOT NULL,
    PRIMARY KEY (shard, due, token));

-- These statements lock their table even if they have nothing to do, so they run only if they are needed.
DO $$ BEGIN
    IF to_regclass(format('%I.clusteractors_rooms_expiry', current_schema())) IS NULL THEN
        CREATE INDEX IF NOT EXISTS clusteractors_rooms_expiry ON clusteractors_rooms (expires_at) WHERE expires_at IS NOT NULL;

        -- Only a new table can be changed without a wait.
        IF pg_relation_size('clusteractors_rooms') = 0 THEN
            -- A record that fits into a page stays in its row. In the TOAST table, each save would delete and insert rows and index entries.
            ALTER TABLE clusteractors_rooms ALTER record SET STORAGE MAIN;

            -- The server compresses a record of more than 2 KB at each save, and lz4 does that faster.
            IF EXISTS (SELECT FROM pg_settings WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals)) THEN
                EXECUTE 'ALTER TABLE clusteractors_rooms ALTER record SET COMPRESSION lz4';
            END IF;
        END IF;
    END IF;

    -- Workers read this comment. It keeps a fleet whose search path begins with another schema out of these tables.
    IF obj_description('clusteractors_rooms'::regclass, 'pg_class') IS DISTINCT FROM 'ClusterActors rooms of this schema only' THEN
        COMMENT ON TABLE clusteractors_rooms IS 'ClusterActors rooms of this schema only';
    END IF;
END $$;

-- Saves. Rooms also work without this procedure, but the server then plans their statement each time. A worker that owns the table creates it.
DO $migration$ BEGIN
    PERFORM pg_advisory_xact_lock(4858329993435049331);
    IF EXISTS (SELECT FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace
               WHERE nspname = current_schema() AND proname = 'clusteractors_rooms_save') THEN
        RETURN;
    END IF;

    -- Replaces the records that have the expected versions, and commits. It returns the new versions, without those that it has not written.
    -- The caller names the schema, so that a renamed one needs no repair. Different behavior needs another name, because this is never replaced.
    CREATE PROCEDURE clusteractors_rooms_save(
        own_schema text, types text[], ids text[], versions bigint[], records json[], lifetimes interval[], expected bigint[], INOUT written bigint[])
    LANGUAGE plpgsql AS $$
    DECLARE
        settings text;
    BEGIN
        -- The database's default may be stricter, and then concurrent writers fail.
        IF current_setting('transaction_isolation') <> 'read committed' THEN
            COMMIT;
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
        END IF;

        -- These end with the transaction. The plan must use the index even if the table is still small, and triggers keep their search path.
        settings := set_config('lock_timeout', '5ms', true) || set_config('enable_seqscan', 'off', true)
            || set_config('plan_cache_mode', 'force_generic_plan', true)
            || set_config('search_path', concat_ws(',', own_schema, nullif(current_setting('search_path'), '')), true);

        -- ANY leaves the planner only a lookup for each room. With "=", it may read the whole index of a small table, and keep that plan.
        WITH updated AS (
            UPDATE clusteractors_rooms AS room SET version = saved.version, record = saved.record, expires_at = now() + saved.lifetime
            FROM unnest(types, ids, versions, records, lifetimes, expected) AS saved (type, id, version, record, lifetime, earlier)
            WHERE room.type = ANY (ARRAY[saved.type]) AND room.id = saved.id AND room.version = saved.earlier
                AND (room.expires_at IS NULL OR room.expires_at > now())
            RETURNING saved.version)
        SELECT ARRAY(SELECT version FROM updated) INTO written;

        -- The rows are then never locked while the server waits for a client, which may have vanished.
        COMMIT;
    END $$;
END $migration$;
