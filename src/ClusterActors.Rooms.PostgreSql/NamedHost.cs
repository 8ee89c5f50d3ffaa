using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ClusterActors.Transport.Dialing;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>Measures the lookup of a database host's name, and has a data source with a longer timeout for a slow one. Thread-safe.</summary>
/// <remarks>
/// Npgsql has one timeout for the lookup and the connection, so a longer one for all attempts would wait longer for a dead host. It must
/// resolve the name itself, because TLS, Kerberos and password providers need the name.
/// </remarks>
/// <param name="name">The host's name.</param>
/// <param name="names">Resolves it.</param>
/// <param name="createExtended">Creates a data source whose timeout is longer by <see cref="ExtraTime"/>.</param>
internal sealed class NamedHost(string name, NameLookup names, Func<NpgsqlDataSource> createExtended) : IDisposable
{
    /// <summary>Covers four lookups of 5 s, which .NET runs in sequence: those of both pools, of a search and of the application.</summary>
    public static readonly TimeSpan ExtraTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan SlowFor = TimeSpan.FromSeconds(30);

    private readonly Lazy<NpgsqlDataSource> _extended = new(createExtended);

    // Timestamps, or 0: when the running lookup began, and when a slow one has ended.
    private long _askedAt;
    private long _slowAt;

    /// <summary>The data source for slow lookups.</summary>
    public NpgsqlDataSource Extended => _extended.Value;

    /// <summary>Why the name delays new connections; null if it does not.</summary>
    public string? Problem => WasSlow || AgeOf(ref _askedAt) > DatabaseHosts.SlowAfter
        ? $"the DNS lookup of '{name}' is slow; check the name servers"
        : null;

    private bool WasSlow => AgeOf(ref _slowAt) < SlowFor;

    /// <summary>Returns the name in a value of <c>Host</c>; null for an address, a Unix socket or a list.</summary>
    public static string? NameIn(string? host) =>
        host is not null && !IPEndPoint.TryParse(host, out _) && !Path.IsPathRooted(host) && !host.AsSpan().ContainsAny('@', ',') ? host.Split(':')[0] : null;

    /// <summary>Returns whether two lookups in a row are slow. It makes none if recent ones were slow.</summary>
    /// <exception cref="NpgsqlException">The lookup has failed.</exception>
    public async Task<bool> IsSlowAsync(TimeSpan timeout)
    {
        if (WasSlow)
            return true;

        // A caller may join a lookup that is about to end, so the time counts from the first caller.
        var now = Stopwatch.GetTimestamp();
        var earlier = Interlocked.CompareExchange(ref _askedAt, now, 0);
        try
        {
            // One lost packet or a stall of this process must not extend the wait for a dead host.
            var needsSecond = await EndsLateAsync(earlier == 0 ? now : earlier).ConfigureAwait(false) && !WasSlow;
            if (needsSecond && await EndsLateAsync(Stopwatch.GetTimestamp()).ConfigureAwait(false))
                Volatile.Write(ref _slowAt, Stopwatch.GetTimestamp());
            return WasSlow;
        }
        catch (SocketException failure)
        {
            throw new NpgsqlException(failure.Message);
        }
        finally
        {
            Volatile.Write(ref _askedAt, 0);
        }

        async Task<bool> EndsLateAsync(long since)
        {
            await names.ResolveAsync(name, timeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(false);
            return Stopwatch.GetElapsedTime(since) > DatabaseHosts.SlowAfter;
        }
    }

    /// <summary>Records how long an attempt with <see cref="Extended"/> took. A quick one shows that the lookups have recovered.</summary>
    public void NoteAttempt(TimeSpan duration)
    {
        if (duration < DatabaseHosts.SlowAfter)
            Volatile.Write(ref _slowAt, 0);
    }

    public void Dispose()
    {
        if (_extended.IsValueCreated)
            _extended.Value.Dispose();
    }

    private static TimeSpan? AgeOf(ref long timestamp) => Volatile.Read(ref timestamp) is not 0 and var at ? Stopwatch.GetElapsedTime(at) : null;
}
