using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>One server of a view, formatted for the <c>status</c> table.</summary>
internal sealed record ServerRow
{
    private const int PartsPerLine = 2;

    public required string Node { get; init; }

    /// <summary>State in the manager's registry, for its colour.</summary>
    public required ServerState State { get; init; }

    /// <summary>The state as operators read it.</summary>
    public required string StateWord { get; init; }

    /// <summary>The state with marks for Akka.Cluster membership and data problems: <c>up (unheard, no backup)</c>.</summary>
    public required string StateText { get; init; }

    /// <summary>The address and all client ports, wrapped if there are many.</summary>
    public required string Address { get; init; }

    /// <summary>The client count and its limit.</summary>
    public required string Clients { get; init; }

    /// <summary>The client count as a bar. Empty if the limit is unknown.</summary>
    public required string Bar { get; init; }

    /// <summary>CPU of machine and process.</summary>
    public required string Cpu { get; init; }

    /// <summary>Used and total memory.</summary>
    public required string Memory { get; init; }

    public required string ProcessMemory { get; init; }

    /// <summary>Worker threads, event loops and accept loops.</summary>
    public required string Threads { get; init; }

    /// <summary>Client messages that wait for a worker thread.</summary>
    public required string Queue { get; init; }

    /// <summary>Age of the last report.</summary>
    public required string Age { get; init; }

    /// <summary>Returns the rows of a view, ordered by node id.</summary>
    public static IReadOnlyList<ServerRow> Of(ViewReply view, bool unicode, DataView? data = null) =>
    [
        .. FleetServers.Of(view, data).Select(server => server.Reported is null
            ? WithoutReport(server, server.Node == view.Manager ? "manager" : MarkOf(server.Voter?.Role))
            : Of(server.Reported, server.StateWord, unicode)),
    ];

    // The role of a voter is unknown until it has sent a status.
    private static string MarkOf(int? role) => role switch
    {
        ServerRole.Manager => "manager",
        null => "voter",
        _ => "no report yet",
    };

    /// <summary>Returns the row of a dedicated manager, of a worker that has just connected, or of one that is missing.</summary>
    private static ServerRow WithoutReport(FleetServer server, string mark) => new()
    {
        Node = server.Node,
        State = server.State,
        StateWord = server.StateWord,
        StateText = server.IsLost ? server.StateWord : $"{server.StateWord} ({mark})",
        Address = server.Address ?? HumanUnits.Unknown,
        Clients = HumanUnits.Unknown,
        Bar = "",
        Cpu = HumanUnits.Percents(server.Voter?.CpuUsage, server.Voter?.ProcessCpuUsage),
        Memory = HumanUnits.BytesOf(server.Voter?.MemoryUsed, server.Voter?.MemoryTotal),
        ProcessMemory = HumanUnits.Bytes(server.Voter?.ProcessMemory),
        Threads = HumanUnits.Unknown,
        Queue = HumanUnits.Unknown,
        Age = HumanUnits.Unknown,
    };

    private static ServerRow Of(ServerView server, string word, bool unicode)
    {
        var report = server.Report;
        return new ServerRow
        {
            Node = server.Node,
            State = server.State,
            StateWord = word,
            StateText = word + MarkOf(server),
            Address = AddressOf(server),
            Clients = $"{HumanUnits.Count(report.ClientCount)}/{HumanUnits.Count(report.MaxClientCount)}",
            Bar = Operator.Bar.Of(report.ClientCount, report.MaxClientCount, unicode),
            Cpu = HumanUnits.Percents(report.CpuUsage, report.ProcessCpuUsage),
            Memory = HumanUnits.BytesOf(report.MemoryUsed, report.MemoryTotal),
            ProcessMemory = HumanUnits.Bytes(report.ProcessMemory),
            Threads = $"{report.WorkerCount}/{report.ReaderWriterCount}/{HumanUnits.Count(report.AcceptorCount)}",
            Queue = HumanUnits.Count(report.QueueLength),
            Age = HumanUnits.Duration(TimeSpan.FromMilliseconds(server.LastReport)),
        };
    }

