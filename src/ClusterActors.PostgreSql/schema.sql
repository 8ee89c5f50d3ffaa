-- The tables of a ClusterActors fleet. If the instances' role may not create them, run this as a role that may:
--   CREATE SCHEMA clusteractors;
--   SET search_path = clusteractors;
--   \i schema.sql
--   GRANT USAGE ON SCHEMA clusteractors TO shop;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA clusteractors TO shop;
--   GRANT USAGE, UPDATE ON ALL SEQUENCES IN SCHEMA clusteractors TO shop;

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
