-- The tables of a ClusterActors fleet. If the instances' role may not create them, run this as a role that may:
--   CREATE SCHEMA clusteractors;
--   SET search_path = clusteractors;
--   \i schema.sql
--   GRANT USAGE ON SCHEMA clusteractors TO shop;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA clusteractors TO shop;
--   GRANT EXECUTE ON ALL ROUTINES IN SCHEMA clusteractors TO shop;
--
-- After an upgrade, repeat these commands from SET search_path on. The fleet can keep running, and the script can be one transaction.
-- P1 to P9 and S1 to S5 are the rules in src/ClusterActors.PostgreSql/RULES.md.

-- As one transaction, the script takes turns with other runs of it and with instances that migrate (S2).
DO $$ BEGIN PERFORM pg_advisory_xact_lock(4858329993435049331); END $$;

\ir Migrations/1-tables.sql

-- Migration 2 was the function of version 0.9, which migration 3 replaces.

\ir Migrations/3-one-order.sql

-- Rooms. These are the tables of the package ClusterActors.Rooms.PostgreSql.
\ir ../ClusterActors.Rooms.PostgreSql/schema.sql
