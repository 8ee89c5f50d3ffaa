using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Core.Configuration;
using ClusterActors.LifeApp;

namespace ClusterActors.FleetTests.Life;

/// <summary>Uses every feature through every worker, with one client each, and checks each reply and message as it arrives.</summary>
internal sealed class LifeLoad : IAsyncDisposable
{
    private const int CountersPerKind = 16;
    private const string LateGroup = "late";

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

    /// <summary>The least time between two steps of a client.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether each worker has a client that joins a group for a few seconds at a time. In between, the worker has no member of that group.</summary>
    public bool HasLatecomers { get; init; }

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
            if (HasLatecomers)
                await WorksAsync(node, ["join late"], now);
        }

        foreach (var counter in Enumerable.Range(0, CountersPerKind).SelectMany(key => new[] { CounterOf($"store c{key}"), CounterOf($"room c{key}") }))
            await _journal.UntilAsync(() => counter.HasServedSince(now) ? null : $"{counter.Name} does not reply");
    }

    /// <summary>Whether a room call through a worker has succeeded that began after a timestamp.</summary>
    public bool HasCalledRoomSince(LifeRun node, long timestamp) => _results.GetValueOrDefault((node.Name, "room")).WorkedAt > timestamp;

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
        var (random, launched) = (new Random(_fleet.Plan.Seed + node.Index), Stopwatch.GetTimestamp());
        if (HasLatecomers)
            _clients.Add(StayConnectedAsync(node, client => KnowsAllWorkers() ? ComeLateAsync(node, client, random) : Task.CompletedTask));
        Repeat((client, _) => CountMembersAsync(node, client));
        if (!_fleet.Plan.HasHubs)
            Repeat((client, round) => AskAsync(node, client, round));
        foreach (var kind in Kinds)
            Repeat((client, round) => IncrementAsync(node, client, kind, round));

        // A starting worker completes a join after two seconds, even if no manager has listed the senders to it yet.
        bool KnowsAllWorkers() => _results.GetValueOrDefault((node.Name, "count the members")).WorkedAt > launched;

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
        var self = $"{node.Name}/{Interlocked.Increment(ref _senders)}";
        client.Heard += (sender, number) =>
        {
            var said = _said[(sender, number)];
            Note(node, $"hear {said.Node}", said.At, hasWorked: true, [sender, $"{number}"]);
        };
        if (!await JoinAsync(client, $"client {self}", LifeHandler.Group))
            return;
        string[] groups = HasLatecomers ? [LifeHandler.Group, LateGroup] : [LifeHandler.Group];
        for (var number = 1L; ; number++)
        {
            _said[(self, number)] = (node.Name, Stopwatch.GetTimestamp());
            foreach (var group in groups)
            {
                if (await client.RunAsync($"say {group} {self} {number}") is not ["ok"])
                    return;
            }

            await Task.Delay(Pause);
        }
    }

    private async Task ComeLateAsync(LifeRun node, LifeClient client, Random random)
    {
        client.Heard += (sender, number) => Note(node, "join late", _said[(sender, number)].At, hasWorked: true, [sender, $"{number}"]);
        if (await JoinAsync(client, $"a latecomer of {node.Name}", LateGroup))
            await Task.Delay(TimeSpan.FromSeconds(random.Next(1, 10)), _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Joins a group, and from then on checks the order of each sender's messages.</summary>
    private async Task<bool> JoinAsync(LifeClient client, string self, string group)
    {
        var (heard, joinedAt) = (new Dictionary<string, long>(), long.MaxValue);
        client.Heard += Hear;
        if (await client.RunAsync($"join {group}") is not ["ok"])
            return false;
        Volatile.Write(ref joinedAt, Stopwatch.GetTimestamp());
        return true;

        void Hear(string sender, long number)
        {
            var last = heard.GetValueOrDefault(sender);
            heard[sender] = number;

            // The other members join while their worker starts, possibly without a leader that could list it to the senders.
            if (number == last + 1 || (last == 0 && group != LateGroup))
                return;

            // A member is promised only the messages that were sent after its join.
            var isBeforeJoin = number > last && _said[(sender, number - 1)].At < Volatile.Read(ref joinedAt);
            var skip = $"{self} received message {number} of {sender} after message {last}";
            _journal.Require(isBeforeJoin, skip);
            if (isBeforeJoin && last > 0)
                _journal.Step($"  {skip}; those in between were sent before its join");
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
