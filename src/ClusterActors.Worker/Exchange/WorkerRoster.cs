using Akka.Event;
using ClusterActors.Gateway;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Decides which workers belong to the fleet. A worker joins when the leader lists it or when it connects to this one. It
/// is removed when the leader no longer lists it and it has left or been silent for a minute. Used by one actor.
/// </summary>
/// <param name="options">Limits and names.</param>
/// <param name="discovery">Asks the leader.</param>
internal sealed class WorkerRoster(LinkOptions options, WorkerDiscovery discovery)
{
    private const int MaxLinks = 1024;

    private static readonly TimeSpan RemoveAfter = TimeSpan.FromSeconds(60);

    // The leader lists a starting worker within a second or two, and the list here is up to two seconds older.
    private static readonly TimeSpan KeepFor = TimeSpan.FromSeconds(4);

    private readonly Dictionary<string, WorkerLink> _links = new(StringComparer.Ordinal);
    private readonly List<WorkerLink> _members = [];

    // The last contact with each removed worker. One that returns without having restarted is told of a gap.
    private readonly Dictionary<string, (TimeSpan ContactAt, bool HasMissed)> _removed = new(StringComparer.Ordinal);
    private ExchangeQueue? _undiscovered;
    private TimeSpan _sentAt = TimeSpan.MinValue;

    /// <summary>Raised when a worker becomes a member.</summary>
    public event Action<WorkerLink>? Joined;

    /// <summary>Raised when a member is removed.</summary>
    public event Action<WorkerLink>? Removed;

    /// <summary>Asks the leader.</summary>
    public WorkerDiscovery Discovery => discovery;

    /// <summary>The other workers of the fleet.</summary>
    public IReadOnlyList<WorkerLink> Members => _members;

    /// <summary>The members, and the other servers that were asked a question lately.</summary>
    public IEnumerable<WorkerLink> All => _links.Values;

    /// <summary>Whether messages wait for the first complete list of workers.</summary>
    public bool AwaitsList => !discovery.WasComplete && _undiscovered is { IsEmpty: false };

    /// <summary>The queue of which each worker that is discovered now gets a copy; <see langword="null"/> if there is none.</summary>
    public ExchangeQueue? Undiscovered => _undiscovered;

    /// <summary>Finds the link to a server.</summary>
    public WorkerLink? Find(string to) => _links.GetValueOrDefault(to);

    /// <summary>Finds or creates the link to a server; <see langword="null"/> if there are too many links.</summary>
    public WorkerLink? FindOrCreate(string to) =>
        Find(to) ?? (_links.Count < MaxLinks ? _links[to] = new WorkerLink(to, options.Queue) { UsedAt = options.Now() } : null);

    /// <summary>Records that a worker has sent a request, and makes it a member.</summary>
    public WorkerLink? Contact(string node)
    {
        var link = Join(node);
        link?.ContactAt = options.Now();
        return link;
    }

    /// <summary>Prepares a send to all members: refreshes the list of workers if it is old.</summary>
    /// <returns>
    /// A queue that must get the message too, because the list may be incomplete. Each worker that is discovered starts with
    /// a copy of that queue. <see langword="null"/> if the list is current, unless <see cref="LinkOptions.KeepsRecent"/> is set.
    /// </returns>
    public ExchangeQueue? BeginSend(TimeSpan now)
    {
        if (options.IsAlone)
            return null;
        _sentAt = now;
        discovery.Refresh(now);
        if (_undiscovered is null && (options.KeepsRecent || discovery.IsRefreshing || !discovery.WasComplete))
            (_undiscovered = new ExchangeQueue(options.Queue)).Stall();
        if (_undiscovered?.Bytes > options.Queue.ResendMemory)
            _undiscovered.Trim(now);
        return _undiscovered;
    }

    /// <summary>Applies the leader's list.</summary>
    public void Update(GatewayEvents.WorkersAnswered answer)
    {
        var now = options.Now();
        discovery.Update(answer, now);
        var listed = discovery.Directory.Workers;
        foreach (var (node, address) in listed)
        {
            if (Join(node) is { } link)
                (link.ListedAddress, link.UnlistedSince, link.ContactAt) = (address, null, now);
        }

        foreach (var link in _members.Where(link => answer.Settled && !listed.ContainsKey(link.To)))
            link.UnlistedSince ??= now;
    }

