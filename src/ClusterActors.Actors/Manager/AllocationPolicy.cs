using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Actors.Manager.ManagerQueries;

namespace ClusterActors.Actors.Manager;

/// <summary>Which of the eligible workers a client is sent to.</summary>
/// <remarks>
/// Without a key, two workers are drawn and the less loaded one is taken: the cost does not depend on the size of the fleet,
/// and a burst of requests on the same reports does not all go to the one that was least loaded. A worker that turns out to be
/// late is taken out of the eligible ones and the draw is repeated; its next report brings it back, and pays for that. Workers that clients do not
/// seem to reach (<see cref="ClaimWatch"/>) come last, and are tried now and then.
/// </remarks>
internal static class AllocationPolicy
{
    /// <summary>One request of so many tries a worker that clients do not seem to reach, if there is one.</summary>
    private const int RequestsPerTrial = 10;

    /// <summary>
    /// The choice, or null when no worker has room, and the state in which workers found late are marked as such.
    /// Leases must have been expired up to <paramref name="now"/>.
    /// </summary>
    /// <param name="state">The state before.</param>
    /// <param name="key">The key of the request, if it had one.</param>
    /// <param name="avoided">Node ids of workers that the client did not get to: passed over as long as there is another one.</param>
    /// <param name="impossible">Node ids of workers that cannot serve the client at all.</param>
    /// <param name="now">On the manager's clock.</param>
    /// <param name="random">Draws workers.</param>
    public static (ManagerState State, Choice? Choice) Choose(
        ManagerState state, string? key, ImmutableArray<string> avoided, ImmutableArray<string> impossible, TimeSpan now, Random random)
    {
        // Whoever has failed once is not made to try for others.
        if (avoided.IsEmpty && impossible.IsEmpty && state.Registry is { Doubtful.Count: > 0, Eligible.Count: > 0 } && random.Next(RequestsPerTrial) == 0)
        {
            (state, var trial) = Try(state, key, now, random);
            if (trial is not null)
                return (state, trial);
        }

        // The best there is, and rather one that cannot be reached than none: it may be the client's own network that fails.
        Choice? choice = null;
        var either = avoided.AddRange(impossible);
        foreach (var (isDoubtful, without) in (ReadOnlySpan<(bool, ImmutableArray<string>)>)[(false, either), (true, either), (false, impossible), (true, impossible)])
        {
            (state, choice) = key is null ? Draw(state, isDoubtful, without, now, random) : Prefer(state, isDoubtful, Rendezvous.Hash(key), without, now);
            if (choice is not null)
                break;
        }

        return (state, choice is null ? null : choice with { Avoided = avoided });
    }

    /// <summary>A doubtful worker for which no client is on its way; with a key, only if that would have it.</summary>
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

        return (state, new Choice(worker, null, ChoiceGround.Trial));
    }

    private static EligibleWorkers Workers(ManagerState state, bool isDoubtful, ImmutableArray<string> without) =>
        without.Aggregate(isDoubtful ? state.Registry.Doubtful : state.Registry.Eligible, (workers, node) => workers.Remove(node));

    private static (ManagerState State, Choice? Choice) Draw(ManagerState state, bool isDoubtful, ImmutableArray<string> without, TimeSpan now, Random random)
    {
        while (Workers(state, isDoubtful, without) is { Count: > 0 } workers)
        {
            var first = random.Next(workers.Count);
            var second = workers.Count == 1 ? first : Second(workers.Count, first, random);
            var next = Confirm(Confirm(state, workers[first], now), workers[second], now);
            if (ReferenceEquals(next, state))
            {
                var one = Find(next, workers[first]);
                return (next, first == second
                    ? new Choice(one, null, ChoiceGround.OnlyOne)
                    : Compare(one, Find(next, workers[second]), next.Settings, random));
            }
            state = next;
        }
        return (state, null);
    }

    /// <summary>A position other than the first, each with the same chance.</summary>
    private static int Second(int count, int first, Random random)
    {
        var second = random.Next(count - 1);
        return second < first ? second : second + 1;
    }

    private static Choice Compare(ServerEntry one, ServerEntry two, ManagerSettings settings, Random random)
    {
        var byLoad = one.Load(settings).CompareTo(two.Load(settings));
        if (byLoad != 0)
            return Take(byLoad < 0, ChoiceGround.Load);
        if (one.Report.CpuUsage is { } cpuOfOne && two.Report.CpuUsage is { } cpuOfTwo && cpuOfOne != cpuOfTwo)
            return Take(cpuOfOne < cpuOfTwo, ChoiceGround.Cpu);
        return Take(random.Next(2) == 0, ChoiceGround.Lot);

        Choice Take(bool first, ChoiceGround ground) => first ? new(one, two, ground) : new(two, one, ground);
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
        return (state, best is null ? null : new Choice(best, null, ChoiceGround.Key));
    }

    private static ManagerState Confirm(ManagerState state, string node, TimeSpan now) => state.Refresh(Find(state, node), now);

    private static ServerEntry Find(ManagerState state, string node) => state.Registry.Find(node)
        ?? throw new InvalidOperationException($"{node} is among the eligible workers and not in the registry");
}

