using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Benchmarks.Threads;

/// <summary>
/// Business code that puts every client into one group. It sends a message that begins with <c>g</c> to that group, and one with <c>a</c> to all clients of the fleet. At <c>m</c>
/// it makes 100,000 memberships more, and answers what they took.
/// </summary>
public sealed class FanOutHandler : IAsyncBusinessHandler
{
    private const int Memberships = 100_000;
    private const int GroupSize = 10;

    // One burst would grow the queues on its way, and their memory would count too.
    private const int JoinsPerStep = 1000;

    private readonly ConcurrentQueue<IClient> _clients = new();
    private IBusinessHost? _host;

    public void Start(IBusinessHost host) => _host = host;

    public ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        _clients.Enqueue(client);
        _host!.Groups.Add(client, "all");
        return ValueTask.CompletedTask;
    }

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        switch (message.Bytes[0])
        {
            case (byte)'g':
                _host!.SendToGroup("all", message.Kind, message.Bytes);
                break;
            case (byte)'a':
                _host!.SendToFleet(new ExchangeMessage(message.Kind, message.Bytes.ToArray()));
                break;
            default:
                client.Send(await JoinAsync());
                break;
        }
    }

    private async Task<string> JoinAsync()
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var begun = Stopwatch.GetTimestamp();
        var clients = _clients.ToArray();
        for (var i = 0; i < Memberships; i++)
        {
            var group = $"group {i / GroupSize}";
            _host!.Groups.Add(clients[i % clients.Length], group);
            while ((i + 1) % JoinsPerStep == 0 && (await _host!.Groups.WhoIsInAsync(group)).Count < Math.Min(GroupSize, clients.Length))
                await Task.Yield();
        }

        var took = Stopwatch.GetElapsedTime(begun);
        return FormattableString.Invariant($"ms={took.TotalMilliseconds:0} bytes_each={(GC.GetTotalMemory(forceFullCollection: true) - before) / Memberships}");
    }
}
