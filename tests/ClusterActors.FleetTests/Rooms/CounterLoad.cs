using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Increments counter rooms in turn through every running worker, and records the outcome of each call.</summary>
/// <remarks>
/// A client skips a room that has yet to answer its last call. At a fixed rate, the queues of a slow machine would grow until calls time out.
/// </remarks>
internal sealed class CounterLoad : IAsyncDisposable
{
    private sealed record Call(int Room, long SentAt);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<(int Room, long Value), int> _acknowledged = [];
    private readonly ConcurrentQueue<string> _errors = [];
    private readonly int[] _unknown;
    private readonly long[] _newestServed;
    private readonly TimeSpan _interval;
    private readonly Task _clients;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Lock _gate = new();
    private TimeSpan _slowest;
    private int _next;

    /// <param name="workers">The workers. Those that are not running are tried again.</param>
    /// <param name="rooms">The number of rooms.</param>
    /// <param name="interval">The time between two calls through one worker.</param>
    public CounterLoad(IEnumerable<FleetMember> workers, int rooms, TimeSpan interval)
    {
        (_unknown, _newestServed, _interval) = (new int[rooms], new long[rooms], interval);
        _clients = Task.WhenAll(workers.Select(worker => Task.Run(() => RunAsync(worker))));
    }

    /// <summary>The errors that calls have returned. A lost connection is not one of them.</summary>
    public IReadOnlyList<string> Errors => [.. _errors];

    /// <summary>The values that were returned to more than one call.</summary>
    public IEnumerable<(int Room, long Value)> Duplicates => _acknowledged.Where(reply => reply.Value > 1).Select(reply => reply.Key);

    public static string NameOf(int room) => string.Create(CultureInfo.InvariantCulture, $"room-{room}");

    /// <summary>The values that each room has acknowledged.</summary>
    public ILookup<int, long> Acknowledged() => _acknowledged.Keys.ToLookup(reply => reply.Room, reply => reply.Value);

    public int UnknownOf(int room) => _unknown[room];

    /// <summary>How many rooms have not yet acknowledged a call that was sent after a timestamp.</summary>
    public int UnservedSince(long timestamp) => _newestServed.Count(sentAt => sentAt <= timestamp);

    /// <summary>Returns the duration of the slowest acknowledged call since this was last called.</summary>
    public TimeSpan TakeSlowest()
    {
        lock (_gate)
        {
            (var slowest, _slowest) = (_slowest, TimeSpan.Zero);
            return slowest;
        }
    }

    /// <summary>Stops sending, and waits for the calls in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _clients;
        _http.Dispose();
    }

    private async Task RunAsync(FleetMember worker)
    {
        for (; !_stop.IsCancellationRequested; await Task.Delay(100))
        {
            using var socket = new ClientWebSocket();
            socket.Options.Proxy = null;
            try
            {
                using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));

                // Like a load balancer, the clients wait until the worker is ready.
                (await _http.GetAsync(new Uri($"http://{worker.Address.Host}:{worker.BusinessPort}/healthz"), limit.Token)).EnsureSuccessStatusCode().Dispose();
                await socket.ConnectAsync(new Uri($"ws://{worker.Address.Host}:{worker.BusinessPort}/"), limit.Token);
            }
            catch (Exception failure) when (failure is HttpRequestException or WebSocketException or OperationCanceledException or NullReferenceException or ArgumentOutOfRangeException or IndexOutOfRangeException)
            {
                // The worker is not running or not ready.
                continue;
            }

            await UseAsync(socket);
        }
    }

    private async Task UseAsync(ClientWebSocket socket)
    {
        ConcurrentDictionary<string, Call> inFlight = [];
        var receiving = ReceiveAsync(socket, inFlight);
        try
        {
            for (; !receiving.IsCompleted && !(_stop.IsCancellationRequested && inFlight.IsEmpty); await Task.Delay(_interval))
            {
                var number = Interlocked.Increment(ref _next);
                var (token, call) = (number.ToString(CultureInfo.InvariantCulture), new Call(number % _unknown.Length, Stopwatch.GetTimestamp()));
                if (_stop.IsCancellationRequested || inFlight.Any(earlier => earlier.Value.Room == call.Room))
                    continue;
                inFlight[token] = call;
                await socket.SendAsync(Encoding.UTF8.GetBytes($"{token} {NameOf(call.Room)} 1"), WebSocketMessageType.Text, true, CancellationToken.None);
            }
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
        {
            // The worker has ended.
        }

        socket.Abort();
        await receiving;
        foreach (var call in inFlight.Values)
            Interlocked.Increment(ref _unknown[call.Room]);
    }

    private async Task ReceiveAsync(ClientWebSocket socket, ConcurrentDictionary<string, Call> inFlight)
    {
        var buffer = new byte[8192];
        try
        {
            var length = 0;
            while (await socket.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None) is { MessageType: WebSocketMessageType.Text } received)
            {
                length += received.Count;
                if (!received.EndOfMessage)
                    continue;
                var words = Encoding.UTF8.GetString(buffer, 0, length).Split(' ', 3);
                length = 0;
                Record(inFlight[words[0]], words[1], words[2]);
                inFlight.TryRemove(words[0], out _);
            }
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
        {
            // The worker has ended, or the load has.
        }
    }

    private void Record(Call call, string outcome, string detail)
    {
        if (outcome != "ok")
        {
            _errors.Enqueue(detail);
            Interlocked.Add(ref _unknown[call.Room], outcome == "unknown" ? 1 : 0);
            return;
        }

        _acknowledged.AddOrUpdate((call.Room, long.Parse(detail, CultureInfo.InvariantCulture)), 1, (_, count) => count + 1);
        var took = Stopwatch.GetElapsedTime(call.SentAt);
        lock (_gate)
        {
            _newestServed[call.Room] = Math.Max(_newestServed[call.Room], call.SentAt);
            _slowest = took > _slowest ? took : _slowest;
        }
    }
}
