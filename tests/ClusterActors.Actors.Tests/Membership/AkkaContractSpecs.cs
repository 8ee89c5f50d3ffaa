using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Routing;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.DistributedData;
using Akka.Event;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Remote.Hosting;
using Akka.Routing;
using Akka.Serialization;
using Akka.Streams;
using Akka.Streams.Dsl;
using ClusterActors.Actors.Tests.Hosting;
using ClusterActors.Membership;
using ClusterActors.Membership.Leases;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ClusterActors.Actors.Tests.Membership;

/// <summary>Runs the same code on two members of an ordinary Akka.Cluster and on two instances of a fleet, and compares what it sees.</summary>
[Trait("Category", "Slow")]
public sealed class AkkaContractSpecs(AkkaContractSpecs.Clusters clusters) : IClassFixture<AkkaContractSpecs.Clusters>
{
    private const string Role = "backend";

    public sealed record Do(string Id, string What);

    public sealed record Greeting(string Text);

    public sealed record Token(string Text);

    public sealed record Stop;

    public sealed class Singleton;

    public sealed class Daemon;

    public sealed class Router;

    /// <summary>Newtonsoft.Json cannot choose a constructor.</summary>
    public sealed class Unreadable(int one, int other)
    {
        public Unreadable(int one)
            : this(one, 0)
        {
        }

        public int Sum => one + other;
    }

    public sealed class Worker : ReceiveActor
    {
        private int _count;

        public Worker(Greeting greeting, IRequiredActor<Singleton> singleton, ConcurrentQueue<string> events)
        {
            Receive<Do>(call => call.What == "throw", _ => throw new InvalidOperationException("the worker has a bug"));
            Receive<Do>(call => call.What == "log", call => Context.GetLogger().Warning("The worker logs {Id}", call.Id));
            Receive<Do>(call => Sender.Tell(call.What switch
            {
                "count" => $"{++_count}",
                "at" => Cluster.Get(Context.System).SelfAddress.ToString(),
                "large" => new string('x', 200_000),
                "unreadable" => new Unreadable(1),
                "token" => new Token("sent"),
                _ => (object)$"{greeting.Text} from {singleton.ActorRef.Path.Name}",
            }));
            Receive<Stop>(_ =>
            {
                events.Enqueue($"stopped {Self.Path.Name}");
                Context.Stop(Self);
            });
        }
    }

    public sealed class Account : ReceivePersistentActor
    {
        public Account() => Command<string>(text => Persist(text, _ => Sender.Tell($"{Journal.Path.Name} {LastSequenceNr}")));

        public override string PersistenceId => "account";
    }

    public sealed class OwnJournal : MemoryJournal;

    public sealed class TokenSerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 4711;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => [];

