using System.Collections.Immutable;
using ClusterActors.Actors.Leadership.Database;
using ClusterActors.Actors.Leadership.Rules;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>Keeps the list of nodes and the leader's lease in two tables. Each exchange is one statement, so a frozen node holds no lock.</summary>
internal sealed class PostgreSqlLeaseDatabase(FleetDatabase database) : ILeaseDatabase
{
    // Only the node that has written the lease removes the rows of others, so two statements never wait for each other.
    private readonly string _exchange = $"""
        WITH server AS (SELECT extract(epoch FROM pg_postmaster_start_time())::text AS id),
        heartbeat AS (
            INSERT INTO {database.Schema}.clusteractors_nodes AS listed (address, run, node, is_manager, epoch, started_at, expires_at)
            SELECT $1, $2, $3, $4, $5, now(), now() + $6 WHERE NOT $7
            ON CONFLICT (address) DO UPDATE SET run = $2, node = $3, is_manager = $4, epoch = $5, expires_at = excluded.expires_at,
                started_at = CASE WHEN listed.run = $2 THEN listed.started_at ELSE now() END),
        departure AS (DELETE FROM {database.Schema}.clusteractors_nodes WHERE $7 AND address = $1 AND run = $2),
        written AS (
            INSERT INTO {database.Schema}.clusteractors_lease AS lease (token, server, epoch, address, run, successor, duration)
            SELECT $10, id, $11, $12, $13, $14, $15 FROM server WHERE id = $8
            ON CONFLICT (is_only) DO UPDATE SET token = $10, server = $8, epoch = $11, address = $12, run = $13, successor = $14, duration = $15
                WHERE lease.token = $9
            RETURNING *),
        expiry AS (
            DELETE FROM {database.Schema}.clusteractors_nodes WHERE address IN (
                SELECT address FROM {database.Schema}.clusteractors_nodes
                WHERE expires_at < now() AND address <> $1 AND EXISTS (SELECT FROM written) FOR UPDATE SKIP LOCKED)),
        lease AS (SELECT * FROM written UNION ALL SELECT * FROM {database.Schema}.clusteractors_lease WHERE NOT EXISTS (SELECT FROM written))
        SELECT server.id, (SELECT coalesce(max(epoch), 0) FROM {database.Schema}.clusteractors_nodes),
            lease.token, lease.server, lease.epoch, lease.address, lease.run, lease.successor, lease.duration,
            other.address, other.run, other.node, other.is_manager
        FROM server LEFT JOIN lease ON true
            LEFT JOIN {database.Schema}.clusteractors_nodes AS other ON other.address <> $1 AND other.expires_at >= now()
        ORDER BY other.is_manager DESC, other.started_at, other.address LIMIT {DatabaseView.MaxOthers}
        """;

    public async Task<DatabaseView> ExchangeAsync(DatabaseRequest request, CancellationToken cancellation)
    {
        await database.OpenAsync(cancellation).ConfigureAwait(false);
        await using var command = database.Control.CreateCommand(_exchange);
        command.Parameters.AddRange(ParametersOf(request));
        await using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        await reader.ReadAsync(cancellation).ConfigureAwait(false);
        var (server, epoch, lease) = (reader.GetString(0), reader.GetInt64(1), ReadLease(reader));
        var others = ImmutableArray.CreateBuilder<ListedNode>();
        do
        {
            if (ReadRun(reader, 9) is { } run)
                others.Add(new ListedNode(run, reader.GetString(11), reader.GetBoolean(12)));
        }
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false));

        // The rows arrive before the commit, which can still fail.
        await reader.NextResultAsync(cancellation).ConfigureAwait(false);
        return new DatabaseView(server, lease, epoch, others.ToImmutable());
    }

    private static NpgsqlParameter[] ParametersOf(DatabaseRequest request)
    {
        var (self, change, next) = (request.Self, request.Change, request.Change?.Next);
        return
        [
            Value(self.Run.Node), Value(self.Run.Run), Value(self.Node), Value(self.IsManager), Value(request.Epoch), Value(request.Lifetime), Value(request.IsLeaving),
            Value(change?.Server), Value(change?.Token),
            Value(next?.Token), Value(next?.Epoch ?? 0), Value(next?.Holder?.Node), Value(next?.Holder?.Run), Value(next?.Successor), Value(next?.Duration ?? TimeSpan.Zero),
        ];
    }

    private static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };

    private static LeaseRow? ReadLease(NpgsqlDataReader row) => row.IsDBNull(2)
        ? null
        : new LeaseRow(row.GetString(2), row.GetString(3), row.GetInt64(4), ReadRun(row, 5), row.GetValue(7) as string, row.GetTimeSpan(8));

    private static ManagerRun? ReadRun(NpgsqlDataReader row, int column) => row.IsDBNull(column) ? null : new ManagerRun(row.GetString(column), row.GetString(column + 1));
}