    private static string MarkOf(ServerView server)
    {
        var marks = new[] { MemberMark(server), DataMark(server) }.OfType<string>().Concat(server.Notes.Select(NoteMark)).ToList();
        return marks.Count == 0 ? "" : $" ({string.Join(", ", marks)})";
    }

    /// <summary>Returns the label before the colon. The full note appears below the table.</summary>
    private static string NoteMark(string note) => PlainText.Of(note.Split(':')[0]);

    private static string? MemberMark(ServerView server) => (server.State, server.Member) switch
    {
        (not (ServerState.Unreachable or ServerState.Gone), MemberState.Unreachable) => "unheard",
        (not ServerState.Gone, MemberState.Leaving) => "leaving",
        _ => null,
    };

    /// <summary>Returns the worst state of the server's stores, or null if all are healthy.</summary>
    private static string? DataMark(ServerView server) => server.State is ServerState.Unreachable or ServerState.Gone
        ? null
        : server.Report.Origins.MaxBy(origin => origin.State) switch
        {
            null or { State: OriginState.Serving } => null,
            { State: OriginState.Degraded, Copies.Count: 0 } => "no backup",
            { State: var worst } => $"data {worst.ToWord()}",
        };

    private static string AddressOf(ServerView server)
    {
        IReadOnlyList<int> ports = server.Report switch
        {
            { Ports.Count: > 0 } report => report.Ports,
            { Port: > 0 } report => [report.Port],
            _ => [],
        };
        var ip = PlainText.Of(server.Ip);
        var host = ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]:" : $"{ip}:";
        return host
            + (ports.Count == 0
                ? HumanUnits.Unknown
                : string.Join($",\n{new string(' ', host.Length)}", Ranges(ports).Chunk(PartsPerLine).Select(parts => string.Join(',', parts))));
    }

    /// <summary>Formats ports in order, with three or more consecutive ones as <c>9090-9094</c>.</summary>
    private static IEnumerable<string> Ranges(IReadOnlyList<int> ports)
    {
        for (var first = 0; first < ports.Count;)
        {
            var last = first;
            while (last + 1 < ports.Count && ports[last + 1] == ports[last] + 1)
                last++;
            if (last - first < 2)
                last = first;
            var text = ports[first].ToString(CultureInfo.InvariantCulture);
            yield return last == first ? text : string.Create(CultureInfo.InvariantCulture, $"{text}-{ports[last]}");
            first = last + 1;
        }
    }
}

/// <summary>
/// A row of the voter table in <c>status</c>. <paramref name="Promised"/> is the voter's highest promised epoch.
/// </summary>
internal sealed record VoterRow(string Node, string Address, string Link, string Promised, string Notes, bool IsHealthy)
{
    /// <summary>Returns the voters in the order in which they stand for election.</summary>
    public static IReadOnlyList<VoterRow> Of(ViewReply view) => [.. view.Voters.Select(voter => Of(voter, view))];

    private static VoterRow Of(VoterView voter, ViewReply view) => new(
        PlainText.Of(voter.Node ?? HumanUnits.Unknown),
        voter.Address,
        voter.Linked ? "linked" : "no link",
        voter.Promised is { } promised ? promised.ToString(CultureInfo.InvariantCulture) : HumanUnits.Unknown,
        PlainText.Of(string.Join("; ", Remarks(voter, view))),
        FleetServers.StateOf(voter) == ServerState.Up && voter.Admitted != false);

    private static IEnumerable<string> Remarks(VoterView voter, ViewReply view)
    {
        // Only admitted voters can readmit another, and a new fleet has none.
        var isNewFleet = !view.Voters.Any(other => other.Admitted == true);
        if (voter.Admitted == false)
            yield return isNewFleet ? "not admitted (waiting for all voters)" : $"not admitted (readmit {voter.Node ?? voter.Address})";
        if (voter is { Lease: > 0 and var lease, Holder: { } holder })
            yield return $"bound to {NameOf(holder, view)} for {Duration(lease)}";
        if (voter.Silent is > 0 and var silent)
            yield return $"silent for {Duration(silent)}";
        if (voter.Seen is > FleetServers.VoterLateAfterMs and var seen)
            yield return $"last seen {Duration(seen)} ago";
        if (voter is { Seen: null, Linked: false })
            yield return "never seen";
    }

