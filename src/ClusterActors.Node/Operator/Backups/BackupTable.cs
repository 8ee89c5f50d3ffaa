using ClusterActors.Client;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ClusterActors.Node.Operator.Backups;

/// <summary>The content of <c>backup status</c>.</summary>
/// <param name="status">The views.</param>
/// <param name="node">Selects the stores of one worker; null for all.</param>
internal sealed class BackupReport(FleetStatus status, string? node)
{
    private readonly IReadOnlyList<OriginView> _origins = FleetData.Of(status.View, status.Data, node);
    private readonly IReadOnlyList<StoreView> _partitions = FleetData.Partitions(status.Data, node);

    public bool IsEmpty => _origins.Count + _partitions.Count == 0;

    /// <summary>Whether every store is known to be served with all its replicas.</summary>
    public bool IsHealthy =>
        status is { DataError: null, Data: null or { DatabaseProblem: null } }
            && _origins.Select(origin => origin.State).Concat(_partitions.Select(partition => partition.State)).All(state => state == OriginState.Serving);

    public IRenderable Render(OperatorConsole console)
    {
        List<IRenderable> parts = [BackupTable.Of(status, _origins, console.Out.Profile.Width, console.Out.Profile.Capabilities.Unicode)];
        if (_partitions.Count > 0)
            parts.AddRange([Text.Empty, PartitionTable.Of(status.Data!, _partitions, console.Time.GetUtcNow())]);
        if (status.Data is { Schema: not null } data)
            parts.AddRange([Text.Empty, PartitionTable.OfDatabase(data, console.Time.GetUtcNow())]);
        if (status.DataWarning is { } warning)
            parts.AddRange([Text.Empty, PlainText.Show(warning, new Style(Color.Red))]);
        return new Rows(parts);
    }

    /// <summary>Returns the local stores as <c>origins</c>, and the leader's whole view as <c>data</c>.</summary>
    public string ToJson() => ReplyJson.Write(json =>
    {
        ReplyJson.WriteMembers(json, ReplyJson.Of(status.View, _origins));
        if (status.DataError is { } error)
            json.WriteString("dataError", error);
        if (status.Data is not { } data)
            return;
        json.WritePropertyName("data");
        json.WriteRawValue(data.ToJson());
    });
}

/// <summary>Renders the local stores of a fleet: a summary, one row per store and replica, then notes.</summary>
internal static class BackupTable
{
    private const int MinNameWidth = 16;

    public static IRenderable Of(FleetStatus status, IReadOnlyList<OriginView> origins, int width, bool unicode)
    {
        var summary = origins.Count > 0
            ? Summary(origins)
            : status.Data is { PartitionCount: > 0 } or { Schema: not null } ? "no local stores" : "no worker has a store";
        var parts = new List<IRenderable> { PlainText.Show($"manager {status.View.Manager}  {summary}", new Style(decoration: Decoration.Bold)) };
        if (origins.Count > 0)
            parts.Add(Table(origins.SelectMany(BackupRow.Of), Math.Max(MinNameWidth, width / 5), unicode));
        var notes = origins.SelectMany(origin => BackupNotes.Of(origin, status.Data, unicode).Select(note => PlainText.Show($"{origin.Origin}: {note}")))
            .ToList();
        if (notes.Count > 0)
            parts.AddRange([Text.Empty, .. notes]);
        return new Rows(parts);
    }

    private static string Summary(IReadOnlyList<OriginView> origins)
    {
        var states = origins.GroupBy(origin => origin.State).OrderBy(group => group.Key).Select(group => $"{group.Count()} {group.Key.ToWord()}");
        return $"{CommandLines.Counted(origins.Count, "origin")}: {string.Join(", ", states)}";
    }

    private static Table Table(IEnumerable<BackupRow> rows, int nameLimit, bool unicode)
    {
        var table = PlainTable.Create(["origin", "at", "state", "acks", "sequence", "behind", "scrubbed"], numbers: ["sequence", "behind", "scrubbed"]);
        foreach (var row in rows)
        {
            var state = PlainText.Show(row.State, new Style(row.Severity switch { 0 => Color.Green, 1 => PlainText.Warning, _ => Color.Red }));
            _ = table.AddRow(
                PlainText.Cell(StatusTable.Shortened(row.Name, nameLimit, unicode)),
                PlainText.Cell(StatusTable.Shortened(row.At, nameLimit, unicode)),
                state,
                PlainText.Cell(row.Acks),
                PlainText.Cell(row.Sequence),
                PlainText.Cell(row.Behind),
                PlainText.Cell(row.Scrubbed));
        }

        return table;
    }
}

