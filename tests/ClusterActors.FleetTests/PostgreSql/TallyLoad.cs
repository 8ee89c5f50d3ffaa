using System.Collections.Concurrent;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Increments the same counters, in rooms and in the fleet store, through every instance, whether or not it is ready.</summary>
internal sealed class TallyLoad : IAsyncDisposable
{
    private const int CountersPerKind = 6;

    private static readonly string[] Kinds = ["room", "store"];
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(40);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<(string Counter, long Value)> _acknowledged = [];
    private readonly ConcurrentQueue<string> _unknown = [];
    private readonly ConcurrentDictionary<(TallyInstance Instance, string Kind), int> _served = [];
    private readonly IReadOnlyList<TallyInstance> _instances;
    private readonly Task _callers;
    private volatile string? _lastError;

    public TallyLoad(IReadOnlyList<TallyInstance> instances)
    {
        _instances = instances;
        _callers = Task.WhenAll(instances.SelectMany(instance => Kinds.Select(kind => Task.Run(() => CallAsync(instance, kind)))));
    }

    /// <summary>Waits until every counter has been incremented through each of these instances from now on.</summary>
    public async Task ServedAsync(IEnumerable<TallyInstance> instances, Func<string> context)
    {
        var before = instances.SelectMany(instance => Kinds.Select(kind => (instance, kind)))
            .ToDictionary(caller => caller, caller => _served.GetValueOrDefault(caller));
        await Eventually.HoldsAsync(
            () => Task.FromResult(_callers.IsFaulted || before.All(caller => _served.GetValueOrDefault(caller.Key) > caller.Value + CountersPerKind)),
            () => $"calls succeed; the last error was: {_lastError}\n{context()}");
        if (_callers.IsFaulted)
            await _callers;
    }

    /// <summary>Stops, and checks that each counter has every acknowledged increment once, and no other than those with an unknown outcome.</summary>
    public async Task VerifyAsync(Func<string> context)
    {
        await _stop.CancelAsync();
        await _callers;
        foreach (var counter in _acknowledged.GroupBy(reply => reply.Counter, reply => reply.Value))
        {
            var reply = "";
            await Eventually.HoldsAsync(
                async () => (reply = await ReadAsync(counter.Key)).StartsWith("ok ", StringComparison.Ordinal), () => $"{counter.Key} is read: {reply}");
            var (final, count, unknown) = (ValueOf(reply), counter.Count(), _unknown.Count(name => name == counter.Key));
            var twice = counter.CountBy(value => value).Where(value => value.Value > 1).Select(value => value.Key).ToList();
            Assert.True(
                twice.Count == 0 && counter.Max() <= final && final <= count + unknown,
                $"{counter.Key} is {final} after {count} acknowledged and {unknown} unknown increments; "
                    + $"returned twice: {string.Join(' ', twice)}\n{context()}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _callers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _stop.Dispose();
    }

    private static long ValueOf(string reply) => long.Parse(reply[3..], CultureInfo.InvariantCulture);

    private static async Task<ClientWebSocket> ConnectAsync(TallyInstance instance)
    {
        var (socket, node) = (new ClientWebSocket { Options = { Proxy = null } }, instance.Node);
        await socket.ConnectAsync(new Uri($"ws://{node.Host}:{node.BusinessPorts[0]}/"), CancellationToken.None);
        return socket;
    }

    private static async Task<string> AskAsync(ClientWebSocket socket, string request)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await socket.SendAsync(Encoding.UTF8.GetBytes(request), WebSocketMessageType.Text, true, limit.Token);
        var (buffer, length) = (new byte[8192], 0);
        while (await socket.ReceiveAsync(buffer.AsMemory(length), limit.Token) is { MessageType: WebSocketMessageType.Text } received)
        {
            length += received.Count;
            if (received.EndOfMessage)
                return Encoding.UTF8.GetString(buffer, 0, length);
        }

        throw new WebSocketException("The instance has closed the connection.");
    }

    private async Task<string> ReadAsync(string counter)
    {
        using var socket = await ConnectAsync(_instances[0]);
        return await AskAsync(socket, $"{counter} 0");
    }

    private async Task CallAsync(TallyInstance instance, string kind)
    {
        for (; !_stop.IsCancellationRequested; await Task.Delay(Pause * 5))
        {
            string? inFlight = null;
            try
            {
                using var socket = await ConnectAsync(instance);
                for (; !_stop.IsCancellationRequested; await Task.Delay(Pause))
                {
                    inFlight = $"{kind} counter-{_served.GetValueOrDefault((instance, kind)) % CountersPerKind}";
                    Record(instance, kind, inFlight, await AskAsync(socket, $"{inFlight} 1"));
                    inFlight = null;
                }
            }
            catch (WebSocketException) when (inFlight is not null)
            {
                _unknown.Enqueue(inFlight);
            }
            catch (WebSocketException)
            {
                // The instance is not running.
            }
        }
    }

    private void Record(TallyInstance instance, string kind, string counter, string reply)
    {
        if (reply.StartsWith("ok ", StringComparison.Ordinal))
        {
            _acknowledged.Enqueue((counter, ValueOf(reply)));
            _served.AddOrUpdate((instance, kind), 1, (_, count) => count + 1);
            return;
        }

        _lastError = reply;
        if (reply.StartsWith("unknown ", StringComparison.Ordinal))
            _unknown.Enqueue(counter);
    }
}
