using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Core;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Registry;

/// <summary>Chooses the worker for a client.</summary>
/// <remarks>
/// Without a key, it draws two workers and takes the less loaded one. The cost is independent of the fleet size, and a burst of
/// requests between two reports does not all go to one worker. A drawn worker that turns out to be late is removed from the
/// eligible set and the draw is repeated; its next report adds it again, which amortises the cost. Workers that clients do not
/// seem to reach (<see cref="ClaimWatch"/>) come last, and are probed occasionally.
/// </remarks>
internal static class AllocationPolicy
{
    /// <summary>On average, one in this many requests probes a doubtful worker.</summary>
    private const int RequestsPerTrial = 10;

    /// <summary>The most workers that one request compares while clients are being moved.</summary>
    private const int MaxCompared = 64;

    /// <summary>
    /// Returns the choice, or null if no worker has room, and the state with late workers marked. Leases must have been
    /// expired up
    /// to <paramref name="now"/>.
    /// </summary>
    /// <remarks>
    /// Workers in <paramref name="avoided"/> are a last resort. Those in <paramref name="impossible"/> are never chosen.
    /// </remarks>
    public static (ManagerState State, Choice? Choice) Choose(
        ManagerState state, string? key, ImmutableArray<string> avoided, ImmutableArray<string> impossible, TimeSpan now, Random random)
    {
        // Do not use a client that has already failed once as a probe.
        if (avoided.IsEmpty && impossible.IsEmpty && state.Registry is { SuspectWorkers.Count: > 0, Eligible.Count: > 0 } && random.Next(RequestsPerTrial) == 0)
        {
            (state, var trial) = Try(state, key, now, random);
            if (trial is not null)
                return (state, trial);
        }

        // A doubtful or avoided worker is better than none, because the fault may be in the client's network.
        Choice? choice = null;
        var either = avoided.AddRange(impossible);
        foreach (var (isDoubtful, without) in (ReadOnlySpan<(bool, ImmutableArray<string>)>)
            [(false, either), (true, either), (false, impossible), (true, impossible)])
        {
            (state, choice) = key is null ? Draw(state, isDoubtful, without, now, random) : Prefer(state, isDoubtful, Rendezvous.Hash(key), without, now);
            if (choice is not null)
                break;
        }

        choice ??= LastResort(state, key, impossible, now);
        return (state, choice is null ? null : choice with { Avoided = avoided });
    }

    /// <summary>Picks a worker that is starting, stopping or impaired, so that a state that all workers share refuses no client.</summary>
    private static Choice? LastResort(ManagerState state, string? key, ImmutableArray<string> impossible, TimeSpan now)
    {
        if (state.Registry.CountOf(Eligibility.Starting) + state.Registry.CountOf(Eligibility.NotReady) == 0)
            return null;
        var workers = state.Registry.Servers.Where(server =>
            server.Report.LastResort && !impossible.Contains(server.Node) && server.HasCapacityDespiteDraining(state.Settings, now));
        var chosen = key is null
            ? workers.MinBy(server => server.Load(state.Settings))
            : workers.MaxBy(server => Rendezvous.Score(Rendezvous.Hash(key), server.Hash));
        return chosen is null ? null : new Choice(chosen, null, ChoiceReason.LastResort);
    }

    /// <summary>Picks a doubtful worker without outstanding leases. With a key, it must also rank highest for the key.</summary>
    private static (ManagerState State, Choice? Choice) Try(ManagerState state, string? key, TimeSpan now, Random random)
    {
        (state, var choice) = key is null ? Draw(state, isDoubtful: true, [], now, random) : Prefer(state, isDoubtful: true, Rendezvous.Hash(key), [], now);
        if (choice is not { Chosen: { Leases.IsEmpty: true } worker })
            return (state, null);
        if (key is not null)
        {
            (state, var usual) = Prefer(state, isDoubtful: false, Rendezvous.Hash(key), [], now);
            var hash = Rendezvous.Hash(key);
            if (usual is not null && Rendezvous.Score(hash, usual.Chosen.Hash) > Rendezvous.Score(hash, worker.Hash))
                return (state, null);
        }

        return (state, new Choice(worker, null, ChoiceReason.Trial));
    }

    private static EligibleWorkers Workers(ManagerState state, bool isDoubtful, ImmutableArray<string> without) =>
        without.Aggregate(isDoubtful ? state.Registry.SuspectWorkers : state.Registry.Eligible, (workers, node) => workers.Remove(node));

    private static (ManagerState State, Choice? Choice) Draw(ManagerState state, bool isDoubtful, ImmutableArray<string> without, TimeSpan now, Random random)
    {
        while (Workers(state, isDoubtful, without) is { Count: > 0 } workers)
        {
            var first = state.Registry.MovingCount > 0 ? LeastLoaded(state, workers, random.Next(workers.Count)) : random.Next(workers.Count);
            var second = workers.Count == 1 ? first : Second(workers.Count, first, random);
            var next = Confirm(Confirm(state, workers[first], now), workers[second], now);
            if (ReferenceEquals(next, state))
            {
                var one = Find(next, workers[first]);
                return (next, first == second
                    ? new Choice(one, null, ChoiceReason.OnlyOne)
                    : Compare(one, Find(next, workers[second]), next.Settings, random));
            }
            state = next;
        }
        return (state, null);
    }

