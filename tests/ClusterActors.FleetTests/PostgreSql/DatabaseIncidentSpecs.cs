using System.Diagnostics;
using System.Globalization;
using System.Net;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Three instances on a primary with a synchronous replica, while callers check every reply.</summary>
public sealed class DatabaseIncidentSpecs(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Impairments = "clusteractors_node_impairments";

    private readonly Stack<IAsyncDisposable> _owned = [];
    private readonly List<TallyInstance> _instances = [];
    private readonly List<string> _story = [];
    private DatabaseServer _primary = null!;
    private DatabaseServer _replica = null!;
    private TallyLoad _load = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
            await owned.DisposeAsync();
    }

    /// <summary>The variable CLUSTERACTORS_DATABASE_ROUNDS repeats the incidents, and CLUSTERACTORS_DATABASE_SEED changes their order and victims.</summary>
    [SkippableFact]
    public async Task No_incident_loses_or_doubles_an_acknowledged_call_and_the_fleet_heals_after_each()
    {
        Requires.Linux("signals");
        var (seed, rounds) = (Variable("CLUSTERACTORS_DATABASE_SEED"), Variable("CLUSTERACTORS_DATABASE_ROUNDS"));
        await (_primary = Own(new DatabaseServer())).CreateAsync();
        await (_replica = Own(new DatabaseServer())).FollowAsync(_primary);
        await StartAsync(_ => new TallyInstance(new DatabaseRelay(IPAddress.Loopback, _primary.Port)));

        var random = new Random(seed);
        (string Name, Func<TallyInstance, Task> Cause)[] incidents =
        [
            ("an instance stops", victim => ReplaceAsync(victim, Signal.Terminate)),
            ("an instance is killed", victim => ReplaceAsync(victim, Signal.Kill)),
            ("the connections end", _ => _primary.ExecuteAsync(
                "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name LIKE 'clusteractors%'")),
            ("the database is away", _ => CrashAsync(_primary)),
            ("the replica is away, and commits wait for it", _ => CrashAsync(_replica)),
            ("the name leads to the replica", _ => LeadToReplicaAsync()),
            ("the primary loses power, and the replica is promoted", _ => FailOverAsync()),
            ("one instance loses the database", CutOffFromDatabaseAsync),
            ("an instance starts on a copy", _ => StartOnCopyAsync()),
        ];
        for (var round = 0; round < rounds; round++)
        {
            random.Shuffle(incidents);
            foreach (var (name, cause) in incidents)
            {
                var victim = random.Next(2) == 0 ? await LeaderAsync() : _instances[random.Next(_instances.Count)];
                await HappenAsync($"seed {seed}, instance {_instances.IndexOf(victim)}: {name}", () => cause(victim));
            }
        }

        await _load.VerifyAsync(Context);
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task A_leader_that_reaches_only_the_database_gives_way_and_is_not_ready_until_it_is_back()
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        await (_primary = Own(new DatabaseServer())).CreateAsync();
        var network = Own(await IsolatedNetwork.CreateAsync(3));
        var ownAddress = IPAddress.Parse($"{network.Hosts[0][..network.Hosts[0].LastIndexOf('.')]}.1");
        await StartAsync(index => new TallyInstance(new DatabaseRelay(ownAddress, _primary.Port), network.Hosts[index], network.Within(index)));

        await HappenAsync("the leader is cut off from the other instances", async () =>
        {
            var leader = await LeaderAsync();
            await network.IsolateAsync(_instances.IndexOf(leader));
            await OnlyOthersServeAsync(leader, "but not the leader");
            await network.MendAsync();
        });
        await _load.VerifyAsync(Context);
    }

    [SkippableFact]
    public async Task A_running_instance_that_is_led_to_a_copy_saves_nothing_there_and_a_node_without_the_database_is_refused()
    {
        Requires.Linux("signals");
        await (_primary = Own(new DatabaseServer())).CreateAsync();

        // An instance that stalls for 40 % of a lease does not vouch for the live database.
        await StartAsync(_ => new TallyInstance(new DatabaseRelay(IPAddress.Loopback, _primary.Port)) { Lease = "authority.lease=20s" });
        var leader = await LeaderAsync();
        var victim = _instances.First(instance => instance != leader);
        var copy = Own(new DatabaseServer());
        await copy.RestoreAsync(_primary);

        // It dials the leader unasked, as an instance of version 0.8 on the copy does.
        var stranger = Own(await NodeProcess.RunWorkerAsync("stranger", [leader.Node.ClusterPort]));
        await HappenAsync("a running instance is led to a copy", async () =>
        {
            victim.Relay.PointAt(copy.Port);
            await OnlyOthersServeAsync(victim, "leads to another server");
            victim.Relay.PointAt(_primary.Port, endsConnections: false);
        });

        await _load.VerifyAsync(Context);
        await UntilAsync(
            () => Task.FromResult(leader.Node.Output.Contains("does not write to the database of this fleet", StringComparison.Ordinal)), "the node is refused");
        Assert.DoesNotContain("stranger", leader.Node.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("joining the Akka.Cluster through", stranger.Output, StringComparison.Ordinal);
    }

    private static int Variable(string name) => int.Parse(Environment.GetEnvironmentVariable(name) ?? "1", CultureInfo.InvariantCulture);

    private static async Task<bool> AllAsync(IEnumerable<TallyInstance> instances, Func<TallyInstance, Task<bool>> condition) =>
        !(await Task.WhenAll(instances.Select(condition))).Contains(false);

    private async Task StartAsync(Func<int, TallyInstance> create)
    {
        _instances.AddRange(Enumerable.Range(0, 3).Select(index => Own(create(index))));
        await Task.WhenAll(_instances.Select(instance => instance.StartAsync()));
        _load = Own(new TallyLoad(_instances));
        await HappenAsync("the fleet starts", () => Task.CompletedTask);
    }

    /// <summary>Causes an incident and removes its cause, and then waits for the fleet's full strength.</summary>
    private async Task HappenAsync(string incident, Func<Task> cause)
    {
        _story.Add(incident);
        var watch = Stopwatch.StartNew();
        await cause();
        var lasted = watch.Elapsed;
        await UntilAsync(() => AllAsync(_instances, instance => instance.IsHealthyAsync()), "all instances are healthy");
        await _load.ServedAsync(_instances, Context);
        await LeaderAsync();
        output.WriteLine($"{incident}: lasted {lasted.TotalSeconds:0.0} s, healed after {(watch.Elapsed - lasted).TotalSeconds:0.0} s");
    }

    private async Task ReplaceAsync(TallyInstance victim, Signal signal)
    {
        victim.Node.Send(signal);
        await victim.Node.EndAsync();
        await _load.ServedAsync(_instances.Except([victim]), Context);
        await victim.StartAsync();
    }

    private async Task CrashAsync(DatabaseServer server)
    {
        await server.CrashAsync();
        await AllAreDegradedAsync();
        await server.StartAsync();
    }

    private async Task LeadToReplicaAsync()
    {
        _instances.ForEach(instance => instance.Relay.PointAt(_replica.Port));
        await AllAreDegradedAsync();
        _instances.ForEach(instance => instance.Relay.PointAt(_primary.Port, endsConnections: false));
    }

    private Task AllAreDegradedAsync() => UntilAsync(
        () => AllAsync(_instances, async instance => await instance.ShowsAsync(Impairments, "degraded") && await instance.ReadinessAsync() == "ok\n"),
        "all instances are degraded and ready");

    private async Task FailOverAsync()
    {
        _instances.ForEach(instance => instance.Relay.Silence());
        await _primary.DisposeAsync();
        await (_primary = _replica).PromoteAsync();
        await (_replica = Own(new DatabaseServer())).FollowAsync(_primary);

        // The connections to the old primary stay silent.
        _instances.ForEach(instance => instance.Relay.PointAt(_primary.Port, endsConnections: false));
    }

    private async Task CutOffFromDatabaseAsync(TallyInstance victim)
    {
        victim.Relay.Silence();
        await OnlyOthersServeAsync(victim, "although other nodes can");
        victim.Relay.PointAt(_primary.Port);
    }

    private async Task StartOnCopyAsync()
    {
        await using var copy = new DatabaseServer();
        await copy.RestoreAsync(_primary);
        await using var staging = new TallyInstance(new DatabaseRelay(IPAddress.Loopback, copy.Port));
        await staging.StartAsync();
        await UntilAsync(async () => await staging.IsLeaderAsync() && await staging.IsHealthyAsync(), "the instance on the copy leads a fleet of its own");

        Assert.DoesNotContain("joining the Akka.Cluster through", staging.Node.Output, StringComparison.Ordinal);
    }

    private async Task OnlyOthersServeAsync(TallyInstance victim, string reason)
    {
        await UntilAsync(
            async () => (await victim.ReadinessAsync()).Contains(reason, StringComparison.Ordinal)
                && (await victim.HealthAsync()).Contains(reason, StringComparison.Ordinal)
                && await victim.ShowsAsync(Impairments, "not_ready"),
            $"the instance is not ready: {reason}");
        await UntilAsync(() => AllAsync(_instances.Except([victim]), other => other.IsHealthyAsync()), "the other instances are healthy");
        await _load.ServedAsync(_instances.Except([victim]), Context);
    }

    private async Task<TallyInstance> LeaderAsync()
    {
        var leader = -1;
        await UntilAsync(
            async () => (leader = Array.IndexOf(await Task.WhenAll(_instances.Select(instance => instance.IsLeaderAsync())), true)) >= 0, "there is a leader");
        return _instances[leader];
    }

    // A scrape is expensive, and the instances share the processors with this test.
    private Task UntilAsync(Func<Task<bool>> condition, string expectation) => Eventually.HoldsAsync(
        async () =>
        {
            if (await condition())
                return true;
            await Task.Delay(200);
            return false;
        },
        () => $"{expectation}\n{Context()}");

    private T Own<T>(T owned)
        where T : IAsyncDisposable
    {
        _owned.Push(owned);
        return owned;
    }

    private string Context() => string.Join("\n\n", _instances.Select(instance => instance.Context).Prepend(string.Join('\n', _story)));
}
