-- Migration 1: the tables.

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

-- One row, whose lock orders all batches (P1). The store's last version is the greater of this one and the last change (P5).
CREATE TABLE IF NOT EXISTS clusteractors_store_clock (
    id integer PRIMARY KEY,
    version bigint NOT NULL,
    watched_until timestamptz NOT NULL,
    backed_up_at timestamptz);

-- The changes of the last minute, while an instance watches. Otherwise a batch leaves one row of the kind gap (P4).
CREATE TABLE IF NOT EXISTS clusteractors_store_changes (
    version bigint PRIMARY KEY,
    previous bigint NOT NULL,
    kind text NOT NULL,
    key bytea NOT NULL,
    value bytea);

-- These statements lock their table even if they have nothing to do (S2).
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM clusteractors_store_clock) THEN
        INSERT INTO clusteractors_store_clock VALUES (1, 0, 'epoch') ON CONFLICT DO NOTHING;
    END IF;

    IF to_regclass(format('%I.clusteractors_store_expiry', current_schema())) IS NULL THEN
        CREATE INDEX IF NOT EXISTS clusteractors_store_expiry ON clusteractors_store (expires_at) WHERE expires_at IS NOT NULL;
    END IF;
END $$;
