using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;

namespace ClusterActors.PostgreSql.Admission;

/// <summary>
/// Keeps a starting node out of a schema on which another application is running (rule D12 in <c>src/ClusterActors.Manager/RULES.md</c>).
/// Calls must not overlap.
/// </summary>
internal sealed class FleetAdmission
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    private readonly SecretMarks _marks;
    private readonly TimeSpan _lease;
    private volatile AdmissionState _state = AdmissionState.Initial;

    public FleetAdmission(LiveSettings settings)
    {
        _marks = new SecretMarks(() => settings.Current.Security);
        _lease = settings.Current.Authority.Lease;

        // A heartbeat must not wait for the hash of a new secret.
        settings.Changed += (_, _) => Task.Run(_marks.Refresh);
    }

    /// <summary>The marks for this node's row.</summary>
    public IReadOnlyList<string> Marks => _marks.Own;

    /// <summary>Completes when this node may write to the schema. Once it is admitted for good, this sends no statement.</summary>
    /// <exception cref="StartupException">Another application is running on the schema.</exception>
    public async Task EnterAsync(FleetDatabase database, CancellationToken cancellation)
    {
        while (_state.Verdict != Verdict.Admitted)
        {
            var nodes = await ReadAsync(database, cancellation).ConfigureAwait(false);
            var state = _state = _state.Observe(nodes, _lease, BootClock.Instance.GetElapsedTime(0));
            if (state.Verdict == Verdict.Refused)
                throw new StartupException(ExplainRefusal(database.Schema, state.Obstacle!));
            if (state.Verdict != Verdict.Wait)
            {
                _marks.Refresh();
                return;
            }

            await Task.Delay(LookEvery, cancellation).ConfigureAwait(false);
        }
    }

    private static string ExplainRefusal(string schema, string node) =>
        $"Another application is using the schema {schema}: its instance {node} is running, and shares no secret with this one. "
        + "Set postgreSql.schema to a name of this application's own. If both are the same application, give them the same security.secretFile.";

    private Kinship KinshipOf(IReadOnlyList<string> marks) => marks.Count == 0 ? Kinship.Unknown : marks.Any(_marks.Accepts) ? Kinship.Own : Kinship.Foreign;

    private async Task<List<SeenNode>> ReadAsync(FleetDatabase database, CancellationToken cancellation)
    {
        var rows = new List<(SeenNode Node, IReadOnlyList<string> Marks)>();

        // Expired rows count too, because all rows expire during an outage of the database.
        await using (var command = database.Control.CreateCommand($"""
            SELECT run, node, (extract(epoch FROM expires_at) * 1000000)::bigint,
                EXISTS (SELECT FROM {database.Schema}.clusteractors_lease AS lease WHERE lease.run = listed.run) AS has_lease
            FROM {database.Schema}.clusteractors_nodes AS listed ORDER BY has_lease DESC, started_at
            """))
        await using (var row = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false))
        {
            while (await row.ReadAsync(cancellation).ConfigureAwait(false))
            {
                var label = NodeLabel.Parse(row.GetString(1));
                rows.Add((new SeenNode(row.GetString(0), label.Node, Kinship.Unknown, row.GetInt64(2), row.GetBoolean(3)), label.Marks));
            }
        }

        // Each unknown mark takes a slow hash, and a leader of this application makes the others irrelevant.
        var nodes = rows.Select(row => row.Node with { Kinship = KinshipOf(row.Marks) });
        return nodes.FirstOrDefault() is { HasLease: true, Kinship: Kinship.Own } leader ? [leader] : [.. nodes];
    }
}