    /// <summary>Ends a question to the leader.</summary>
    /// <returns>The worker that it was to find, if any.</returns>
    public string? Complete(long ticket)
    {
        var worker = discovery.Complete(ticket, options.Now());
        if (discovery is not { WasComplete: true, IsRefreshing: false })
            return worker;
        if (options.KeepsRecent)
            _undiscovered?.DropBefore(options.Now() - KeepFor);
        else
            _undiscovered = null;
        return worker;
    }

    /// <summary>Removes the workers that are gone and the links that are no longer used.</summary>
    public void Tick(TimeSpan now)
    {
        if (!options.IsAlone)
            discovery.Tick(now);
        _undiscovered?.Trim(now);

        // No later send may come to find the worker that has started meanwhile.
        if (options.KeepsRecent && discovery.WasComplete && _undiscovered?.Unconfirmed.Any() == true)
            discovery.Refresh(now);
        foreach (var link in _links.Values.Where(link => link is { Connection: null, IsDialing: false, Queue.HasQuestions: false } && IsGone(link, now))
            .ToList())
            Remove(link);
    }

    /// <summary>Drops the unconfirmed messages for a worker.</summary>
    public void Abandon(WorkerLink link, string reason)
    {
        ReportDropped(link, link.Queue.RemoveNumbered().Sum(exchange => exchange.Count), reason);
        link.CheckBarriers(TimeSpan.MaxValue);
    }

    /// <summary>Logs and counts messages that a worker will not get.</summary>
    public void ReportDropped(WorkerLink link, int count, string reason)
    {
        if (count == 0 || link.HasLeft)
            return;
        options.Counters.Add(DeliveryCount.Dropped, count);
        options.Throttle.Log(
            options.Log,
            LogLevel.WarningLevel,
            $"dropped {options.Carries} {link.To} {reason}",
            "Dropped {Count} unconfirmed {Messages} for {Node}: {Reason}",
            count,
            options.Carries,
            link.To,
            reason);
    }

    /// <summary>Logs and counts the messages that never left this node because it found no other worker.</summary>
    public void Stop()
    {
        if (discovery.Directory.ListedAt is null && _members.Count == 0 && _undiscovered?.Unconfirmed.Sum(exchange => exchange.Count) is > 0 and var count)
            ReportDropped(new WorkerLink("other workers", options.Queue), count, "this node is stopping, and no manager has listed the workers");
    }

    private bool IsGone(WorkerLink link, TimeSpan now)
    {
        if (link.Stream == 0)
            return now - link.UsedAt >= options.IdleTimeout;
        var limit = options.Queue.ResendTimeout > RemoveAfter ? options.Queue.ResendTimeout : RemoveAfter;
        return link.UnlistedSince is { } since && (link.HasLeft || (now - since >= limit && now - link.ContactAt >= limit));
    }

    private WorkerLink? Join(string node)
    {
        if (node == options.Node || FindOrCreate(node) is not { } link)
            return null;
        if (link.Stream != 0)
            return link;
        (link.Stream, link.ContactAt) = (Random.Shared.NextInt64(1, long.MaxValue), options.Now());
        var isBack = _removed.Remove(node, out var removed);
        var hasMissed = isBack && (removed.HasMissed || _sentAt >= removed.ContactAt);
        if (hasMissed)
            link.Queue.AddGap(removed.ContactAt);
        if (_undiscovered is not null && (hasMissed || !isBack))
            link.Queue.CopyFrom(_undiscovered, options.Now());
        _members.Add(link);
        Joined?.Invoke(link);
        return link;
    }

    private void Remove(WorkerLink link)
    {
        _links.Remove(link.To);
        if (!_members.Remove(link))
            return;
        if (_removed.Count >= MaxLinks)
            _removed.Remove(_removed.MinBy(each => each.Value.ContactAt).Key);
        _removed[link.To] = (link.ContactAt, link.Queue.Oldest is not null);
        Abandon(link, "it is no longer in the fleet");
        Removed?.Invoke(link);
    }
}