    private static string NameOf(string address, ViewReply view) =>
        view.Voters.FirstOrDefault(voter => voter.Address == address)?.Node ?? address;

    private static string Duration(long milliseconds) => HumanUnits.Duration(TimeSpan.FromMilliseconds(milliseconds));
}

/// <summary>Renders a fraction as a small bar.</summary>
internal static class Bar
{
    public const int Width = 8;

    /// <summary>Fills at least one cell for any positive part, and all cells only for the whole. Empty without a whole.</summary>
    public static string Of(long part, long? whole, bool unicode)
    {
        if (whole is not > 0)
            return "";
        var filled = part <= 0 ? 0
            : part >= whole ? Width
            : (int)Math.Clamp(part * Width / whole.Value, 1, Width - 1);
        return unicode
            ? new string('█', filled) + new string('░', Width - filled)
            : new string('#', filled) + new string('.', Width - filled);
    }
}

/// <summary>Formats numbers for display. An unknown value is a dash, never 0.</summary>
internal static class HumanUnits
{
    public const string Unknown = "-";

    private static readonly string[] ByteUnits = ["B", "KiB", "MiB", "GiB", "TiB"];

    /// <summary>A count with thousands separators: <c>12,345</c>.</summary>
    public static string Count(long? count) => count?.ToString("N0", CultureInfo.InvariantCulture) ?? Unknown;

    /// <summary>Bytes in the largest binary unit that fits: <c>1.5 GiB</c>.</summary>
    public static string Bytes(long? bytes) => bytes is { } known ? $"{In(known, UnitOf(known))} {ByteUnits[UnitOf(known)]}" : Unknown;

    /// <summary>A part of a whole in the unit of the whole: <c>1.2/7.8 GiB</c>.</summary>
    public static string BytesOf(long? part, long? whole) => (part, whole) switch
    {
        (null, null) => Unknown,
        (_, null) => Bytes(part),
        ({ } used, { } total) => $"{In(used, UnitOf(total))}/{Bytes(total)}",
        _ => $"{Unknown}/{Bytes(whole)}",
    };

    /// <summary>Percent without decimals: <c>23 %</c>.</summary>
    public static string Percent(double? percent) => percent is { } known ? $"{Whole(known)} %" : Unknown;

    /// <summary>Two percentages without their sign: <c>23/5</c>.</summary>
    public static string Percents(double? first, double? second) =>
        first is null && second is null ? Unknown : $"{Whole(first)}/{Whole(second)}";

    /// <summary>A duration: <c>0.4 s</c>, <c>59 s</c>, <c>12 min</c>, <c>3 h</c>, <c>2 d</c>.</summary>
    public static string Duration(TimeSpan time) => time switch
    {
        { TotalSeconds: < 9.95 } => Invariant($"{time.TotalSeconds:0.0} s"),
        { TotalSeconds: < 60 } => Invariant($"{Math.Floor(time.TotalSeconds):0} s"),
        { TotalMinutes: < 60 } => Invariant($"{Math.Floor(time.TotalMinutes):0} min"),
        { TotalHours: < 48 } => Invariant($"{Math.Floor(time.TotalHours):0} h"),
        _ => Invariant($"{Math.Floor(time.TotalDays):0} d"),
    };

    private static int UnitOf(long bytes)
    {
        var unit = 0;
        for (var rest = bytes; rest >= 1024 && unit < ByteUnits.Length - 1; rest /= 1024)
            unit++;
        return unit;
    }

    private static string In(long bytes, int unit)
    {
        var value = bytes / Math.Pow(1024, unit);
        return value.ToString(unit > 0 && value < 99.95 ? "0.0" : "0", CultureInfo.InvariantCulture);
    }

    private static string Whole(double? percent) => percent?.ToString("0", CultureInfo.InvariantCulture) ?? Unknown;

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
