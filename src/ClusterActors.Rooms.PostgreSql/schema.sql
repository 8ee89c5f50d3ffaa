-- The tables of ClusterActors rooms. Run this in the rooms' schema if the workers' role may not create tables, and then:
--   GRANT USAGE ON SCHEMA rooms TO shop;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON clusteractors_rooms, clusteractors_room_alarms TO shop;

CREATE TABLE IF NOT EXISTS clusteractors_rooms (
    type text COLLATE "C" NOT NULL,
    id text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    record json NOT NULL,
    expires_at timestamptz,
    PRIMARY KEY (type, id));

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
    END IF;

    -- Workers read this comment. It keeps a fleet whose search path begins with another schema out of these tables.
    IF obj_description('clusteractors_rooms'::regclass, 'pg_class') IS DISTINCT FROM 'ClusterActors rooms of this schema only' THEN
        COMMENT ON TABLE clusteractors_rooms IS 'ClusterActors rooms of this schema only';
    END IF;
END $$;
