using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary>Formats notes about many stores compactly.</summary>
internal static class StoreNotes
{
    private const int MaxNames = 4;

    /// <summary>Returns one line per distinct note, after the names of its stores. A null note is omitted.</summary>
    public static IEnumerable<string> Of(IEnumerable<StoreView> stores, Func<StoreView, string?> note) =>
        from store in stores
        let text = note(store)
        where text is not null
        group store.Name by text into names
        select $"{Names([.. names])}: {names.Key}";

    /// <summary>Returns why a store is not served, and the action that it needs.</summary>
    public static string WhyUnserved(StoreView store) => FleetData.NoteOf(store) ?? $"it is {store.State.ToWord()}";

    private static string Names(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Count > MaxNames ? $" and {HumanUnits.Count(names.Count - MaxNames)} more" : "");
}

/// <summary>Renders the fleet store: a summary, one row per worker, then notes.</summary>
internal static class PartitionTable
{
    /// <param name="data">The view.</param>
    /// <param name="partitions">The partitions to show.</param>
    /// <param name="now">The time of day, for the age of the last backup.</param>
    public static IRenderable Of(DataView data, IReadOnlyList<StoreView> partitions, DateTimeOffset now)
    {
        var states = partitions.CountBy(partition => partition.State).OrderBy(state => state.Key).Select(state => $"{state.Value} {state.Key.ToWord()}");
        var summary = $"fleet store  {CommandLines.Counted(partitions.Count, "partition")}: {string.Join(", ", states)}  ({LastBackup(data, now)})";
        var notes = StoreNotes.Of(partitions, partition => partition.IsServed ? FleetData.NoteOf(partition) : StoreNotes.WhyUnserved(partition)).ToList();
        return new Rows(
        [
            PlainText.Show(summary, new Style(decoration: Decoration.Bold)),
            Table(data, partitions),
            .. notes.Count == 0 ? [] : notes.Select(note => PlainText.Show(note)).Prepend(Text.Empty),
        ]);
    }

    /// <summary>Renders a fleet store that is in PostgreSQL.</summary>
    public static IRenderable OfDatabase(DataView data, DateTimeOffset now) => PlainText.Show(
        $"fleet store  PostgreSQL, schema {data.Schema}: "
            + $"{(data.DatabaseProblem is { } problem ? $"unavailable: {problem}" : "serving")}  ({LastBackup(data, now)})",
        new Style(data.DatabaseProblem is null ? null : Color.Red, decoration: Decoration.Bold));

    private static string LastBackup(DataView data, DateTimeOffset now) =>
        data.LastBackupAt is { } at ? $"last backup {HumanUnits.Duration(now > at ? now - at : TimeSpan.Zero)} ago" : "no backup recorded";

    private static Table Table(DataView data, IReadOnlyList<StoreView> partitions)
    {
        var table = PlainTable.Create(["worker", "state", "primaries", "replicas", "behind", "free"], numbers: ["primaries", "replicas", "behind", "free"]);
        foreach (var worker in data.Workers)
        {
            var primaries = partitions.Count(partition => partition.Primary == worker.Node);
            var replicas = partitions.SelectMany(partition => partition.Replicas).Where(replica => replica.Node == worker.Node).ToList();
            if (primaries + replicas.Count == 0 && (!worker.IsLive || partitions.Count < data.PartitionCount))
                continue;
            var (state, color) = !worker.IsLive ? ("offline", Color.Red) : worker.IsLeaving ? ("leaving", PlainText.Warning) : ("up", Color.Green);
            _ = table.AddRow(
                PlainText.Cell(worker.Node),
                PlainText.Show(state, new Style(color)),
                PlainText.Cell(HumanUnits.Count(primaries)),
                PlainText.Cell(HumanUnits.Count(replicas.Count)),
                PlainText.Cell(HumanUnits.Count(replicas.Sum(replica => replica.BehindEntries))),
                PlainText.Cell(HumanUnits.Bytes(worker.FreeBytes)));
        }

        return table;
    }
}
