using System.Collections.Concurrent;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Enforces the limits on memberships when the handler asks, before the groups actor has seen the request. Adding a
/// member again takes nothing, and removing one frees its slot immediately. Thread-safe.
/// </summary>
/// <param name="perClient">How many groups a client may be in.</param>
/// <param name="total">How many memberships all clients together may have.</param>
internal sealed class MembershipLimit(int perClient, int total)
{
    // The arrays are never changed, and never empty.
    private readonly ConcurrentDictionary<IClient, ulong[]> _groups = new();
    private int _inUse;

    /// <summary>How many groups a client may be in. Lowering it removes no member.</summary>
    public int PerClient { get; set; } = perClient;

    /// <summary>How many memberships all clients together may have. Lowering it removes no member.</summary>
    public int Total { get; set; } = total;

    /// <summary>How many memberships there are.</summary>
    public int InUse => Volatile.Read(ref _inUse);

    /// <summary>Whether a membership is counted.</summary>
    public bool Contains(IClient client, string group) => _groups.TryGetValue(client, out var groups) && groups.AsSpan().Contains(KeyOf(group));

    /// <summary>Counts a membership, unless it exists.</summary>
    /// <exception cref="InvalidOperationException">A limit is reached.</exception>
    public void Take(IClient client, string group)
    {
        var key = KeyOf(group);
        while (true)
        {
            var groups = _groups.GetValueOrDefault(client) ?? [];
            if (groups.AsSpan().Contains(key))
                return;
            if (groups.Length >= PerClient)
                throw new InvalidOperationException($"Client {client.Id} is in {PerClient} groups, which is the limit (worker.groups.perClient).");
            if (Interlocked.Increment(ref _inUse) > Total)
            {
                Interlocked.Decrement(ref _inUse);
                throw new InvalidOperationException($"The groups of this worker have {Total} memberships, which is the limit (worker.groups.memberships).");
            }

            if (groups.Length == 0 ? _groups.TryAdd(client, [key]) : _groups.TryUpdate(client, [.. groups, key], groups))
                return;
            Interlocked.Decrement(ref _inUse);
        }
    }

    /// <summary>Frees a membership, if it exists.</summary>
    public void Free(IClient client, string group)
    {
        var key = KeyOf(group);
        while (_groups.TryGetValue(client, out var groups) && Array.IndexOf(groups, key) is >= 0 and var index)
        {
            var isFreed = groups.Length == 1
                ? _groups.TryRemove(KeyValuePair.Create(client, groups))
                : _groups.TryUpdate(client, [.. groups.AsSpan(0, index), .. groups.AsSpan(index + 1)], groups);
            if (!isFreed)
                continue;
            Interlocked.Decrement(ref _inUse);
            return;
        }
    }

    /// <summary>Frees all memberships of a client that has disconnected.</summary>
    public void FreeAll(IClient client)
    {
        if (_groups.TryRemove(client, out var groups))
            Interlocked.Add(ref _inUse, -groups.Length);
    }

    // Eight bytes instead of the name. The string's own hash is random per process, so a client cannot choose names that collide.
    private static ulong KeyOf(string group) => GroupCodec.Hash(group) ^ (uint)StringComparer.Ordinal.GetHashCode(group);
}
