using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Transport.Dialing;

/// <summary>Resolves host names. Concurrent callers share one lookup, and no result is cached. Thread-safe.</summary>
/// <remarks>On Linux, .NET runs the lookups of one name in sequence, so the tenth caller would wait for ten slow lookups.</remarks>
/// <param name="resolve">Makes one lookup.</param>
internal sealed class NameLookup(Func<string, Task<IPAddress[]>> resolve)
{
    /// <summary>A resolver waits 5 s for each name server that is down. Akka.Remote gives a new connection 15 s in all.</summary>
    public static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(12);

    private readonly ConcurrentDictionary<string, Lazy<Task<IPAddress[]>>> _running = new(StringComparer.Ordinal);

    /// <summary>Uses the resolver of the operating system.</summary>
    public static NameLookup Default { get; } = new(host => AddressRace.ResolveAsync(host, CancellationToken.None));

    /// <summary>Returns the addresses of a host name or IP address, in the order in which to try them.</summary>
    /// <param name="host">Name or address.</param>
    /// <param name="timeout">The timeout for a connection. The lookup gets as long, but at least <see cref="MinTimeout"/>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Stops waiting. The lookup continues, so that the next attempt can use it.</param>
    /// <exception cref="SocketException">The lookup has failed or timed out.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        var limit = timeout > MinTimeout || timeout == Timeout.InfiniteTimeSpan ? timeout : MinTimeout;
        try
        {
            return await _running.GetOrAdd(host, name => new(() => RunAsync(name))).Value.WaitAsync(limit, time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw Failure(SocketError.TryAgain, FormattableString.Invariant($"no name server replied within {limit.TotalSeconds:0.#} s"));
        }
        catch (SocketException failure)
        {
            throw Failure(failure.SocketErrorCode, failure.Message);
        }

        SocketException Failure(SocketError code, string reason) => new((int)code, $"the DNS lookup of '{host}' failed: {reason}");
    }

    private async Task<IPAddress[]> RunAsync(string host)
    {
        try
        {
            return await resolve(host).ConfigureAwait(false);
        }
        finally
        {
            _running.TryRemove(host, out _);
        }
    }
}