/// <summary>Answers a request for a worker with a lease or a refusal.</summary>
/// <remarks>
/// A lease counts against its worker from the moment it is given until a report lists it as claimed, by when the client is in
/// that report's count, or until it expires. A CshBBrain server never lists any: there a client counts twice until
/// the lease expires, which errs toward too few.
/// </remarks>
internal static class Allocation
{
    /// <summary>The longest key that is taken, in UTF-16 code units.</summary>
    public const int MaxKeyLength = 256;

    private static readonly ImmutableArray<Standing> ReasonsAgainst =
    [
        Standing.Full, Standing.Draining, Standing.Late, Standing.Unreachable, Standing.NoPort,
    ];

    /// <summary>Decides one request. The work does not grow with the fleet unless a key, an origin or an explanation is asked for.</summary>
    /// <param name="state">The state before.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="now">On the manager's clock.</param>
    /// <param name="random">Draws workers.</param>
    /// <param name="newToken">Makes the token of a lease; called once if one is granted.</param>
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
            ? (current, DataOwners.Choose(current, origin, now))
            : AllocationPolicy.Choose(current, key, request.Avoid.AddRange(skipped), impossible, now, random);
        if (request.IsSecure && choice is { Chosen.IsSecure: false })
            choice = null;
        ImmutableArray<AllocationCandidate> explain =
            request.Explain ? AllocationExplanation.Of(next, key, choice, now) : [];
        if (choice is not { Chosen: var worker })
        {
            var why = !impossible.IsEmpty ? NoTls(impossible) : request.Origin is null ? WhyNone(next.Registry) : DataOwners.WhyNone(next, request.Origin, now);
            return new(next, new AllocationRefused("no-capacity", why, explain), null);
        }

        var token = newToken();
        var (port, url) = worker.NextDoor(request.IsSecure);
        var granted = new AllocationGranted(worker.Node, worker.Server.Ip, port, token, next.Settings.LeaseTime, explain) { Url = url };
        return new((next with { Claims = claims }).Hold(worker, token, request.From, skipped, now), granted, choice);
    }

    private static IEnumerable<string> WithoutTls(ServerRegistry registry) =>
        registry.Eligible.All.Concat(registry.Doubtful.All).Select(worker => worker.Node).Where(node => registry.Find(node) is { IsSecure: false });

    private static string NoTls(ImmutableArray<string> without) =>
        $"no worker can take a client that must come over TLS: {without[0]}{(without.Length > 1 ? " and others take" : " takes")} none (tls or publicAddress in the configuration of the worker)";

    /// <summary>Counts instead of looking: the registry keeps how many servers are of each standing.</summary>
    private static string WhyNone(ServerRegistry registry)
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

/// <summary>What became of a request for a worker.</summary>
/// <param name="State">The state from then on.</param>
/// <param name="Answer">For the one who asked.</param>
/// <param name="Choice">Why this worker, when one was granted.</param>
internal sealed record AllocationDecision(ManagerState State, IAllocationAnswer Answer, Choice? Choice);

