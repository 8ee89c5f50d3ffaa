using System.Collections.Concurrent;
using ClusterActors.Client;

namespace ClusterActors.FleetTests.Harness;

/// <summary>Clients that stay connected to a fleet, as an application's do.</summary>
internal sealed class Crowd(IReadOnlyList<ServerAddress> managers) : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _runs = [];
    private readonly ConcurrentDictionary<string, string> _workers = [];

    /// <summary>The closed connections, in the order in which the clients noticed them.</summary>
    public ConcurrentQueue<(string Client, string Reason, TimeSpan Pause)> Closes { get; } = [];

    public int Connected => _workers.Count;

    public int At(string worker) => _workers.Values.Count(each => each == worker);

    /// <summary>Adds clients named <c>NAME-0</c> and so on. With <paramref name="isKeyed"/>, the name is the allocation key.</summary>
    public void Add(string name, int count, bool isKeyed = false) =>
        _runs.AddRange(Enumerable.Range(0, count).Select(number => RunAsync($"{name}-{number}", isKeyed)));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_runs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    // A client sends its name, and counts as connected when it has the reply.
    private async Task RunAsync(string name, bool isKeyed)
    {
        await using var manager = new ManagerClient(managers);
        var session = new FleetClient(manager).Open(isKeyed ? name : null);
        var worker = "";
        await foreach (var change in session.ListenAsync(_end.Token))
        {
            switch (change)
            {
                case SessionEvent.Connected connected:
                    worker = connected.Allocation.Node!;
                    await session.SendAsync(name, _end.Token);
                    break;
                case SessionEvent.Received:
                    _workers[name] = worker;
                    break;
                case SessionEvent.Lost lost when _workers.TryRemove(name, out _):
                    Closes.Enqueue((name, lost.Reason.Message, lost.Pause));
                    break;
            }
        }
    }
}