    /// <summary>
    /// Returns the position of the least loaded worker near <paramref name="start"/>. Two random workers would often miss the one
    /// that a move is meant to fill, and the clients would have to move again.
    /// </summary>
    private static int LeastLoaded(ManagerState state, EligibleWorkers workers, int start) => Enumerable.Range(start, Math.Min(workers.Count, MaxCompared))
        .Select(position => position % workers.Count)
        .MinBy(position => Find(state, workers[position]).Load(state.Settings));

    /// <summary>Returns a uniformly random position other than the first.</summary>
    private static int Second(int count, int first, Random random)
    {
        var second = random.Next(count - 1);
        return second < first ? second : second + 1;
    }

    private static Choice Compare(ServerEntry one, ServerEntry two, ManagerSettings settings, Random random)
    {
        var byLoad = one.Load(settings).CompareTo(two.Load(settings));
        if (byLoad != 0)
            return Take(byLoad < 0, ChoiceReason.Load);
        if (one.Report.CpuUsage is { } cpuOfOne && two.Report.CpuUsage is { } cpuOfTwo && cpuOfOne != cpuOfTwo)
            return Take(cpuOfOne < cpuOfTwo, ChoiceReason.Cpu);
        return Take(random.Next(2) == 0, ChoiceReason.TieBreak);

        Choice Take(bool first, ChoiceReason ground) => first ? new(one, two, ground) : new(two, one, ground);
    }

    private static (ManagerState State, Choice? Choice) Prefer(
        ManagerState state, bool isDoubtful, ulong key, ImmutableArray<string> without, TimeSpan now)
    {
        ServerEntry? best = null;
        var highest = ulong.MinValue;
        foreach (var worker in Workers(state, isDoubtful, without).All)
        {
            var score = Rendezvous.Score(key, worker.Hash);
            if (best is not null && score <= highest)
                continue;
            var next = Confirm(state, worker.Node, now);
            if (!ReferenceEquals(next, state))
            {
                state = next;
                continue;
            }

            best = Find(state, worker.Node);
            highest = score;
        }
        return (state, best is null ? null : new Choice(best, null, ChoiceReason.Key));
    }

    private static ManagerState Confirm(ManagerState state, string node, TimeSpan now) => state.Refresh(Find(state, node), now);

    private static ServerEntry Find(ManagerState state, string node) => state.Registry.Find(node)
        ?? throw new InvalidOperationException($"{node} is among the eligible workers and not in the registry");
}

/// <summary>Answers a request for a worker with a lease or a refusal.</summary>
/// <remarks>
/// A lease counts against its worker until it expires or a report lists it as claimed; that report already counts the client.
/// CshBBrain servers never list leases, so their clients count twice until the lease expires, which errs toward fewer clients.
/// </remarks>
internal static class Allocation
{
    /// <summary>The maximum key length, in UTF-16 code units.</summary>
    public const int MaxKeyLength = 256;

    private static readonly ImmutableArray<Eligibility> ReasonsAgainst =
    [
        Eligibility.Full, Eligibility.Starting, Eligibility.NotReady, Eligibility.Draining, Eligibility.Late, Eligibility.Unreachable, Eligibility.NoPort,
    ];

    /// <summary>Decides one request. The cost grows with the fleet only for a key, an origin or an explanation.</summary>
    /// <remarks>Calls <paramref name="newToken"/> once if it grants a lease.</remarks>
    public static AllocationDecision Decide(
        ManagerState state, Allocate request, TimeSpan now, Random random, Func<string> newToken)
    {
        var key = string.IsNullOrEmpty(request.Key) ? null : request.Key;
        if (key?.Length > MaxKeyLength)
            return new(state, new AllocationRefused("bad-request", $"a key has at most {MaxKeyLength} characters", []), null);

        var current = state.ExpireLeases(now);
        ImmutableArray<string> impossible = request.IsSecure ? [.. WithoutTls(current.Registry)] : [];

        // A key or an origin selects its own worker, and a client that names unreachable workers needs no guess.
        var (claims, skipped) = key is null && request is { Origin: null, Avoid.IsEmpty: true }
            ? current.Claims.TakeMissed(request.From, now)
            : (current.Claims, []);
        var (next, choice) = request.Origin is { } origin
            ? (current, StorePrimaries.Choose(current, origin, now))
            : AllocationPolicy.Choose(current, key, request.Avoid.AddRange(skipped), impossible, now, random);
        if (request.IsSecure && choice is { Chosen.IsSecure: false })
            choice = null;
        ImmutableArray<AllocationCandidate> explain =
            request.Explain ? AllocationExplanation.Of(next, key, choice, now) : [];
        if (choice is not { Chosen: var worker })
        {
            var why = !impossible.IsEmpty
                ? NoTls(impossible)
                : request.Origin is null ? ExplainNoWorker(next.Registry) : StorePrimaries.ExplainNoPrimary(next, request.Origin, now);
            return new(next, new AllocationRefused("no-capacity", why, explain), null);
        }

        var token = newToken();
        var (port, url) = worker.NextEndpoint(request.IsSecure);
        var granted = new AllocationGranted(worker.Node, worker.Server.Ip, port, token, next.Settings.LeaseTime, explain) { Url = url };
        return new((next with { Claims = claims }).Reserve(worker, token, request.From, skipped, now), granted, choice);
    }

