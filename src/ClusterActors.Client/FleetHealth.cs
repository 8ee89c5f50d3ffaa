using System.Globalization;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using static System.FormattableString;

namespace ClusterActors.Client;

/// <summary>How much a <see cref="FleetProblem"/> matters. A fleet with only <see cref="Info"/> is well.</summary>
internal enum Severity
{
    Info,
    Warning,
    Error,
}

/// <summary>Something that an operator should know.</summary>
/// <param name="Level">Its severity.</param>
/// <param name="Text">A sentence without a final period. With a <paramref name="Node"/>, that server is its subject and is left out.</param>
/// <param name="Node">The server that it concerns, if it concerns only one.</param>
internal sealed record FleetProblem(Severity Level, string Text, string? Node = null)
{
    /// <summary>The local store that it concerns.</summary>
    public string? Store { get; init; }

    /// <summary>The panel of the dashboard that has the details.</summary>
    public string? Section { get; init; }

    public string Sentence => Node is null ? Text : $"{Node} {Text}";
}

/// <summary>Decides whether the servers, the leader, the data and the application are well, for <c>status</c>, the HTTP API and the dashboard. Pure.</summary>
/// <param name="Servers">Every server.</param>
/// <param name="Voting">The number of voters that can vote now; null if the view has no voters.</param>
/// <param name="Problems">The most severe first. At the same level, those of the whole fleet come first.</param>
internal sealed record FleetHealth(IReadOnlyList<FleetServer> Servers, int? Voting, IReadOnlyList<FleetProblem> Problems)
{
    private const double NearlyFull = 0.9;
    private const long LowDiskBytes = 1L << 30;
    private const int MaxNames = 12;

    public Severity Level => Problems.Count == 0 ? Severity.Info : Problems[0].Level;

    /// <param name="view">A manager's view of the servers.</param>
    /// <param name="data">The leader's view of the data, if there is one.</param>
    /// <param name="dataError">Why that view is missing.</param>
    /// <param name="application">The hubs, rooms, jobs and projections.</param>
    public static FleetHealth Of(ViewReply view, DataView? data = null, string? dataError = null, ApplicationHealth? application = null)
    {
        var servers = FleetServers.Of(view, data);
        int? voting = view.Voters.Count == 0 ? null : view.Voters.Count(CanVote);
        var workers = view.Nodes.Count(server => server.State != ServerState.Gone);
        List<FleetProblem> problems = [.. OfLeadership(view, voting), .. OfCapacity(servers), .. servers.SelectMany(server => OfServer(server, workers))];
        if (dataError is not null && HasLeader(view))
            problems.Add(new(Severity.Warning, $"The state of the data is unknown: {dataError.TrimEnd('.')}"));
        if (data?.FoundingProblem is { } founding)
            problems.Insert(0, new(Severity.Error, $"Nothing can be stored yet: {founding}"));
        if (data is not null)
            problems = [.. problems, .. OfData(data, problems)];
        problems.AddRange(application?.ProblemsOf(servers) ?? []);
        return new(servers, voting, [.. problems.OrderByDescending(problem => problem.Level).ThenBy(problem => problem.Node is not null)]);
    }

    public static bool HasLeader(ViewReply view) => !string.IsNullOrEmpty(view.Authority) || view.Holder is not null;

    public static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    public static string Count(long number, string noun) => $"{Number(number)} {noun}{(number == 1 ? "" : "s")}";

    public static string Duration(long ms) => ms < 120_000 ? Invariant($"{ms / 1000} s") : Invariant($"{ms / 60_000} min");

    private static bool CanVote(VoterView voter) => FleetServers.StateOf(voter) == ServerState.Up && voter is { Admitted: not false, Silent: not > 0 };

    private static IEnumerable<FleetProblem> OfLeadership(ViewReply view, int? voting)
    {
        var isStandalone = view is { Nodes: [{ ClustersPort: 0 }], Voters.Count: 0 };
        if (!HasLeader(view) && !isStandalone)
            yield return new(Severity.Error, $"No leader{Because(view.Why)}");
        if (view.Voters.Count > 2 && voting == (view.Voters.Count / 2) + 1)
            yield return new(Severity.Warning, "The fleet has no leader if one more voter fails");
        var remedy = view.Voters.Any(voter => voter.Admitted == true) ? "it is readmitted" : "all voters have started";
        foreach (var voter in view.Voters.Where(voter => voter.Admitted == false))
            yield return new(Severity.Warning, $"cannot vote until {remedy}", voter.Node ?? voter.Address);
    }

    private static IEnumerable<FleetProblem> OfCapacity(IReadOnlyList<FleetServer> servers)
    {
        // An application with neither hubs nor ports has no clients. Its instances count only if no other worker is meant to have any.
        var workers = servers.Where(server => server.Reported is { } reported && ServerRole.IsWorker(reported.Role)).ToList();
        var forClients = workers.FindAll(worker => worker.State != ServerState.Gone && (!worker.IsApplication || worker.Reported!.Report.Hosted));
        var open = (forClients.Count > 0 ? forClients : workers).FindAll(worker => worker is { State: ServerState.Up, LacksPort: false });
        if (open.Count == 0)
            yield return new(Severity.Error, "No worker accepts clients");
        else if (open.TrueForAll(worker => worker.Reported!.Report is var report && report.ClientCount >= report.MaxClientCount))
            yield return new(Severity.Error, "Every worker is full");
    }

    private static IEnumerable<FleetProblem> OfServer(FleetServer server, int workers)
    {
        var found = server is { Reported: { } reported, IsLost: false }
            ? [OfState(server), OfClients(server, reported.Report), .. reported.Report.Origins.Select(store => OfStore(server.Node, store, workers)),
                .. reported.Notes.Select(OfNote)]
            : new[] { OfState(server) };
        return found.OfType<FleetProblem>().Select(problem => problem with { Node = server.Node });
    }

