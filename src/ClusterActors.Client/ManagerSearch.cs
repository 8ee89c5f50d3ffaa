using System.Collections.Immutable;
using System.ComponentModel;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>Chooses the next manager to try: each one in the list once, and in between the leader that a reply names.</summary>
internal sealed record ManagerSearch
{
    private readonly IReadOnlyList<ServerAddress> _managers;
    private readonly int _maxRedirects;
    private ImmutableHashSet<ServerAddress> _tried = [];
    private ImmutableList<ManagerAttempt> _failures = [];
    private RequestRefusedException? _refusal;
    private bool _isLeaderNamed;
    private int _redirects;

    private ManagerSearch(IReadOnlyList<ServerAddress> managers, int maxRedirects)
    {
        _managers = managers;
        _maxRedirects = maxRedirects;
    }

    /// <summary>The manager to try now, or <see langword="null"/> if all have failed.</summary>
    public ServerAddress? Next { get; private init; }

    /// <summary>Whether a manager replied that it is not the leader, so that another round may find one.</summary>
    public bool MayFindLeader => _refusal is not null;

    /// <summary>
    /// Returns whether a request was not executed because it needs the leader: <c>not-authority</c>, or <c>stale-epoch</c> from a
    /// worker that knows a newer leader than the forwarding manager.
    /// </summary>
    public static bool NeedsLeader(Reply reply) => reply.Code is FailureCode.NotAuthority or FailureCode.StaleEpoch;

    /// <summary>Starts with the connected manager, or else with the first in the list.</summary>
    public static ManagerSearch Start(IReadOnlyList<ServerAddress> managers, int maxRedirects, ServerAddress? kept = null) =>
        new(managers, maxRedirects) { Next = kept ?? managers[0] };

    /// <summary>Switches to a manager that connected sooner.</summary>
    public ManagerSearch At(ServerAddress manager) => this with { Next = manager };

    /// <summary>Ends this round.</summary>
    public ManagerSearch Later() => this with { Next = null };

    /// <summary>Returns the first manager that was not tried and is not being dialed.</summary>
    public ServerAddress? FirstUntried(IReadOnlyCollection<ServerAddress> dialed)
    {
        foreach (var manager in _managers)
        {
            if (!_tried.Contains(manager) && !dialed.Contains(manager))
                return manager;
        }

        return null;
    }

    /// <summary>Records that the manager did not reply.</summary>
    public ManagerSearch Failed(string reason) =>
        this with { _failures = _failures.Add(new ManagerAttempt(Next!.Value, reason)), _tried = _tried.Add(Next.Value), Next = FirstUntried([Next.Value]) };

    /// <summary>
    /// Records an <see cref="NeedsLeader"/> reply, which may have the leader's address (PROTOCOL.md section 3).
    /// </summary>
    public ManagerSearch Redirected(ManagerReply answer)
    {
        var leader = Replies.Address(answer.Reply);
        var follow = leader is not null && _redirects < _maxRedirects && _failures.All(failure => failure.Manager != leader);
        return this with
        {
            _refusal = Replies.Refusal(answer),
            _isLeaderNamed = leader is not null,
            _tried = _tried.Add(Next!.Value),
            _redirects = follow ? _redirects + 1 : _redirects,
            Next = follow ? leader : FirstUntried([Next.Value]),
        };
    }

    /// <summary>Returns why the search failed: the named leader is unreachable, or there is no leader.</summary>
    public FleetException Outcome() =>
        _refusal is not null && (_failures.IsEmpty || !_isLeaderNamed) ? _refusal : new ManagerUnreachableException(_failures);
}

/// <summary>
/// Dials managers concurrently for one request. Each attempt has the full <c>limit</c>, and the next one starts after
/// <c>headStart</c>. A dead manager or a slow network therefore costs no more than the head start.
/// </summary>
internal sealed class ManagerDials(LinkDialer dialer, TimeSpan headStart, TimeSpan limit, TimeProvider time, CancellationToken cancellation) : IAsyncDisposable
{
    /// <summary>The result of dialing one manager: a connection, or the reason for the failure.</summary>
    internal sealed record Dialed(ServerAddress Manager, FramedConnection? Connection, string? Reason, TimeSpan Took);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly Dictionary<ServerAddress, Task<Dialed>> _dials = [];