    private static IEnumerable<string> WithoutTls(ServerRegistry registry) =>
        from server in registry.Servers
        where !server.IsSecure
            && server is { Eligibility: Eligibility.Eligible or Eligibility.Suspect }
                or { Eligibility: Eligibility.Starting or Eligibility.NotReady, Report.LastResort: true }
        select server.Node;

    private static string NoTls(ImmutableArray<string> without) =>
        "no worker can accept a client that requires TLS: "
            + $"{without[0]}{(without.Length > 1 ? " and others have" : " has")} no TLS port (set tls or publicAddress on the worker)";

    /// <summary>Uses the registry's counts per standing, so it does not scan the servers.</summary>
    private static string ExplainNoWorker(ServerRegistry registry)
    {
        var reasons = ReasonsAgainst.Where(standing => registry.CountOf(standing) > 0).ToArray();
        if (reasons.Length == 0)
            return "no worker can take a client: 0 workers are known to this manager";
        var workers = reasons.Sum(registry.CountOf);
        var parts = string.Join(", ", reasons.Select(standing =>
            string.Create(CultureInfo.InvariantCulture, $"{registry.CountOf(standing)} {standing.ToWords()}")));
        return string.Create(CultureInfo.InvariantCulture,
            $"no worker can take a client: {workers} {(workers == 1 ? "worker is" : "workers are")} known, of which {parts}");
    }
}

/// <summary>The next state and the reply for a request. <paramref name="Choice"/> is set if a worker was granted.</summary>
internal sealed record AllocationDecision(ManagerState State, IAllocationAnswer Answer, Choice? Choice);

/// <summary>Which worker was chosen, against which, and why.</summary>
/// <param name="Chosen">The worker, as it was before the allocation.</param>
/// <param name="Other">The other drawn worker. Null if there was none or a key decided.</param>
/// <param name="Reason">The deciding criterion.</param>
internal sealed record Choice(ServerEntry Chosen, ServerEntry? Other, ChoiceReason Reason)
{
    /// <summary>Node ids of workers that the client could not reach. They were used only as a last resort.</summary>
    public ImmutableArray<string> Avoided { get; init; } = [];
}

/// <summary>The criterion that selected a worker.</summary>
internal enum ChoiceReason
{
    /// <summary>No other worker was eligible.</summary>
    OnlyOne,

    /// <summary>Its load was lower.</summary>
    Load,

    /// <summary>The loads were equal, and its machine's CPU usage was lower.</summary>
    Cpu,

    /// <summary>Random tie-break: the loads were equal, and the CPU usage was equal or unknown.</summary>
    TieBreak,

    /// <summary>It has the highest score for the key of all workers with room.</summary>
    Key,

    /// <summary>Clients did not seem to reach it, and this client is a probe.</summary>
    Trial,

    /// <summary>It serves the requested store.</summary>
    Origin,

    /// <summary>It is not ready, as during a start or stop or with a full or stalled disk, but no other worker has room.</summary>
    LastResort,
}

/// <summary>
/// The workers that were eligible at their last evaluation, indexed by position so that a random draw is cheap in any fleet.
/// Every change is O(log n). The order has no meaning.
/// </summary>
internal sealed class EligibleWorkers
{
    public static readonly EligibleWorkers Empty = new([], ImmutableDictionary<string, int>.Empty);

    private readonly ImmutableList<ServerHash> _workers;
    private readonly ImmutableDictionary<string, int> _positions;

    private EligibleWorkers(ImmutableList<ServerHash> workers, ImmutableDictionary<string, int> positions)
    {
        _workers = workers;
        _positions = positions;
    }

    public int Count => _workers.Count;

    public ImmutableList<ServerHash> All => _workers;

    public string this[int position] => _workers[position].Node;

    public bool Contains(string node) => _positions.ContainsKey(node);

    /// <summary>Adds a worker unless it is present.</summary>
    public EligibleWorkers Add(string node, ulong hash) => Contains(node)
        ? this
        : new(_workers.Add(new ServerHash(node, hash)), _positions.Add(node, _workers.Count));

    /// <summary>Removes a worker if it is present. The last worker moves into its position.</summary>
    public EligibleWorkers Remove(string node)
    {
        if (!_positions.TryGetValue(node, out var position))
            return this;
        var last = _workers.Count - 1;
        var moved = _workers[last];
        return new(
            _workers.SetItem(position, moved).RemoveAt(last),
            _positions.SetItem(moved.Node, position).Remove(node));
    }
}
