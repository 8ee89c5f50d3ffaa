using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ClusterActors.Node.Operator;

/// <summary>Renders a view of the fleet: a headline, one row per server, then one row per voter.</summary>
internal static class StatusTable
{
    private const int MinNameWidth = 16;

    public static IRenderable Of(ViewReply view, int width, bool unicode, DataView? data = null)
    {
        var nameLimit = Math.Max(MinNameWidth, width / 4);
        var rows = ServerRow.Of(view, unicode, data).Select(row => row with { Node = PlainText.Of(Shortened(row.Node, nameLimit, unicode)) }).ToList();
        var parts = new List<IRenderable> { PlainText.Show(Headline(view, width, data), new Style(decoration: Decoration.Bold)) };
        if (rows.Count > 0)
            parts.Add(Servers(rows, width));
        parts.AddRange(Notes(view));
        if (ProgramRow.Of(view, data) is { Count: > 0 } programs)
            parts.AddRange([Text.Empty, Programs(programs, nameLimit, unicode)]);
        if (VoterRow.Of(view) is { Count: > 0 } voters)
            parts.AddRange([Text.Empty, Voters(voters, nameLimit, unicode)]);
        return new Rows(parts);
    }

    /// <summary>Formats the manager, the leader and the totals of servers and clients, on one line if they fit.</summary>
    public static string Headline(ViewReply view, int width, DataView? data = null)
    {
        var (who, what) = (PlainText.Of($"manager {view.Manager}{Authority(view)}"), $"{Servers(ServerRow.Of(view, unicode: false, data))}{Clients(view)}");
        return who.Length + what.Length + StatusColumn.Gap <= width ? $"{who}  {what}" : $"{who}\n{what}";
    }

    /// <summary>Formats the leader and its tenure, or why there is none. Empty if the manager reports neither.</summary>
    private static string Authority(ViewReply view)
    {
        var (node, isReported) = (view.Authority is { Length: > 0 } name ? name : null, view.Why is not null || view.Voters.Count > 0);
        if (node is null && view.Holder is null)
            return isReported ? $"  no leader: {view.Why?.TrimEnd('.') ?? "none is elected"}" : "";
        var address = (node, view.Holder) switch
        {
            (_, null) => "",
            (null, { } only) => only,
            var (_, behind) => $" at {behind}",
        };
        var since = view.SinceMs is { } ms ? $", for {HumanUnits.Duration(TimeSpan.FromMilliseconds(ms))}" : "";
        return string.Create(CultureInfo.InvariantCulture, $"  leader {node}{address} (epoch {view.Epoch}{since})");
    }

    /// <summary>Shortens a name in the middle, because the names in a fleet often share a prefix or a suffix.</summary>
    public static string Shortened(string name, int limit, bool unicode)
    {
        var gap = unicode ? "…" : "..";
        if (name.Length <= limit)
            return name;
        var tail = (limit - gap.Length) / 2;
        return string.Concat(name.AsSpan(0, limit - gap.Length - tail), gap, name.AsSpan(name.Length - tail));
    }

    private static string Servers(IReadOnlyList<ServerRow> rows)
    {
        if (rows.Count == 0)
            return "no servers";
        var states = rows.OrderBy(row => row.State).GroupBy(row => row.StateWord).Select(group => $"{group.Count()} {group.Key}");
        return $"{rows.Count} {(rows.Count == 1 ? "server" : "servers")}: {string.Join(", ", states)}";
    }

    private static string Clients(ViewReply view)
    {
        // The last client count of a lost server is stale.
        var serving = FleetServers.Of(view, data: null).Where(server => server is { Reported: not null, IsLost: false }).ToList();
        if (serving.Count == 0)
            return "";
        var limits = serving.ConvertAll(server => server.LacksPort ? 0 : (long?)server.Reported!.Report.MaxClientCount);
        var of = limits.TrueForAll(limit => limit is null) ? HumanUnits.Unknown : $"{HumanUnits.Count(limits.Sum())}{(limits.Contains(null) ? "+" : "")}";
        return $"  {HumanUnits.Count(serving.Sum(server => (long)server.Reported!.Report.ClientCount))}/{of} clients";
    }

    private static Table Servers(IReadOnlyList<ServerRow> rows, int width)
    {
        var columns = StatusColumn.SelectForWidth(rows, width);
        var table = PlainTable.Create([.. columns.Select(column => column.Header)], columns.Where(column => column.IsNumber).Select(column => column.Header));
        foreach (var row in rows)
            _ = table.AddRow(columns.Select(column => PlainText.Cell(column.Cell(row), StyleOf(column, row))));
        return table;
    }