/// <summary>Formats the notes below the table.</summary>
internal static class BackupNotes
{
    /// <summary>Returns a store's problems, running operations and suggested actions.</summary>
    public static IEnumerable<string> Of(OriginView origin, DataView? data, bool unicode)
    {
        if ((origin.Why ?? DefaultReason(origin)) is { } why)
            yield return why;
        if (Progress(origin, unicode) is { } progress)
            yield return progress;
        if (origin.Repaired is > 0 and var repaired)
            yield return $"the last scrub {DescribeRepairs(repaired)}";

        // A store stays where it is if its worker is gone or decommissioned.
        var mayReturn = data?.Workers.Any(worker => worker.Node == origin.Origin && worker is { IsLive: true, IsLeaving: false }) ?? true;
        if (mayReturn && origin.State is OriginState.Serving or OriginState.Degraded && origin.Owner is { } owner && owner != origin.Origin)
            yield return $"{owner} is its primary now; 'backup restore {origin.Origin}' moves it back";
    }

    /// <summary>Formats the progress of a restore, adoption, scrub or initial sync. Returns null if none is running.</summary>
    public static string? Progress(OriginView origin, bool unicode) =>
        origin.ProgressDone is { } done ? Progress(done, origin.ProgressAll, unicode) : null;

    public static string Progress(long done, long? all, bool unicode) => all > 0
        ? $"{Bar.Of(done, all, unicode)}  {Percent(done, all.Value)} %  {HumanUnits.Count(done)} of {HumanUnits.Count(all)} entries"
        : $"{HumanUnits.Count(done)} entries done";

    /// <summary>Whole percent; 100 only when nothing is left.</summary>
    public static int Percent(long done, long all) => done >= all ? 100 : (int)(100.0 * done / all);

    /// <summary>Formats the repairs of a scrub.</summary>
    public static string DescribeRepairs(int copies) =>
        copies == 1 ? "repaired 1 damaged replica" : $"repaired {HumanUnits.Count(copies)} damaged replicas";

    private static string? DefaultReason(OriginView origin) => origin.State switch
    {
        OriginState.Degraded => $"{origin.Copies.Count(copy => copy is { Counts: true, IsThere: true })} of {origin.Wanted} replicas in sync",
        OriginState.Waiting => "writes are rejected",
        OriginState.Broken => "the data is damaged and not served",
        _ => null,
    };
}

/// <summary>A row of <c>backup status</c>: a store at its primary, or one of its replicas.</summary>
/// <param name="Name">The name of the store, or an indented <c>replica</c>.</param>
/// <param name="At">Node id of the primary or the replica.</param>
/// <param name="State">The state of the store, or whether the replica is connected and in sync.</param>
/// <param name="Acks">Where a write is durable when it is acknowledged.</param>
/// <param name="Sequence">Sequence number of the last record.</param>
/// <param name="Behind">The replica's lag, in records and in time.</param>
/// <param name="Scrubbed">Time since the last scrub ended.</param>
/// <param name="Severity">0 healthy, 1 degraded, 2 not served.</param>
internal sealed record BackupRow(string Name, string At, string State, string Acks, string Sequence, string Behind, string Scrubbed, int Severity)
{
    public static IEnumerable<BackupRow> Of(OriginView origin) => origin.Copies.Select(Of).Prepend(new BackupRow(
        PlainText.Of(origin.Origin),
        PlainText.Of(origin.Owner ?? HumanUnits.Unknown),
        origin is { IsInCustody: true, State: OriginState.Waiting } ? "in custody" : origin.State.ToWord(),
        origin.Acks?.ToString().ToLowerInvariant() ?? HumanUnits.Unknown,
        HumanUnits.Count(origin.Sequence),
        "",
        origin.ScrubbedMs is { } ago ? $"{Duration(ago)} ago" : HumanUnits.Unknown,
        origin.State switch
        {
            OriginState.Serving => 0,
            OriginState.Degraded or OriginState.Restoring => 1,
            _ => 2,
        }));

    private static BackupRow Of(CopyView copy) => new(
        "  replica",
        PlainText.Of(copy.Node),
        (copy.IsThere, copy.Counts) switch
        {
            (true, true) => "in sync",
            (true, false) => "not in sync",
            (false, true) => "offline, in sync",
            _ => "offline",
        },
        "",
        "",
        copy.BehindEntries == 0 ? HumanUnits.Unknown : $"{HumanUnits.Count(copy.BehindEntries)} in {Duration(copy.BehindMs)}",
        "",
        copy is { IsThere: true, Counts: true } ? 0 : 1);

    private static string Duration(long milliseconds) => HumanUnits.Duration(TimeSpan.FromMilliseconds(milliseconds));
}