/// <summary>Which worker was chosen, against which, and why.</summary>
/// <param name="Chosen">The worker, as it was before the allocation.</param>
/// <param name="Other">The other one of the two that were drawn; null when there was no second or a key decided.</param>
/// <param name="Ground">What decided.</param>
internal sealed record Choice(ServerEntry Chosen, ServerEntry? Other, ChoiceGround Ground)
{
    /// <summary>Node ids of workers that the client did not get to, and that were passed over as long as there was another one.</summary>
    public ImmutableArray<string> Avoided { get; init; } = [];
}

/// <summary>What decided for a worker.</summary>
internal enum ChoiceGround
{
    /// <summary>No other worker was eligible.</summary>
    OnlyOne,

    /// <summary>Its load was lower.</summary>
    Load,

    /// <summary>The loads were equal, its machine's CPU was less busy.</summary>
    Cpu,

    /// <summary>Load and CPU were equal, or the CPU is not known of both.</summary>
    Lot,

    /// <summary>It has the highest score for the key of all workers with room.</summary>
    Key,

    /// <summary>Clients did not seem to reach it: this one finds out whether they do.</summary>
    Trial,

    /// <summary>It serves the data that was asked for.</summary>
    Origin,
}

/// <summary>
/// The workers that were eligible when last looked at, by position, so that a draw costs the same in a fleet of two and of
/// two thousand. Every change is O(log n); the order is of no meaning.
/// </summary>
internal sealed class EligibleWorkers
{
    /// <summary>None.</summary>
    public static readonly EligibleWorkers Empty = new([], ImmutableDictionary<string, int>.Empty);

    private readonly ImmutableList<ServerHash> _workers;
    private readonly ImmutableDictionary<string, int> _positions;

    private EligibleWorkers(ImmutableList<ServerHash> workers, ImmutableDictionary<string, int> positions)
    {
        _workers = workers;
        _positions = positions;
    }

    /// <summary>How many there are.</summary>
    public int Count => _workers.Count;

    /// <summary>All of them, with their part of the rendezvous score.</summary>
    public ImmutableList<ServerHash> All => _workers;

    /// <summary>Node id at <paramref name="position"/>, from 0.</summary>
    public string this[int position] => _workers[position].Node;

    /// <summary>Whether <paramref name="node"/> is one of them.</summary>
    public bool Contains(string node) => _positions.ContainsKey(node);

    /// <summary>With the worker; unchanged when it is already there.</summary>
    public EligibleWorkers Add(string node, ulong hash) => Contains(node)
        ? this
        : new(_workers.Add(new ServerHash(node, hash)), _positions.Add(node, _workers.Count));

    /// <summary>Without the worker; unchanged when it is not there. The last one moves into its position.</summary>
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

/// <summary>
/// Rendezvous (highest random weight) hashing: every worker has a score for every key, and the highest one has the key. When
/// a worker goes only its own keys move, and every manager, whenever started, computes the same scores.
/// </summary>
internal static class Rendezvous
{
    private const ulong FnvOffset = 14695981039346656037;
    private const ulong FnvPrime = 1099511628211;

    /// <summary>A stable 64-bit hash of the text: FNV-1a over its UTF-16 code units, then mixed.</summary>
    public static ulong Hash(ReadOnlySpan<char> text)
    {
        var hash = FnvOffset;
        foreach (var unit in text)
        {
            hash = (hash ^ (byte)unit) * FnvPrime;
            hash = (hash ^ (byte)(unit >> 8)) * FnvPrime;
        }
        return Mix(hash);
    }

    /// <summary>Score of a worker for a key, each given by its <see cref="Hash"/>.</summary>
    public static ulong Score(ulong key, ulong node) => Mix(key ^ node);

    /// <summary>The finalizer of SplitMix64: each bit of the input changes about half of the output.</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
        value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
        return value ^ (value >> 31);
    }
}
