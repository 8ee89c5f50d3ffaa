using System.Collections.Immutable;
using ClusterActors.Gateway;

namespace ClusterActors.Manager.Registry;

/// <summary>A lease that its client has not presented yet.</summary>
/// <param name="Token">The lease token.</param>
/// <param name="Node">The worker.</param>
/// <param name="From">The client's address, or empty if unknown.</param>
/// <param name="GivenAt">When the lease was granted, on the manager's clock.</param>
/// <param name="Skipped">Workers that were skipped for this lease because of earlier unclaimed leases.</param>
internal readonly record struct AwaitedClaim(string Token, string Node, string From, TimeSpan GivenAt, ImmutableArray<string> Skipped);

/// <summary>A worker that a client did not reach. <paramref name="At"/> is when the claim became overdue.</summary>
internal readonly record struct MissedWorker(string Node, TimeSpan At);

/// <summary>
/// Infers from claimed and unclaimed leases which workers clients can reach. A worker behind a firewall has open links and no
/// clients, so by load alone it would win every allocation.
/// </summary>
/// <remarks>
/// <para>A claimed lease, or any other new client, clears a worker immediately. An overdue lease counts against a worker only if
/// other workers were reached in the meantime, because some clients request a worker and never connect. CshBBrain servers do not
/// report leases, so they are not evaluated.</para>
/// <para>A client may retry without naming the worker that it could not reach (PROTOCOL.md section 4.2, <c>avoid</c>). So each unclaimed lease makes
/// one later request from the same address skip that worker. It is only one request, because many clients can share an address. If the new lease
/// is not claimed either, the next request skips both workers.</para>
/// </remarks>
internal sealed record ClaimWatch
{
    /// <summary>Consecutive unclaimed leases that make a worker doubtful. One or two can be clients that gave up.</summary>
    public const int SuspectThreshold = 3;

    // Bounds the memory that unauthenticated clients can use. Further addresses are not tracked.
    private const int MaxAddresses = 10_000;

    private const int MaxMissedPerAddress = 16;

    private static readonly TimeSpan RememberFor = TimeSpan.FromSeconds(30);

    public static readonly ClaimWatch Empty = new();

    private ImmutableQueue<AwaitedClaim> Awaited { get; init; } = [];

    // Maps the token of each unclaimed lease in Awaited to the client's address.
    private ImmutableDictionary<string, string> Open { get; init; } = ImmutableDictionary.Create<string, string>(StringComparer.Ordinal);

    private ImmutableDictionary<string, ImmutableArray<MissedWorker>> Missed { get; init; } =
        ImmutableDictionary.Create<string, ImmutableArray<MissedWorker>>(StringComparer.Ordinal);

    private TimeSpan? LastReachedAt { get; init; }

    /// <summary>Total leases that were not claimed in time, on workers that report claims.</summary>
    public long UnclaimedCount { get; private init; }

    /// <summary>Starts tracking a new lease.</summary>
    public ClaimWatch Await(AwaitedClaim claim) =>
        this with { Awaited = Awaited.Enqueue(claim), Open = Open.SetItem(claim.Token, claim.From) };

    /// <summary>Returns the workers that the next request from an address skips, and uses up one unclaimed lease of each.</summary>
    public (ClaimWatch Next, ImmutableArray<string> Nodes) TakeMissed(string from, TimeSpan now)
    {
        if (!Missed.TryGetValue(from, out var missed))
            return (this, []);
        var recent = missed.RemoveAll(worker => now - worker.At >= RememberFor);
        var used = recent.DistinctBy(worker => worker.Node).ToImmutableArray();
        var rest = used.Aggregate(recent, (workers, worker) => workers.Remove(worker));
        return (this with { Missed = rest.IsEmpty ? Missed.Remove(from) : Missed.SetItem(from, rest) }, [.. used.Select(worker => worker.Node)]);
    }

    /// <summary>Applies the claims and new clients of a report. <paramref name="known"/> is the previous entry, if any.</summary>
    public static (ManagerState State, ServerEntry Entry) Take(ManagerState state, ServerEntry? known, ServerEntry entry, TimeSpan now)
    {
        var watch = state.Claims;
        foreach (var token in entry.Report.Leases)
        {
            if (watch.Open.TryGetValue(token, out var from))
                watch = watch with { Open = watch.Open.Remove(token), Missed = Without(watch.Missed, from, entry.Node) };
        }

        var wasReached = entry.Report.Leases.Count > 0 || HasNewClients(known, entry);
        if (wasReached)
            watch = watch with { LastReachedAt = now };
        if (!ReferenceEquals(watch, state.Claims))
            state = state with { Claims = watch };

        // A restart or a new address may have fixed the problem.
        if (entry.UnclaimedSince is null || !(wasReached || IsElsewhere(known, entry)))
            return (state, entry);
        if (wasReached && entry.IsSuspect)
            state = state.Note(new ManagerNotice.ReachableByClients(entry.Node, entry.Server.Link));
        return (state, entry with { Unclaimed = 0, UnclaimedSince = null });
    }