    /// <summary>Renders the notes that explain the marks after a state.</summary>
    private static IEnumerable<IRenderable> Notes(ViewReply view) =>
        from server in view.Nodes.OrderBy(server => server.Node, StringComparer.Ordinal)
        from note in server.Notes
        select PlainText.Show($"{server.Node} {note}", new Style(PlainText.Warning));

    private static Table Programs(IReadOnlyList<ProgramRow> programs, int nameLimit, bool unicode)
    {
        var table = PlainTable.Create(["program", "role", "version", "handler", "uptime"], numbers: ["uptime"]);
        foreach (var program in programs)
        {
            string[] cells = [Shortened(program.Node, nameLimit, unicode), program.Role, program.Release, program.Handler, program.Uptime];
            _ = table.AddRow(cells.Select(cell => PlainText.Show(cell)));
        }

        return table;
    }

    private static Table Voters(IReadOnlyList<VoterRow> voters, int nameLimit, bool unicode)
    {
        var table = PlainTable.Create(["voter", "address", "link", "promised", ""], numbers: ["promised"], wrapsLast: true);
        foreach (var voter in voters)
        {
            var style = voter.IsHealthy ? Style.Plain : new Style(PlainText.Warning);
            string[] cells = [Shortened(voter.Node, nameLimit, unicode), voter.Address, voter.Link, voter.Promised, voter.Notes];
            _ = table.AddRow(cells.Select(cell => PlainText.Show(cell, style)));
        }

        return table;
    }

    private static Style StyleOf(StatusColumn column, ServerRow row) => (column.Title, row.State) switch
    {
        ("state", ServerState.Up) => new Style(Color.Green),
        ("state", ServerState.Late or ServerState.Draining) => new Style(PlainText.Warning),
        ("state", ServerState.Unreachable) => new Style(Color.Red),
        (_, ServerState.Unreachable or ServerState.Gone) => new Style(Color.Grey),
        _ => Style.Plain,
    };
}

/// <summary>A column of <c>status</c>.</summary>
/// <param name="Group">The first header line, often empty.</param>
/// <param name="Title">The second header line.</param>
/// <param name="Rank">On a narrow terminal, lower ranks take priority. Rank 0 is always shown.</param>
/// <param name="Cell">Returns the text for a server.</param>
/// <param name="IsNumber">Whether the column is right-aligned.</param>
internal sealed record StatusColumn(string Group, string Title, int Rank, Func<ServerRow, string> Cell, bool IsNumber = false)
{
    /// <summary>Spaces between two columns.</summary>
    public const int Gap = 2;

    private static readonly StatusColumn[] All =
    [
        new("", "node", 0, row => row.Node),
        new("", "state", 0, row => row.StateText),
        new("", "address", 3, row => row.Address),
        new("", "clients", 0, row => row.Clients, IsNumber: true),
        new("", "", 7, row => row.Bar),
        new("cpu %", "all/own", 0, row => row.Cpu, IsNumber: true),
        new("memory", "used/total", 4, row => row.Memory, IsNumber: true),
        new("", "own", 6, row => row.ProcessMemory, IsNumber: true),
        new("threads/", "loops/acc", 2, row => row.Threads, IsNumber: true),
        new("", "queue", 5, row => row.Queue, IsNumber: true),
        new("", "report", 1, row => row.Age, IsNumber: true),
    ];

    public string Header => $"{Group}\n{Title}";

    /// <summary>Returns the columns that fit the terminal, in display order.</summary>
    public static IReadOnlyList<StatusColumn> SelectForWidth(IReadOnlyList<ServerRow> rows, int width)
    {
        var room = width + Gap;
        var chosen = new HashSet<StatusColumn>();
        foreach (var column in All.OrderBy(column => column.Rank))
        {
            var needed = column.WidthFor(rows) + Gap;
            if (column.Rank > 0 && needed > room)
                continue;
            room -= needed;
            _ = chosen.Add(column);
        }

        return [.. All.Where(chosen.Contains)];
    }

    private int WidthFor(IReadOnlyList<ServerRow> rows) =>
        Math.Max(Math.Max(Group.Length, Title.Length), rows.Max(row => Cell(row).Split('\n').Max(line => line.Length)));
}