    /// <summary>Connects to the next manager, or to a later one that connects sooner.</summary>
    /// <param name="search">The state of the search.</param>
    /// <param name="mayAskAgain">
    /// Whether another round may follow. If so, an unresponsive leader is not awaited for the full timeout, because a new one
    /// may be elected soon. Its dial continues meanwhile.
    /// </param>
    /// <returns>The new state, and the connection to its <see cref="ManagerSearch.Next"/> if there is one.</returns>
    public async Task<(ManagerSearch Search, Dialed? Link)> ConnectAsync(ManagerSearch search, bool mayAskAgain)
    {
        var waiting = new Dictionary<Task, ServerAddress>();
        for (var next = search.Next; next is not null || waiting.Count > 0; next = search.FirstUntried(waiting.Values))
        {
            // Start the timer before the dial, so that it never starts after the reply.
            var pause = Task.Delay(headStart, time, _end.Token);
            if (next is { } manager)
                waiting.Add(To(manager), manager);
            var isLast = search.FirstUntried(waiting.Values) is null;
            var first = await Task.WhenAny(isLast && !mayAskAgain ? waiting.Keys : waiting.Keys.Append(pause)).ConfigureAwait(false);
            if (first == pause)
            {
                await pause.ConfigureAwait(false);
                if (isLast)
                    return (search.Later(), null);
                continue;
            }

            _ = _dials.Remove(waiting[first]);
            _ = waiting.Remove(first);
            var dialed = await ((Task<Dialed>)first).ConfigureAwait(false);
            if (dialed.Connection is not null)
                return (search.At(dialed.Manager), dialed);
            search = search.At(dialed.Manager).Failed(dialed.Reason!);
        }

        return (search, null);
    }

    /// <summary>Drops the unused connections.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        foreach (var dial in _dials.Values)
        {
            try
            {
                (await dial.ConfigureAwait(false)).Connection?.Abort();
            }
            catch (OperationCanceledException)
            {
                // Canceled above.
            }
        }

        _end.Dispose();
    }

    private Task<Dialed> To(ServerAddress manager)
    {
        if (!_dials.TryGetValue(manager, out var dial))
            _dials[manager] = dial = DialAsync(manager);
        return dial;
    }

    private async Task<Dialed> DialAsync(ServerAddress manager)
    {
        var start = time.GetTimestamp();
        try
        {
            return new Dialed(manager, await dialer.DialAsync(manager, limit, _end.Token).ConfigureAwait(false), null, time.GetElapsedTime(start));
        }
        catch (LinkException failure)
        {
            return new Dialed(manager, null, failure.Message, time.GetElapsedTime(start));
        }
    }
}

/// <summary>A failed attempt to use a manager.</summary>
/// <param name="Manager">The manager.</param>
/// <param name="Reason">A phrase that follows the address, such as "refuses connections".</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ManagerAttempt(ServerAddress Manager, string Reason);

/// <summary>A reply and its sender. A reply in the CshBBrain format is translated and has <c>IsCshBBrain</c> set.</summary>
internal sealed record ManagerReply(ServerAddress Manager, Reply Reply, bool IsCshBBrain);

/// <summary>Exponential backoff with jitter between rounds of searching for the leader.</summary>
internal static class LeaderBackoff
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the delay after a round, counted from 0. <paramref name="random"/> in [0, 1) spreads clients over half of it.
    /// </summary>
    public static TimeSpan Of(int round, double random) => Backoff.WithJitter(First, MaxDelay, round, random);
}

/// <summary>A request with its retry policy.</summary>
/// <param name="Request">The message. Every attempt uses the same seq, if it has one.</param>
/// <param name="Timeout">The time for one server to accept a connection, complete the handshake and reply.</param>
internal sealed record ManagerCall(Message Request, TimeSpan Timeout)
{
    /// <summary>How long to retry while there is no leader.</summary>
    public TimeSpan LeaderTimeout { get; init; }

    /// <summary>Whether the request is idempotent, so that it is sent once more to a server that did not reply.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Whether the request is sent once, only to the first manager, without following redirects.</summary>
    public bool IsFirstManagerOnly { get; init; }

    /// <summary>Whether only the first manager that accepts a connection gets the request. It needs <see cref="Uncertain"/>.</summary>
    public bool IsSentOnce { get; init; }

    /// <summary>
    /// Creates the exception for a request that was sent but got no reply. <see langword="null"/> if it changes nothing.
    /// </summary>
    public Func<FleetException, FleetException>? Uncertain { get; init; }
}

/// <summary>
/// The workers that this client recently failed to reach. Managers are asked to avoid them (PROTOCOL.md section 4.2).
/// </summary>
internal sealed class UnreachableWorkers
{
    public static UnreachableWorkers None { get; } = new([]);

    // After this time a worker is tried again, because its firewall or address may have been fixed.
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(5);

    private readonly ImmutableList<(string Node, DateTimeOffset Since)> _workers;

    private UnreachableWorkers(ImmutableList<(string Node, DateTimeOffset Since)> workers) => _workers = workers;

    /// <summary>Adds a worker, unless its id is unknown. At the limit, the oldest one is dropped.</summary>
    public UnreachableWorkers Add(string? node, DateTimeOffset now)
    {
        if (node is null)
            return this;
        var others = Without(node)._workers;
        return new((others.Count < AllocateRequest.MaxAvoided ? others : others.RemoveAt(0)).Add((node, now)));
    }

    public UnreachableWorkers Without(string? node) => new(_workers.RemoveAll(worker => worker.Node == node));

    /// <summary>Returns the workers to avoid, or <see langword="null"/> if there are none.</summary>
    public KeyList? At(DateTimeOffset now)
    {
        var nodes = _workers.Where(worker => now - worker.Since < Remembered).Select(worker => worker.Node).ToList();
        return nodes.Count == 0 ? null : KeyList.Create(nodes);
    }
}
