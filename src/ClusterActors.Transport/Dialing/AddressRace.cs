using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Transport.Dialing;

/// <summary>
/// Connects to whichever address of a host name answers first ("Happy Eyeballs", RFC 8305). The attempts start one after
/// another and overlap, so a silent address costs a short delay instead of the whole timeout.
/// </summary>
/// <remarks>The client library compiles this file too. It must depend on the base class library only.</remarks>
internal static class AddressRace
{
    /// <summary>The delay between two TCP connection attempts that RFC 8305 section 5 recommends.</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns the addresses of a host name or IP address, in the order in which to try them.</summary>
    /// <exception cref="SocketException">The name cannot be resolved.</exception>
    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        Order(IPAddress.TryParse(host, out var address) ? [address] : await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false));

    /// <summary>Alternates between IPv6 and IPv4, starting with the resolver's first choice (RFC 8305 section 4).</summary>
    public static IPAddress[] Order(IEnumerable<IPAddress> addresses) =>
    [
        .. addresses
            .Select(address => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)
            .Distinct()
            .GroupBy(address => address.AddressFamily)
            .SelectMany(family => family.Index())
            .OrderBy(ranked => ranked.Index)
            .Select(ranked => ranked.Item),
    ];

    /// <summary>Opens a TCP connection with the asynchronous socket calls of .NET.</summary>
    /// <exception cref="SocketException">The name cannot be resolved, or every address failed.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var addresses = await ResolveAsync(host, cancellation).ConfigureAwait(false);
        return await RunAsync(addresses, AttemptDelay, ConnectToAsync, socket => socket.Dispose(), cancellation).ConfigureAwait(false);

        Task<Socket> ConnectToAsync(IPAddress address, CancellationToken stop) => ConnectAsync(new IPEndPoint(address, port), stop);
    }

    /// <summary>Opens a TCP connection to one address with the asynchronous socket calls of .NET.</summary>
    /// <exception cref="SocketException">The connection failed.</exception>
    public static async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken cancellation)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Returns the first connection that opens. All other attempts have ended when the task completes.</summary>
    /// <param name="addresses">The addresses, in the order in which to try them.</param>
    /// <param name="delay">How long an attempt runs before the next one starts, on the system clock.</param>
    /// <param name="connect">
    /// Makes one attempt. A <see cref="SocketException"/> starts the next attempt immediately. Any other exception ends the race.
    /// </param>
    /// <param name="discard">Closes a connection that opened after the winner.</param>
    /// <param name="cancellation">Cancels all attempts.</param>
    /// <exception cref="SocketException">Every address failed. This is the last failure.</exception>
    public static async Task<T> RunAsync<T>(
        IPAddress[] addresses,
        TimeSpan delay,
        Func<IPAddress, CancellationToken, Task<T>> connect,
        Action<T> discard,
        CancellationToken cancellation)
    {
        if (addresses is [var only])
            return await connect(only, cancellation).ConfigureAwait(false);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var untried = new Queue<IPAddress>(addresses);
        var attempts = new List<Task<T>>();
        try
        {
            while (untried.Count + attempts.Count > 0)
            {
                cancellation.ThrowIfCancellationRequested();
                if (untried.TryDequeue(out var address))
                    attempts.Add(connect(address, stop.Token));
                var nextDue = Task.Delay(untried.Count > 0 ? delay : Timeout.InfiniteTimeSpan, stop.Token);
                var first = await Task.WhenAny([.. attempts, nextDue]).ConfigureAwait(false);
                if (first == nextDue)
                    continue;
                var attempt = (Task<T>)first;
                attempts.Remove(attempt);
                if (attempt.Exception?.InnerException is not SocketException || untried.Count + attempts.Count == 0)
                    return await attempt.ConfigureAwait(false);
            }

            throw new SocketException((int)SocketError.HostNotFound);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            foreach (var loser in attempts)
            {
                await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (loser.IsCompletedSuccessfully)
                    discard(await loser.ConfigureAwait(false));
            }
        }
    }
}