    private static FleetProblem? OfState(FleetServer server) => server switch
    {
        { IsOnlyRemembered: true } => new(Severity.Warning, "has not reported since the manager started"),
        { State: ServerState.Unreachable } => new(Severity.Error, "cannot be reached"),
        { State: ServerState.Late } => new(Severity.Warning, $"has not reported for {Duration(server.Reported?.LastReport ?? server.Voter?.Seen ?? 0)}"),
        { HasLeft: true } => new(Severity.Info, "has left"),
        { HasLeft: false } => new(Severity.Error, $"is lost. If it will not return, run 'decommission {server.Node}'"),
        { State: ServerState.Gone } => new(Severity.Warning, "is gone"),
        { State: ServerState.Draining, Reported.Report: { } report } => new(Severity.Warning, report switch
        {
            { Starting: true } => "is starting",
            { LastResort: true } => "is not ready, and gets only the clients that no other worker can take",
            { NotReady: true } => "is not ready, and gets no new clients until it can write",
            { ClientCount: > 0 } => $"is draining, {Count(report.ClientCount, "client")} left",
            _ => "is drained and gets no new clients",
        }),
        _ => null,
    };

    private static FleetProblem? OfClients(FleetServer server, ServerReport report)
    {
        // The ports of a worker that starts or stops are closed too.
        if (server.LacksPort)
            return report is { Starting: false, NotReady: false } ? new(Severity.Warning, "has no open client port") : null;
        if (report.MaxClientCount is not { } max || report.ClientCount < max * NearlyFull)
            return null;
        return new(Severity.Warning, Invariant($"is {(report.ClientCount < max ? "nearly " : "")}full: {report.ClientCount:N0} of {Count(max, "client")}"));
    }

    private static FleetProblem? OfStore(string node, OriginView origin, int workers)
    {
        var store = origin.Origin == node ? "its store" : $"store {origin.Origin}";
        FleetProblem? problem = origin.State switch
        {
            OriginState.Broken => new(Severity.Error, $"does not serve {store}, which is damaged{Because(origin.Why)}"),
            OriginState.Waiting => new(Severity.Error, $"rejects writes to {store}{Because(origin.Why)}"),
            OriginState.Restoring => new(Severity.Warning, $"is restoring {store}{Progress(origin)}"),
            OriginState.Degraded when workers < 2 => new(Severity.Info, $"has no replica of {store} until another worker joins"),
            OriginState.Degraded => new(Severity.Warning, $"has too few replicas of {store}{Because(origin.Why)}"),
            _ => null,
        };
        return problem is null ? null : problem with { Store = origin.Origin };
    }

    // A note is a label, a colon and a sentence.
    private static FleetProblem OfNote(string note) => new(
        note.StartsWith("moving clients:", StringComparison.Ordinal) ? Severity.Info : Severity.Warning, note.Split(':', 2)[^1].Trim());

    /// <summary>Returns the problems of the data, without those that a server has <paramref name="reported"/> as at least as severe.</summary>
    private static IEnumerable<FleetProblem> OfData(DataView data, List<FleetProblem> reported)
    {
        if (data.DatabaseProblem is not null)
            yield return new(Severity.Error, "PostgreSQL is unavailable");
        foreach (var stores in data.Partitions.Where(IsNews).GroupBy(store => store.State))
            yield return Summary(stores, $"{Number(stores.Count())} of {Count(data.Partitions.Count, "partition")}");
        foreach (var stores in data.LocalStores.Where(IsNews).GroupBy(store => store.State))
            yield return Summary(stores, $"Local store{(stores.Count() > 1 ? "s" : "")} {Names([.. stores.Select(store => store.Name)])}");
        foreach (var worker in data.Workers.Where(worker => worker is { IsLive: true, FreeBytes: < LowDiskBytes }))
            yield return new(Severity.Warning, Invariant($"has only {worker.FreeBytes >> 20} MiB of free disk"), worker.Node);

        bool IsNews(StoreView store) =>
            store.State != OriginState.Serving && !reported.Exists(problem => problem.Store == store.Name && problem.Level >= LevelOf(store.State, data));

        FleetProblem Summary(IGrouping<OriginState, StoreView> stores, string subject) =>
            new(LevelOf(stores.Key, data), $"{subject} {Predicate(stores.Key, isPlural: stores.Count() > 1)}");
    }

    // A single worker cannot have replicas. Shortly after a change of leader, a worker that seems to be missing may only be late.
    private static Severity LevelOf(OriginState state, DataView data) => state switch
    {
        OriginState.Degraded => data.Workers.Count(worker => worker.IsLive) < 2 ? Severity.Info : Severity.Warning,
        OriginState.Waiting or OriginState.Broken when data.IsSettled => Severity.Error,
        _ => Severity.Warning,
    };

    private static string Predicate(OriginState state, bool isPlural)
    {
        var (be, have) = isPlural ? ("are", "have") : ("is", "has");
        return state switch
        {
            OriginState.Degraded => $"{have} too few replicas",
            OriginState.Restoring => $"{be} being restored",
            OriginState.Waiting => $"{be} unavailable",
            OriginState.Broken => $"{be} damaged",
            _ => $"{have} an unknown state",
        };
    }

    private static string Progress(OriginView origin) =>
        origin is { ProgressDone: { } done, ProgressAll: > 0 and var all } ? Invariant($", {100 * done / all} % done") : "";

    private static string Because(string? why) => why is null ? "" : $": {why.TrimEnd('.')}";

    private static string Names(string[] names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Length > MaxNames ? $" and {Number(names.Length - MaxNames)} more" : "");
}
