using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Gateway;

/// <summary>Limits connections per address and new connections per second. Refused ones do not count. Thread-safe.</summary>
/// <param name="perAddress">Concurrent connections from one address; 0 for no limit.</param>
/// <param name="perSecond">New connections per second, which is also the burst size; 0 for no limit.</param>
/// <param name="time">The clock.</param>
internal sealed class NewConnectionLimits(int perAddress, int perSecond, TimeProvider time)
{
    private sealed record Limits(int PerAddress, int PerSecond, TimeProvider Time)
    {
        public RateLimit? Rate { get; } = PerSecond == 0 ? null : new RateLimit(PerSecond, TimeSpan.FromSeconds(1), Time.TimestampFrequency);
    }

    private readonly ConcurrentDictionary<ClientNetwork, int> _open = new();
    private volatile Limits _limits = new(perAddress, perSecond, time);
    private long _fullAt;

    /// <summary>Finds dead connections of an address that has reached its limit; null disables the check.</summary>
    public IdleConnectionProbe? IdleProbe { get; init; }

    /// <summary>Changes the limits. Open connections stay open and still count.</summary>
    public void Change(int connectionsPerAddress, int connectionsPerSecond) => _limits = new Limits(connectionsPerAddress, connectionsPerSecond, time);

    /// <summary>Counts a new connection if the limits allow it. Call <see cref="Leave"/> when it closes.</summary>
    public bool TryAdmit(ClientNetwork from, [NotNullWhen(false)] out string? reason)
    {
        reason = null;
        var limits = _limits;
        if (!TryCount(from, limits.PerAddress))
        {
            reason = $"this server allows {limits.PerAddress} connections from one address, and yours has reached that limit; close one or try again later";
            IdleProbe?.Start(from, IdleConnectionProbe.Interval);
        }
        else if (limits.Rate is { } rate && !TryTakeToken(rate))
        {
            reason = $"this server allows {limits.PerSecond} new connections per second, and that limit is reached; try again later";
            Leave(from);
        }

        return reason is null;
    }

    /// <summary>Undoes <see cref="TryAdmit"/> for a connection that found no free slot.</summary>
    public void Withdraw(ClientNetwork from)
    {
        Leave(from);
        if (_limits.Rate is { } rate)
            Interlocked.Add(ref _fullAt, -rate.TimeOf(1));
    }

    /// <summary>Notes that a counted connection has closed.</summary>
    public void Leave(ClientNetwork from)
    {
        while (_open.TryGetValue(from, out var count))
        {
            if (count == 1 ? _open.TryRemove(KeyValuePair.Create(from, count)) : _open.TryUpdate(from, count - 1, count))
                return;
        }
    }

    private bool TryCount(ClientNetwork from, int limit)
    {
        while (true)
        {
            var isKnown = _open.TryGetValue(from, out var count);
            if (limit > 0 && count >= limit)
                return false;
            if (isKnown ? _open.TryUpdate(from, count + 1, count) : _open.TryAdd(from, 1))
                return true;
        }
    }

    private bool TryTakeToken(RateLimit rate)
    {
        while (true)
        {
            var (fullAt, now) = (Volatile.Read(ref _fullAt), time.GetTimestamp());
            if (!rate.HasToken(fullAt, now))
                return false;
            if (Interlocked.CompareExchange(ref _fullAt, rate.Take(fullAt, 1, now), fullAt) == fullAt)
                return true;
        }
    }
}

/// <summary>An IPv4 address or an IPv6 /64 prefix. A host can choose any number of addresses within its prefix.</summary>
internal sealed record ClientNetwork(bool IsIPv6, ulong Number)
{
    public static ClientNetwork Of(IPAddress address)
    {
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        Span<byte> bytes = stackalloc byte[16];
        plain.TryWriteBytes(bytes, out _);
        return plain.AddressFamily == AddressFamily.InterNetworkV6
            ? new ClientNetwork(true, BinaryPrimitives.ReadUInt64BigEndian(bytes))
            : new ClientNetwork(false, BinaryPrimitives.ReadUInt32BigEndian(bytes));
    }
}
