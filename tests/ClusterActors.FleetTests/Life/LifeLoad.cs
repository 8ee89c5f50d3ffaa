using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Actors.Configuration;

namespace ClusterActors.FleetTests.Life;

/// <summary>Uses every feature through every worker, with one client each, and checks each reply and message as it arrives.</summary>
internal sealed class LifeLoad : IAsyncDisposable
{
    private const int CountersPerKind = 16;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly LifeFleet _fleet;
    private readonly LifeJournal _journal;
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _clients = [];
    private readonly ConcurrentQueue<string> _names = new();
    private readonly ConcurrentDictionary<string, CounterLedger> _counters = new();

    // When the last successful attempt began, and what the last attempt returned.
    private readonly ConcurrentDictionary<(string Node, string Task), (long WorkedAt, string Reply)> _results = new();
    private readonly ConcurrentDictionary<(string Sender, long Number), (string Node, long At)> _said = new();
    private int _senders;

    public LifeLoad(LifeFleet fleet, LifeJournal journal)
    {
        (_fleet, _journal) = (fleet, journal);
        fleet.Launched += Attach;
    }

    /// <summary>Whether exchanges also go to the names that have left the fleet. That makes the nodes dial them.</summary>
    public bool AsksFormerNames { get; set; } = true;

    private string[] Kinds => _fleet.Plan.HasLocalStores ? ["store", "room", "local"] : ["store", "room"];

    /// <summary>Waits until every feature works through every worker, and every shared counter has replied.</summary>
    public async Task WorksAsync()
    {
        var now = Stopwatch.GetTimestamp();
        string[] toPeers = _fleet.Plan.HasHubs ? ["hear"] : ["hear", "ask"];
        foreach (var node in _fleet.Workers)
        {
            var pairs = from peer in _fleet.Workers.Except([node]) from verb in toPeers select $"{verb} {peer.Name}";
            await WorksAsync(node, [.. Kinds, "count the members", .. pairs], now);
        }

        foreach (var counter in Enumerable.Range(0, CountersPerKind).SelectMany(key => new[] { CounterOf($"store c{key}"), CounterOf($"room c{key}") }))
            await _journal.UntilAsync(() => counter.HasServedSince(now) ? null : $"{counter.Name} does not reply");
    }

    /// <summary>Waits until presence no longer names a worker that does not reply.</summary>
    public async Task PresenceIsCompleteAsync()
    {
        var now = Stopwatch.GetTimestamp();
        foreach (var node in _fleet.Workers)
            await WorksAsync(node, ["reach all workers"], now);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_clients);
        _end.Dispose();
    }

    private Task WorksAsync(LifeRun node, string[] tasks, long since) => _journal.UntilAsync(() => (
        from task in tasks
        let result = _results.GetValueOrDefault((node.Name, task))
        where result.WorkedAt <= since
        select $"'{task}' does not work on {node.Name}; the last reply was '{result.Reply}'").FirstOrDefault());

    private CounterLedger CounterOf(string name) => _counters.GetOrAdd(name, _ => new CounterLedger(name, _journal));

    private void Note(LifeRun node, string task, long began, bool hasWorked, string[] reply) =>
        _results[(node.Name, task)] = (hasWorked ? began : _results.GetValueOrDefault((node.Name, task)).WorkedAt, string.Join(' ', reply));

    private void Attach(LifeRun node)
    {
        if (node.Role == NodeRole.Manager)
            return;
        if (!_names.Contains(node.Name))
            _names.Enqueue(node.Name);
        _clients.Add(StayConnectedAsync(node, client => ChatAsync(node, client)));
        Repeat((client, _) => CountMembersAsync(node, client));
        if (!_fleet.Plan.HasHubs)
            Repeat((client, round) => AskAsync(node, client, round));
        foreach (var kind in Kinds)
            Repeat((client, round) => IncrementAsync(node, client, kind, round));

        void Repeat(Func<LifeClient, int, Task> step) => _clients.Add(StayConnectedAsync(node, async client =>
        {
            for (var round = node.Index * 5; client.IsOpen; round++)
                await Task.WhenAll(step(client, round), Task.Delay(Pause));
        }));
    }

    private Task StayConnectedAsync(LifeRun node, Func<LifeClient, Task> use) => Task.Run(async () =>
    {
        while (!_end.IsCancellationRequested && _fleet.Nodes[node.Index] == node)
        {
            await using (var client = new LifeClient(_fleet.Plan.HasHubs, _end.Token))
            {
                if (await client.TryConnectAsync(node))
                    await use(client);
            }

            await Task.Delay(3 * Pause);
        }
    });

    private async Task ChatAsync(LifeRun node, LifeClient client)
    {
        var (self, heard, joinedAt) = ($"{node.Name}/{Interlocked.Increment(ref _senders)}", new Dictionary<string, long>(), long.MaxValue);
        client.Heard += Hear;
        if (await client.RunAsync("join") is not ["ok"])
            return;
        Volatile.Write(ref joinedAt, Stopwatch.GetTimestamp());
        for (var number = 1L; ; number++)
        {
            _said[(self, number)] = (node.Name, Stopwatch.GetTimestamp());
            if (await client.RunAsync($"say {self} {number}") is not ["ok"])
                return;
            await Task.Delay(Pause);
        }

        void Hear(string sender, long number)
        {
            if (heard.TryGetValue(sender, out var last))
            {
                // A member is promised only the messages that were sent after its join.
                var isNext = number == last + 1 || (number > last && _said[(sender, number - 1)].At < Volatile.Read(ref joinedAt));
                _journal.Require(isNext, $"client {self} received message {number} of {sender} after message {last}");
            }

            heard[sender] = number;
            var said = _said[(sender, number)];
            Note(node, $"hear {said.Node}", said.At, hasWorked: true, [sender, $"{number}"]);
        }
    }

    private async Task CountMembersAsync(LifeRun node, LifeClient client)
    {
        var began = Stopwatch.GetTimestamp();
        var reply = await client.RunAsync("who");
        var members = reply is ["ok", _, .. var listed] ? listed : [];
        _journal.Require(members.Distinct().Count() == members.Length, $"presence on {node.Name} lists a member twice: {string.Join(' ', members)}");
        Note(node, "count the members", began, members.Length == _fleet.Workers.Count(), reply);
        Note(node, "reach all workers", began, reply is ["ok", "0", ..], reply);
    }

    private async Task AskAsync(LifeRun node, LifeClient client, int round)
    {
        string[] names = [.. (AsksFormerNames ? _names : _fleet.Workers.Select(worker => worker.Name)).Except([node.Name])];
        if (names.Length == 0)
            return;
        var (name, began) = (names[round % names.Length], Stopwatch.GetTimestamp());
        var reply = await client.RunAsync($"ask {name}");
        _journal.Require(reply[0] != "ok" || reply[1] == name, $"{reply[^1]} answered an exchange from {node.Name} to {name}");
        Note(node, $"ask {name}", began, reply[0] == "ok", reply);
    }

    private async Task IncrementAsync(LifeRun node, LifeClient client, string kind, int round)
    {
        var began = Stopwatch.GetTimestamp();
        var counter = CounterOf(kind == "local" ? $"local {node.Name}" : $"{kind} c{round % CountersPerKind}");
        await counter.ReadAsync(client);
        var reply = await counter.IncrementAsync(client);
        Note(node, kind, began, reply[0] == "ok", reply);
    }
}
