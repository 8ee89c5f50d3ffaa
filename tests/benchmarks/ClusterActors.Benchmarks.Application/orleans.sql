-- The ADO.NET providers of Orleans read their statements from the table OrleansQuery, and fix only the names of parameters and result columns.
-- These statements serve one cluster, and grains with one state and a string key. A save is one conditional upsert, without a stored function.

CREATE TABLE roster (only_row boolean PRIMARY KEY DEFAULT true, version integer NOT NULL DEFAULT 0);

CREATE TABLE silos (
    address text, port integer, generation integer, siloname text, hostname text, status integer, proxyport integer,
    starttime timestamptz, iamalivetime timestamptz, suspecttimes text,
    PRIMARY KEY (address, port, generation));

CREATE TABLE grains (id text PRIMARY KEY, version integer NOT NULL, payloadbinary bytea);

-- As in the table of rooms: a state that fits into a page stays in its row, and lz4 compresses it if the server has that.
ALTER TABLE grains ALTER payloadbinary SET STORAGE MAIN;
SELECT 'ALTER TABLE grains ALTER payloadbinary SET COMPRESSION lz4' FROM pg_settings
WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals) \gexec

CREATE TABLE orleansquery (querykey text PRIMARY KEY, querytext text NOT NULL);

INSERT INTO orleansquery
SELECT key, replace(statement, 'THIS_SILO', '(address, port, generation) = (@Address, @Port, @Generation)')
FROM (VALUES
    ('InsertMembershipVersionKey', 'WITH added AS (INSERT INTO roster DEFAULT VALUES ON CONFLICT DO NOTHING RETURNING 1) SELECT count(*)::integer FROM added'),
    ('MembershipReadAllKey', 'SELECT silos.*, version FROM roster LEFT JOIN silos ON true'),
    ('MembershipReadRowKey', 'SELECT silos.*, version FROM roster LEFT JOIN silos ON THIS_SILO'),
    ('InsertMembershipKey', '
        WITH won AS (UPDATE roster SET version = version + 1 WHERE version = @Version AND NOT EXISTS (SELECT FROM silos WHERE THIS_SILO) RETURNING 1),
        added AS (INSERT INTO silos SELECT @Address, @Port, @Generation, @SiloName, @HostName, @Status, @ProxyPort, @StartTime, @IAmAliveTime FROM won)
        SELECT count(*)::integer FROM won'),
    ('UpdateMembershipKey', '
        WITH won AS (UPDATE roster SET version = version + 1 WHERE version = @Version AND EXISTS (SELECT FROM silos WHERE THIS_SILO) RETURNING 1),
        changed AS (UPDATE silos SET status = @Status, suspecttimes = @SuspectTimes, iamalivetime = @IAmAliveTime FROM won WHERE THIS_SILO)
        SELECT count(*)::integer FROM won'),
    ('UpdateIAmAlivetimeKey', 'UPDATE silos SET iamalivetime = @IAmAliveTime WHERE THIS_SILO'),
    ('GatewaysQueryKey', 'SELECT * FROM silos WHERE status = @Status AND proxyport > 0'),
    ('CleanupDefunctSiloEntriesKey', 'DELETE FROM silos WHERE status = 6 AND iamalivetime < @IAmAliveTime'),
    ('CleanupDefunctSiloEntryKey', 'DELETE FROM silos WHERE status = 6 AND THIS_SILO'),
    ('DeleteMembershipTableEntriesKey', 'TRUNCATE silos, roster'),
    ('ReadFromStorageKey', 'SELECT payloadbinary, version FROM grains WHERE id = @GrainIdExtensionString'),
    ('WriteToStorageKey', '
        INSERT INTO grains VALUES (@GrainIdExtensionString, 1, @PayloadBinary)
        ON CONFLICT (id) DO UPDATE SET version = grains.version + 1, payloadbinary = excluded.payloadbinary WHERE grains.version = @GrainStateVersion
        RETURNING version AS newgrainstateversion'),
    ('ClearStorageKey', '
        UPDATE grains SET version = version + 1, payloadbinary = NULL WHERE id = @GrainIdExtensionString AND version = @GrainStateVersion
        RETURNING version AS newgrainstateversion')
) AS statements (key, statement);
