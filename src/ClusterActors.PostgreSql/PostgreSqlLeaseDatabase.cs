using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>Keeps the list of nodes and the leader's lease in two tables. Each exchange is one statement, so a frozen node holds no lock.</summary>
/// <param name="database">The database.</param>
/// <param name="schema">The name of the fleet's schema.</param>
/// <param name="storeProblem">Returns why this node's store cannot use the database.</param>
internal sealed class PostgreSqlLeaseDatabase(FleetDatabase database, string schema, Func<string?> storeProblem) : ILeaseDatabase
{
    // A server that restarts after the crash of one of its processes keeps its start time, and loses its asynchronous commits (D4).
    private const string CommitLeaseToDisk =
        "CASE WHEN $10 IS NOT NULL AND current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', 'local', true) END";

    // Only the node that has written the lease removes the rows of others, so two statements never wait for each other.
    private readonly string _exchange = $"""
        WITH server AS (SELECT {DatabaseHosts.StartTime} AS id, {CommitLeaseToDisk}),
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
            concat_ws('/', server.id, (SELECT oid FROM pg_database WHERE datname = current_database()), to_regclass($16)::oid),
            runs, expiries, addresses[:{DatabaseView.MaxOthers}], nodes[:{DatabaseView.MaxOthers}], managers[:{DatabaseView.MaxOthers}]
        FROM server LEFT JOIN lease ON true, (
            SELECT array_agg(run) AS runs, array_agg((extract(epoch FROM expires_at) * 1000000)::bigint) AS expiries,
                array_agg(address) AS addresses, array_agg(node) AS nodes, array_agg(is_manager) AS managers
            FROM (SELECT * FROM {database.Schema}.clusteractors_nodes WHERE address <> $1 AND expires_at >= now()
                ORDER BY is_manager DESC, started_at, address) AS other) AS others
        """;

    private string? _identity;

    public string? LookupProblem => database.Control.Hosts.LookupProblem;

    public async Task<DatabaseView> ExchangeAsync(DatabaseRequest request, CancellationToken cancellation)
    {
        await database.OpenAsync(cancellation).ConfigureAwait(false);

        // Two applications that start together both find the schema free, so a node checks until its own fleet has the lease (D12).
        if (database.Admission is { } admission && !request.IsLeaving)
            await admission.EnterAsync(database, cancellation).ConfigureAwait(false);

        // A name that leads to the live database again has no effect on an open connection.
        if (request.Objection is not null)
            database.Control.Clear();
        var view = await ReadAsync(request, cancellation).ConfigureAwait(false);

        // Another schema may have been given the name of this one.
        if (view.Identity != (_identity ?? view.Identity))
            await StoreFunction.BindAsync(database.Control, schema).ConfigureAwait(false);
        _identity = view.Identity;
        return view;
    }

    private async Task<DatabaseView> ReadAsync(DatabaseRequest request, CancellationToken cancellation)
    {
        await using var command = database.CreateRepeated(database.Control, _exchange);
        command.Parameters.AddRange(ParametersOf(request));
        await using var row = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        await row.ReadAsync(cancellation).ConfigureAwait(false);
        var runs = Column<string>(10);
        var expiries = Column<long>(11);
        var addresses = Column<string>(12);
        var nodes = Column<string>(13);
        var managers = Column<bool>(14);
        var others = addresses.Select((address, index) => Listed(new ManagerRun(address, runs[index]), NodeLabel.Parse(nodes[index]), managers[index]));
        var view = new DatabaseView(row.GetString(0), ReadLease(row), row.GetInt64(1), [.. others])
        {
            Identity = row.GetString(9),
            Heartbeats = ImmutableDictionary<string, long>.Empty.SetItems(runs.Zip(expiries, KeyValuePair.Create)),
            StoreProblem = storeProblem(),
        };

        // The row arrives before the commit, which can still fail.
        await row.NextResultAsync(cancellation).ConfigureAwait(false);
        return view;

        T[] Column<T>(int ordinal) => row.IsDBNull(ordinal) ? [] : row.GetFieldValue<T[]>(ordinal);
    }

    private NpgsqlParameter[] ParametersOf(DatabaseRequest request)
    {
        var self = request.Self;
        var change = request.Change;
        var next = change?.Next;
        var node = new NodeLabel(self.Node, database.Admission?.Marks ?? [], self.Side).ToString();
        return
        [
            Value(self.Run.Node), Value(self.Run.Run), Value(node), Value(self.IsManager), Value(request.Epoch), Value(request.Lifetime),
            Value(request.IsLeaving || request.Objection is not null), Value(change?.Server), Value(change?.Token),
            Value(next?.Token), Value(next?.Epoch ?? 0), Value(next?.Holder?.Node), Value(next?.Holder?.Run),
            Value(next?.Successor), Value(next?.Duration ?? TimeSpan.Zero),
            Value($"{database.Schema}.clusteractors_lease"),
        ];
    }

    private static ListedNode Listed(ManagerRun run, NodeLabel label, bool isManager) => new(run, label.Node, isManager) { Side = label.Side };

    private static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };

    private static LeaseRow? ReadLease(NpgsqlDataReader row) => row.IsDBNull(2)
        ? null
        : new LeaseRow(row.GetString(2), row.GetString(3), row.GetInt64(4), ReadRun(row, 5), row.GetValue(7) as string, row.GetTimeSpan(8));

    private static ManagerRun? ReadRun(NpgsqlDataReader row, int column) =>
        row.IsDBNull(column) ? null : new ManagerRun(row.GetString(column), row.GetString(column + 1));
}
