using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Membership;
using ClusterActors.Membership.Leases;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static ClusterActors.Actors.Tests.Membership.FleetActorsKit;

namespace ClusterActors.Actors.Tests.Membership;

/// <summary>Where <c>AddFleetActors</c> differs from an ordinary Akka.Cluster on purpose.</summary>
public sealed class FleetActorsSpecs
{
    public sealed class Idle : ReceiveActor;

    public sealed class Account : ReceivePersistentActor
    {
        public override string PersistenceId => "account";
    }

    public sealed record Count : IRoomCall<int>;

    [Room("counter")]
    public sealed class Counter : Room<int>
    {
        public int Handle(Count call) => State;

        protected override int Initial() => 0;
    }

    [Theory]
    [InlineData("region", "The shard region \"rooms\" in AddFleetActors needs another name")]
    [InlineData("lease", "Actor name \"lease\" is not unique")]
    [InlineData("room-reports", "Actor name \"room-reports\" is not unique")]
    [InlineData("value", "AddFleetActors: akka.cluster.gossip-interval = 00:00:01: Akka.NET cannot read")]
    [InlineData("transport", "AddFleetActors: akka.remote.enabled-transports")]
    [InlineData("setup", "does not check security.secretFile")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_application_whose_member_can_never_join_does_not_start(string error, string message)
    {
        using var files = new TemporaryFiles();
        await using var app = Instance(akka => _ = error switch
        {
            "region" => akka.WithShardRegion<Idle>("rooms", _ => Props.Create<Idle>(), HashCodeMessageExtractor.Create(1, _ => "one"), new ShardOptions()),
            "value" => akka.AddHocon("akka.cluster.gossip-interval = \"00:00:01\"", HoconAddMode.Prepend),
            "transport" => akka.AddHocon("akka.remote.enabled-transports = [akka.remote.dot-netty.udp]", HoconAddMode.Append),
            "setup" => ReplaceConfiguration(akka),
            _ => akka.WithSingleton<Idle>(error, Props.Create<Idle>()),
        });
        app.Set("security:secretFile", files.Write("secret", "sixteen bytes and more")).Services.AddRoom<Counter>();

        var failure = await Assert.ThrowsAsync<StartupException>(app.StartAsync);

        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(app.Log, line => line.Contains("ready:", StringComparison.Ordinal));

        // This goes around the merge of the settings.
        static AkkaConfigurationBuilder ReplaceConfiguration(AkkaConfigurationBuilder akka)
        {
            akka.Setups.Add(BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(
                "akka { loggers = [], stdout-loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }")));
            return akka;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_invalid_section_stops_the_start_of_an_application()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddClusterActors(options => options.Set("akka.loglevel", "LOUD"));
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<Actors.Configuration.ConfigurationException>(() => host.StartAsync());

        Assert.Equal("akka.loglevel", Assert.Single(failure.Errors).Key);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_setup_of_an_ordinary_sample_joins_the_fleet_with_a_warning_for_what_is_ignored()
    {
        await using var app = Instance(akka => akka
            .WithRemoting("0.0.0.0", 8110)
            .WithSingleton<Idle>("membership", Props.Create<Idle>())
            .WithActorSystemLivenessCheck()
            .WithActors((system, _) => system.ActorOf(Props.Create<Account>())));
        app.Set("akka:cluster:roles:0", "backend");

        var cluster = Cluster.Get(await (await app.StartAsync()).MemberAsync());

        Assert.Equal(app.Configuration["ClusterActors:node"], AkkaClusterConfig.NodeOf(cluster.SelfRoles));
        Assert.Contains("backend", cluster.SelfRoles);
        Assert.Equal("127.0.0.1", cluster.SelfAddress.Host);
        await app.HasLoggedAsync("Warning: AddFleetActors: akka.remote.dot-netty.tcp.port is ignored, because the node owns this key. Use akkaPort");
        await app.HasLoggedAsync("Warning: Persistent actors use the journal in memory");
        await app.HasLoggedAsync("Warning: The health checks in AddFleetActors never run (akka.actorsystem)");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_appended_default_of_Akka_causes_a_warning_and_those_that_Akka_Hosting_appends_do_not()
    {
        await using var app = Instance(akka => akka
            .WithClustering()
            .WithSingleton<Idle>("clock", Props.Create<Idle>())
            .WithShardRegion<Account>("accounts", _ => Props.Create<Idle>(), HashCodeMessageExtractor.Create(1, _ => "one"), new ShardOptions())
            .WithShardedDaemonProcess<Count>("readers", 1, (_, _, _) => _ => Props.Create<Idle>())
            .WithDistributedPubSub("")
            .WithDistributedData(_ => { })
            .WithClusterClientReceptionist()
            .AddHocon("akka.cluster.sharding.state-store-mode = persistence\nakka.log-dead-letters = 10", HoconAddMode.Append));

        await (await app.StartAsync()).MemberAsync();

        await app.HasLoggedAsync("Warning: AddFleetActors: the appended akka.cluster.sharding.state-store-mode = persistence is ignored");
        await app.HasLoggedAsync("Warning: AddFleetActors: the appended akka.log-dead-letters = 10 is ignored");
        Assert.All(app.Log, line => Assert.DoesNotMatch(@"the appended (?!\S*(state-store-mode|log-dead-letters) )", line));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Actors_that_fail_to_start_are_started_again_while_the_node_runs()
    {
        var (starts, startups) = (0, 0);
        await using var app = Instance(akka => akka
            .WithActors((_, _) => ++starts == 1 ? throw new IOException("no database") : Task.CompletedTask)
            .AddStartup((_, _) => ++startups == 1 ? throw new IOException("no catalog") : Task.CompletedTask));

        var services = await app.StartAsync();

        await app.HasLoggedAsync("its rooms or actors cannot start: no database");
        await app.HasLoggedAsync("Error: A startup task of AddFleetActors has failed");
        await Eventually.EqualsAsync(2, () => Volatile.Read(ref startups), "runs of the startup task");
        Assert.False((await services.MemberAsync()).WhenTerminated.IsCompleted);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Everything_that_promises_one_instance_stops_when_the_lease_lapses()
    {
        var running = new System.Collections.Concurrent.ConcurrentDictionary<string, IActorRef>();
        await using var app = Instance(akka => akka
            .WithSingleton<Idle>("clock", Of("singleton"))
            .WithShardRegion<Account>("accounts", _ => Of("entity"), HashCodeMessageExtractor.Create(1, _ => "one"), new ShardOptions())
            .WithShardedDaemonProcess<Count>("readers", 1, (_, _, _) => _ => Of("daemon")));
        var system = await (await app.StartAsync()).MemberAsync();
        ActorRegistry.For(system).Get<Account>().Tell("start");
        await Eventually.EqualsAsync(3, () => running.Count, "actors that have started");
        var stopped = Task.WhenAll(running.Values.Select(actor => actor.WatchAsync()));

        MemberLease.Of(system).NotifyLost();

        await stopped.WaitAsync(Eventually.Limit);
        Assert.Equal("fleet:actors", system.Settings.Config.GetString("akka.cluster.sharded-daemon-process.sharding.role"));

        Props Of(string kind) => Props.Create<Reporting>((Action<IActorRef>)(self => running.TryAdd(kind, self)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_without_a_lease_is_degraded_until_the_next_grant()
    {
        await using var app = Instance(_ => { });
        var services = await app.StartAsync();
        var (lease, node) = (MemberLease.Of(await services.MemberAsync()), NodeRegistration.NodeOf(services).System);

        await Eventually.HoldsAsync(IsImpairedWithoutLease, "the lease is reported");

        await Eventually.HoldsAsync(() => !node.IsImpaired("lease"), "the leader has renewed the lease");

        // The leader may renew it at any moment.
        bool IsImpairedWithoutLease()
        {
            lease.Set(LeaseState.None);
            return node.IsImpaired("lease");
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_downed_member_rejoins_with_its_health_checks_and_leaves_the_exit_code_to_the_application()
    {
        await using var app = Instance(akka => akka.WithActorSystemLivenessCheck());
        app.Services.AddAkka("own", akka => akka.WithActorSystemLivenessCheck()).AddHealthChecks();
        var services = await app.StartAsync();
        var first = await services.MemberAsync();
        try
        {
            // The application's own actor system has been downed.
            Environment.ExitCode = -1;
            Cluster.Get(first).Down(Cluster.Get(first).SelfAddress);
            await first.WhenTerminated.WaitAsync(Eventually.Limit);

            Assert.NotSame(first, await services.MemberAsync());
            Assert.Equal(-1, Environment.ExitCode);
        }
        finally
        {
            Environment.ExitCode = 0;
        }

        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(["akka.actorsystem", "fleet-actors.akka.actorsystem"], report.Entries.Keys.Order());
        Assert.Equal(HealthStatus.Healthy, report.Status);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_stop_waits_for_a_phase_that_is_longer_than_the_own_limits_of_the_node()
    {
        var (flushed, hadNode) = (false, false);
        IServiceProvider services = null!;
        await using var app = Instance(akka => akka
            .AddHocon("akka.coordinated-shutdown.phases.service-stop.timeout = 25s", HoconAddMode.Prepend)
            .WithActors((system, _) => CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseServiceStop, "flush", async () =>
            {
                await Task.Delay(MembershipSystemActor.LeaveTimeout + TimeSpan.FromSeconds(0.5));
                (flushed, hadNode) = (true, !services.GetRequiredService<HostedNode>().System.WhenTerminated.IsCompleted);
                return Done.Instance;
            })));
        app.Set("akka:coordinated-shutdown:phases:before-service-unbind:timeout", "6s");
        await (services = await app.StartAsync()).MemberAsync();

        await app.StopAsync();

        Assert.Equal((true, true), (flushed, hadNode));
        Assert.DoesNotContain(app.Log, line => line.Contains("timed out", StringComparison.Ordinal) || line.Contains("in time", StringComparison.Ordinal));
    }

    public sealed class Reporting : UntypedActor
    {
        public Reporting(Action<IActorRef> started) => started(Self);

        protected override void OnReceive(object message)
        {
        }
    }
}