    /// <summary>Evaluates the leases whose claims are overdue. Amortised O(log n) per lease.</summary>
    public static ManagerState Expire(ManagerState state, TimeSpan now)
    {
        while (!state.Claims.Awaited.IsEmpty
            && state.Claims.Awaited.Peek() is var claim
            && now - claim.GivenAt > state.Settings.LateAfter(PeerKind.ClusterActors))
        {
            var watch = state.Claims with { Awaited = state.Claims.Awaited.Dequeue() };
            var isMissed = watch.Open.ContainsKey(claim.Token);
            watch = isMissed ? watch with { Open = watch.Open.Remove(claim.Token) } : watch;
            state = state with { Claims = watch };
            if (isMissed && state.Registry.Find(claim.Node) is { } worker && MayConclude(worker, claim, state.Settings, now))
                state = Miss(state, worker, claim, now);
        }

        return state;
    }

    /// <summary>Forgets the addresses that have not missed a worker for a while.</summary>
    public ClaimWatch Forget(TimeSpan now)
    {
        var old = Missed.Where(missed => missed.Value.All(worker => now - worker.At >= RememberFor)).Select(missed => missed.Key).ToArray();
        return old.Length == 0 ? this : this with { Missed = Missed.RemoveRange(old) };
    }

    /// <summary>A worker that has not reported since the grant cannot have reported the claim.</summary>
    private static bool MayConclude(ServerEntry worker, AwaitedClaim claim, ManagerSettings settings, TimeSpan now) =>
        worker is { Presence: Presence.Linked, Server.Kind: PeerKind.ClusterActors }
        && worker.Silence(now) <= settings.LateAfter(PeerKind.ClusterActors)
        && worker.ReportedAt - claim.GivenAt >= settings.ReportInterval;

    private static ManagerState Miss(ManagerState state, ServerEntry worker, AwaitedClaim claim, TimeSpan now)
    {
        state = state with
        {
            Claims = state.Claims.Remember(claim.From, claim.Skipped.Add(worker.Node), now) with { UnclaimedCount = state.Claims.UnclaimedCount + 1 },
        };
        var since = worker.UnclaimedSince ?? claim.GivenAt;
        var others = state.Claims.LastReachedAt is { } sign && sign > since;
        var next = worker with { UnclaimedSince = since, Unclaimed = worker.Unclaimed + (others ? 1 : 0) };
        if (next.IsSuspect && !worker.IsSuspect)
            state = state.Note(new ManagerNotice.UnreachableByClients(next.Node, next.Server.Link, next.Server.Ip, next.NextPort));
        return state.Put(next, now);
    }

    private ClaimWatch Remember(string from, ImmutableArray<string> nodes, TimeSpan now)
    {
        if (from.Length == 0 || (Missed.Count >= MaxAddresses && !Missed.ContainsKey(from)))
            return this;
        var missed = Missed.GetValueOrDefault(from, []).Concat(nodes.Distinct().Select(node => new MissedWorker(node, now)));
        return this with { Missed = Missed.SetItem(from, [.. missed.TakeLast(MaxMissedPerAddress)]) };
    }

    private static ImmutableDictionary<string, ImmutableArray<MissedWorker>> Without(
        ImmutableDictionary<string, ImmutableArray<MissedWorker>> missed, string from, string node)
    {
        if (!missed.TryGetValue(from, out var workers))
            return missed;
        var rest = workers.RemoveAll(worker => worker.Node == node);
        return rest.IsEmpty ? missed.Remove(from) : missed.SetItem(from, rest);
    }

    /// <summary>Includes clients that connected without a lease.</summary>
    private static bool HasNewClients(ServerEntry? known, ServerEntry entry) => (known?.Report, entry.Report) switch
    {
        (null, var first) => first.ClientCount > 0,
        ({ ClientTotal: { } before }, { ClientTotal: { } after }) => after > before || (after < before && after > 0),
        var (before, after) => after.ClientCount > before.ClientCount,
    };

    private static bool IsElsewhere(ServerEntry? known, ServerEntry entry) =>
        known is not { Presence: Presence.Linked } || known.Server.Ip != entry.Server.Ip
            || !known.Report.Ports.SequenceEqual(entry.Report.Ports) || known.Report.Port != entry.Report.Port;
}