        public override object FromBinary(byte[] bytes, Type type) => new Token("read by its serializer");
    }

    internal sealed record Member(TestApplication App, IServiceProvider Services, ActorSystem System)
    {
        public string Address => Cluster.Get(System).SelfAddress.ToString();

        public IActorRef Actor<TKey>() => ActorRegistry.For(System).Get<TKey>();

        public Task<string> AskAsync<TKey>(string id, string what) => Actor<TKey>().Ask<string>(new Do(id, what), Eventually.Limit);
    }

    /// <summary>Two members, of which the first is older.</summary>
    internal sealed record Pair(Member First, Member Second)
    {
        public ActorSelection WorkerOfSecond => First.System.ActorSelection($"{Second.Address}/user/worker");

        public int Logged(string text) => First.App.Log.Concat(Second.App.Log).Count(line => line.Contains(text, StringComparison.Ordinal));
    }

    public sealed class Clusters : IAsyncLifetime
    {
        // On the ordinary cluster this is HOCON in code, and in the fleet it is the section akka.
        private static readonly Dictionary<string, string> Section = new()
        {
            ["akka.persistence.journal.plugin"] = "akka.persistence.journal.own",
            ["akka.persistence.journal.own.class"] = typeof(OwnJournal).AssemblyQualifiedName!,
            ["akka.own-dispatcher.throughput"] = "7",
            ["akka.own-dispatcher.type"] = "Dispatcher",
        };

        private readonly List<TestApplication> _apps = [];

        internal Pair Plain { get; private set; } = null!;

        internal Pair Fleet { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            var (plain, fleet) = (StartPairAsync(isFleet: false), StartPairAsync(isFleet: true));
            (Plain, Fleet) = (await plain, await fleet);
        }

        public Task DisposeAsync() => Task.WhenAll(_apps.Select(app => app.DisposeAsync().AsTask()));

        internal async Task<Member> StartAsync(bool isFleet, Member? first)
        {
            var app = isFleet ? FleetActorsKit.Instance(AddActors, first?.App) : new TestApplication();
            lock (_apps)
                _apps.Add(app);
            app.Services.AddSingleton(new Greeting("hello")).AddSingleton(new ConcurrentQueue<string>()).AddHealthChecks();
            foreach (var (key, value) in Section)
                app.Set(key.Replace('.', ':'), value);
            if (!isFleet)
                app.Services.AddAkka("plain", akka => AddActors(AddCluster(akka)));
            var services = await app.StartAsync();
            var system = isFleet ? await services.MemberAsync() : services.GetRequiredService<ActorSystem>();
            var cluster = Cluster.Get(system);
            if (!isFleet)
                await cluster.JoinAsync(first is null ? cluster.SelfAddress : Cluster.Get(first.System).SelfAddress).WaitAsync(Eventually.Limit);
            await Eventually.HoldsAsync(() => cluster.SelfMember.Status == MemberStatus.Up, "the member is up");
            return new Member(app, services, system);
        }

        private static AkkaConfigurationBuilder AddCluster(AkkaConfigurationBuilder akka) => akka
            .WithRemoting("127.0.0.1", 0)
            .AddHocon(string.Join('\n', Section.Select(setting => $"{setting.Key} = \"{setting.Value}\"")), HoconAddMode.Prepend)
            .AddHocon(
                """
                akka.stdout-loglevel = OFF
                akka.cluster { gossip-interval = 100ms, leader-actions-interval = 100ms, periodic-tasks-initial-delay = 100ms }
                akka.cluster.sharding { state-store-mode = ddata, retry-interval = 200ms }
                akka.cluster.sharded-daemon-process.sharding { retry-interval = 200ms, rebalance-interval = 500ms }
                """,
                HoconAddMode.Prepend);

        private static void AddActors(AkkaConfigurationBuilder akka) => akka
            .AddHocon("akka.actor.ask-timeout = 7s\nakka.cluster.singleton.hand-over-retry-interval = 300ms", HoconAddMode.Append)
            .AddHocon("akka.cluster.pub-sub.gossip-interval = 100ms", HoconAddMode.Prepend)
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory().WithLogFilter(filter => filter.ExcludeMessageContaining("logs noise")))
            .WithClustering(new ClusterOptions { Roles = [Role], AppVersion = "1.2.3" })
            .WithCustomSerializer("token", [typeof(Token)], system => new TokenSerializer(system))
            .WithSingleton<Singleton>("clock", (_, _, resolver) => resolver.Props<Worker>(), new ClusterSingletonOptions { TerminationMessage = new Stop() })
            .WithShardRegion<Worker>(
                "workers",
                (_, _, resolver) => _ => resolver.Props<Worker>(),
                HashCodeMessageExtractor.Create(12, message => (message as Do)?.Id),
                new ShardOptions { HandOffStopMessage = new Stop() })
            .WithShardedDaemonProcess<Daemon>("readers", 2, (_, _, resolver) => _ => resolver.Props<Worker>())
            .WithDistributedPubSub("")
            .WithDistributedData(_ => { })
            .WithClusterClientReceptionist()
            .WithHealthCheck("journal", (_, _, _) => Task.FromResult(HealthCheckResult.Degraded("slow")), tags: ["storage"])
            .WithActors((system, registry, resolver) =>
            {
                ClusterClientReceptionist.Get(system).RegisterService(system.ActorOf(resolver.Props<Worker>().WithDispatcher("akka.own-dispatcher"), "worker"));
                var routees = new ClusterRouterGroupSettings(2, ["/user/worker"], allowLocalRoutees: true, useRole: Role);
                registry.Register<Router>(system.ActorOf(new ClusterRouterGroup(new RoundRobinGroup("/user/worker"), routees).Props(), "router"));
            })
            .AddStartup((system, registry) => registry.Register<Account>(system.ActorOf(Props.Create<Account>())));

        private async Task<Pair> StartPairAsync(bool isFleet)
        {
            var first = await StartAsync(isFleet, null);
            return new Pair(first, await StartAsync(isFleet, first));
        }
    }

    [Fact]
    public Task A_singleton_runs_on_the_oldest_member_and_gets_services_and_actors_injected() => CompareAsync(
        (true, "hello from clock-proxy"),
        async pair => (await pair.Second.AskAsync<Singleton>("", "at") == pair.First.Address, await pair.Second.AskAsync<Singleton>("", "greet")));

    [Fact]
    public Task An_entity_is_the_same_from_both_members_and_restarts_after_a_failure() => CompareAsync("1 2 1", async pair =>
    {
        var before = $"{await pair.First.AskAsync<Worker>("one", "count")} {await pair.Second.AskAsync<Worker>("one", "count")}";
        pair.First.Actor<Worker>().Tell(new Do("one", "throw"));
        await Eventually.HoldsAsync(() => pair.Logged("the worker has a bug") > 0, "the failure is logged");
        return $"{before} {await pair.First.AskAsync<Worker>("one", "count")}";
    });

    [Fact]
    public Task The_workers_of_a_daemon_process_are_spread_over_the_members() => CompareAsync(2, async pair =>
    {
        var reached = new HashSet<string>();
        await UntilAsync(async () =>
        {
            // A worker that moves loses its messages.
            var reply = pair.First.Actor<Daemon>().Ask<string>(new Do("", "at"), TimeSpan.FromSeconds(1));
            await ((Task)reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return reply.IsCompletedSuccessfully && reached.Add(await reply) && reached.Count > 1;
        });
        return reached.Count;
    });

    [Fact]
    public Task A_router_finds_the_members_of_a_role() => CompareAsync(2, async pair =>
    {
        var reached = new HashSet<string>();
        await UntilAsync(async () => reached.Add(await pair.First.AskAsync<Router>("", "at")) && reached.Count > 1);
        return reached.Count;
    });

    [Fact]
    public Task A_published_message_reaches_a_subscriber_on_the_other_member() => CompareAsync(true, async pair =>
    {
        var worker = await pair.Second.System.ActorSelection("/user/worker").ResolveOne(Eventually.Limit);
        await pair.Second.Actor<DistributedPubSub>().Ask<SubscribeAck>(new Akka.Cluster.Tools.PublishSubscribe.Subscribe("news", worker), Eventually.Limit);
        await Eventually.HoldsAsync(
            () =>
            {
                pair.First.Actor<DistributedPubSub>().Tell(new Publish("news", new Do("news", "log")));
                return pair.Logged("The worker logs news") > 0;
            },
            "the subscriber has a message");
        return pair.Second.App.Log.Any(line => line.Contains("The worker logs news", StringComparison.Ordinal));
    });

    [Fact]
    public Task Distributed_data_is_replicated() => CompareAsync(3UL, async pair =>
    {
        var (key, data) = (new GCounterKey("visits"), DistributedData.Get(pair.Second.System));
        var three = GCounter.Empty.Increment(Cluster.Get(pair.First.System), 3);
        await DistributedData.Get(pair.First.System).UpdateAsync(key, three, new WriteAll(Eventually.Limit));
        await UntilAsync(async () => await data.GetAsync(key) is not null);
        return (await data.GetAsync(key)).Value;
    });

    [Fact]
    public Task A_cluster_client_reaches_a_registered_service() => CompareAsync("hello from clock-proxy", pair =>
    {
        var settings = ClusterClientSettings.Create(pair.First.System).WithInitialContacts([ActorPath.Parse($"{pair.Second.Address}/system/receptionist")]);
        var client = pair.First.System.ActorOf(ClusterClient.Props(settings));
        return client.Ask<string>(new ClusterClient.Send("/user/worker", new Do("", "greet")), Eventually.Limit);
    });

    [Fact]
    public Task A_persistent_actor_of_a_startup_task_uses_the_configured_journal() => CompareAsync("akka.persistence.journal.own 1", async pair =>
        await (await ActorRegistry.For(pair.First.System).GetAsync<Account>()).Ask<string>("added", Eventually.Limit));

    [Fact]
    public Task Settings_apply_whether_they_are_prepended_or_appended() => CompareAsync("7s 300ms 7 1.2.3", pair =>
    {
        var (system, config) = (pair.First.System, pair.First.System.Settings.Config);
        return Task.FromResult($"{config.GetString("akka.actor.ask-timeout")} {config.GetString("akka.cluster.singleton.hand-over-retry-interval")} "
            + $"{system.Dispatchers.Lookup("akka.own-dispatcher").Throughput} {Cluster.Get(system).SelfMember.AppVersion}");
    });

    [Fact]
    public Task The_time_to_stop_is_that_of_Akka() => CompareAsync((10.0, 10.0, 5.0, 60.0), pair =>
    {
        var shutdown = CoordinatedShutdown.Get(pair.First.System);
        return Task.FromResult((
            shutdown.Timeout(CoordinatedShutdown.PhaseClusterShardingShutdownRegion).TotalSeconds,
            shutdown.Timeout(CoordinatedShutdown.PhaseClusterExiting).TotalSeconds,
            shutdown.Timeout(CoordinatedShutdown.PhaseClusterLeave).TotalSeconds,
            ClusterShardingSettings.Create(pair.First.System).TuningParameters.HandOffTimeout.TotalSeconds));
    });

    [Fact]
    public void A_member_with_users_actors_limits_gossip_and_delays_the_split_brain_resolver()
    {
        var system = clusters.Fleet.First.System;

        Assert.IsType<GossipLimitingSerializer>(system.Serialization.FindSerializerForType(typeof(ClusterRouterPool)));
        Assert.IsType<FallbackResolverActor.Provider>(Cluster.Get(system).DowningProvider);
    }

    [Fact]
    public Task A_custom_serializer_carries_its_types() =>
        CompareAsync(new Token("read by its serializer"), pair => pair.WorkerOfSecond.Ask<Token>(new Do("", "token"), Eventually.Limit));

    [Fact]
    public Task Streams_run() => CompareAsync(6, pair => Source.From([1, 2, 3]).RunSum((sum, next) => sum + next, pair.First.System.Materializer()));

    [Theory]
    [InlineData("large", "oversized payload", "Transient association error (association remains live)")]
    [InlineData("unreadable", "Deserialization failed", "Deserialization failed")]
    public Task A_dropped_reply_is_logged_and_later_ones_arrive(string what, string inFleet, string inPlain) => CompareAsync(true, async pair =>
    {
        pair.WorkerOfSecond.Tell(new Do("", what), pair.First.Actor<Singleton>());

        // Akka leaves the cause of an oversized payload to the exception.
        await Eventually.HoldsAsync(() => pair.Logged(pair == clusters.Fleet ? inFleet : inPlain) > 0, "the drop is logged");
        return await pair.WorkerOfSecond.Ask<string>(new Do("", "at"), Eventually.Limit) == pair.Second.Address;
    });

    [Fact]
    public Task The_log_of_an_actor_reaches_ILogger_once() => CompareAsync(1, async pair =>
    {
        foreach (var id in (string[])["noise", "once", "the end"])
            pair.WorkerOfSecond.Tell(new Do(id, "log"));
        await Eventually.HoldsAsync(() => pair.Logged("The worker logs the end") > 0, "the last line is logged");

        // Akka.Hosting's own logger ignores the filter.
        Assert.Equal(0, clusters.Fleet.Logged("The worker logs noise"));
        return pair.Logged("The worker logs once");
    });

    [Fact]
    public Task Health_checks_keep_their_names_and_tags() => CompareAsync("journal Degraded slow", async pair =>
    {
        var report = await pair.First.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains("storage"));
        return string.Join(", ", report.Entries.Select(entry => $"{entry.Key} {entry.Value.Status} {entry.Value.Description}"));
    });

    [Fact]
    public Task A_stopping_member_sends_its_singleton_and_its_entities_their_stop_message() => CompareAsync("stopped clock, stopped one", async pair =>
    {
        var alone = await clusters.StartAsync(pair == clusters.Fleet, null);
        var events = alone.Services.GetRequiredService<ConcurrentQueue<string>>();
        await Task.WhenAll(alone.AskAsync<Singleton>("", "at"), alone.AskAsync<Worker>("one", "at"));
        await alone.App.StopAsync();
        return string.Join(", ", events.Order());
    });

    private static Task UntilAsync(Func<Task<bool>> holds) => Eventually.HoldsAsync(holds, () => "the actors show the expected state");

    private async Task CompareAsync<T>(T expected, Func<Pair, Task<T>> observe)
    {
        var (plain, fleet) = (observe(clusters.Plain), observe(clusters.Fleet));
        Assert.Equal((Plain: expected, Fleet: expected), (Plain: await plain, Fleet: await fleet));
    }
}
