using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A node beside the actors, loggers and services of an application.</summary>
public sealed class GuestHostSpecs
{
    private sealed class Counter : UntypedActor
    {
        private int _count;

        protected override void OnReceive(object message)
        {
            if (message is string)
                throw new InvalidOperationException("one bad message");
            Sender.Tell(++_count);
        }
    }

    private sealed class CountingHandler(IRequiredActor<Counter> counter) : IAsyncBusinessHandler
    {
        private readonly IActorRef _counter = counter.ActorRef;

        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
            client.Send($"{await _counter.Ask<int>(0, cancellation)}");
    }

    private sealed class OwnLogger : UntypedActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
    {
        public static ConcurrentQueue<string> Lines { get; } = new();

        protected override void OnReceive(object message)
        {
            if (message is InitializeLogger)
                Sender.Tell(new LoggerInitialized());
            else
                Lines.Enqueue($"{message}");
        }
    }

    private sealed class Lobby(IBusinessHost host, IDataOrigins origins) : IAsyncBusinessHandler
    {
        private bool _isSameHost;

        public bool UsesData => true;

        public void Start(IBusinessHost started) => _isSameHost = ReferenceEquals(host, started);

        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            await host.Groups.AddAsync(client, "lobby");
            await origins.Own.PutAsync("last", "written");
            client.Send($"same host: {_isSameHost}");
        }
    }

    private sealed class Announcer(IBusinessHost host, IDataOrigins origins) : IHostedService
    {
        public IBusinessHost Host => host;

        public IDataOrigins Origins => origins;

        public (bool Group, bool User, bool Workers, string? Exchange, string? Data) BeforeNode { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken) => BeforeNode = (
            host.SendToGroup("lobby", "early"),
            host.SendToUser("ann", "early"),
            host.TellWorkers("early"),
            (await host.ExchangeAsync("other", "early")).Code,
            origins.Own.ReadRefusal?.Code);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private static void AddCounter(IServiceCollection services) => services.AddAkka("app", akka => akka
        .WithActors((system, registry) => registry.Register<Counter>(system.ActorOf(Props.Create<Counter>(), "worker"))));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_node_and_the_applications_own_actor_system_both_run(bool isNodeFirst)
    {
        await using var app = new TestApplication();
        if (isNodeFirst)
            app.Services.AddClusterActors<CountingHandler>(app.Configuration);
        AddCounter(app.Services);
        if (!isNodeFirst)
            app.Services.AddClusterActors<CountingHandler>(app.Configuration);
        var services = await app.StartAsync();

        Assert.Equal("1", await app.AskAsync("count"));
        var own = services.GetRequiredService<ActorSystem>();
        Assert.Equal("app", own.Name);
        Assert.DoesNotContain("ClusterActors", own.Settings.SupervisorStrategyClass + string.Concat(own.Settings.Loggers), StringComparison.Ordinal);
        await app.HasLoggedAsync("ready: node guest");
        var node = services.GetRequiredService<HostedNode>().System;
        Assert.Same(services.GetRequiredService<IServiceScopeFactory>(), NodeContext.Of(node).Scopes);
        await app.StopAsync();
        await Task.WhenAll(own.WhenTerminated, node.WhenTerminated).WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task In_a_shared_system_the_applications_actors_restart_and_those_of_the_node_resume()
    {
        await using var app = new TestApplication();
        app.Services.AddAkka("app", akka => akka.AddClusterActors(ConfigurationLoader.Load(app.Configuration), new EchoHandler()));
        var system = (await app.StartAsync()).GetRequiredService<ActorSystem>();
        var counter = system.ActorOf(Props.Create<Counter>());
        var worker = ActorRegistry.For(system).Get<WorkerActor>();
        Assert.Equal(1, await counter.Ask<int>(0, Eventually.Limit));

        counter.Tell("bad");
        worker.Tell(Kill.Instance);

        Assert.Equal(1, await counter.Ask<int>(0, Eventually.Limit));
        Assert.Equal(worker, (await worker.Ask<ActorIdentity>(new Identify(1), Eventually.Limit)).Subject);
        Assert.Equal("hello", await app.AskAsync("hello"));
        Assert.DoesNotContain(app.Log, line => line.Contains("akka.", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task In_a_shared_system_the_applications_loggers_stay(bool isNodeFirst)
    {
        await using var app = new TestApplication();
        app.Services.AddAkka("app", akka =>
        {
            if (isNodeFirst)
                akka.AddClusterActors(ConfigurationLoader.Load(app.Configuration), new EchoHandler());
            akka.ConfigureLoggers(loggers => loggers.AddLogger<OwnLogger>());
            if (!isNodeFirst)
                akka.AddClusterActors(ConfigurationLoader.Load(app.Configuration), new EchoHandler());
        });
        await app.StartAsync();

        await Eventually.HoldsAsync(
            () => OwnLogger.Lines.Any(line => line.Contains($"business ports {app.Port}", StringComparison.Ordinal)), "the application's logger has the ready line");
    }

    [Theory]
    [InlineData("akka.loggers = [\"Shop.Logger, Shop\"]", HoconAddMode.Append, "Your setting akka.loggers is ignored")]
    [InlineData("akka.actor.guardian-supervisor-strategy = Shop.Strategy", HoconAddMode.Append, "Your setting akka.actor.guardian-supervisor-strategy is ignored")]
    [InlineData("akka.actor.guardian-supervisor-strategy = Akka.Actor.StoppingSupervisorStrategy", HoconAddMode.Prepend, "also supervises the node's actors")]
    public async Task A_conflict_about_a_setting_of_the_shared_system_is_logged(string hocon, HoconAddMode mode, string warning)
    {
        await using var app = new TestApplication();
        app.Services.AddAkka("app", akka => akka.AddClusterActors(ConfigurationLoader.Load(app.Configuration), new EchoHandler()).AddHocon(hocon, mode));
        await app.StartAsync();

        await app.HasLoggedAsync(warning);
    }

    [Theory]
    [InlineData("alone")]
    [InlineData("beside AddAkka")]
    [InlineData("inside AddAkka")]
    public async Task The_host_and_the_stores_are_injected_into_the_handler_and_into_hosted_services(string registration)
    {
        await using var app = new TestApplication();
        app.Services.AddHostedService<Announcer>();
        if (registration == "inside AddAkka")
            app.Services.AddAkka("app", akka => akka.AddClusterActors<Lobby>(ConfigurationLoader.Load(app.Configuration))).AddClusterActorsServices();
        else
            app.Services.AddClusterActors<Lobby>(app.Configuration);
        if (registration == "beside AddAkka")
            AddCounter(app.Services);
        var announcer = (await app.StartAsync()).GetServices<IHostedService>().OfType<Announcer>().Single();
        using var client = await FramePeer.OpenAsync(app.Port);
        await client.SendTextAsync("enter");
        Assert.Equal("same host: True", await client.ReadTextAsync());

        Assert.True(announcer.Host.SendToGroup("lobby", "news"));

        Assert.Equal("news", await client.ReadTextAsync());
        Assert.Equal("written", announcer.Origins.Find("guest").Read("last"));
        Assert.Equal((false, false, false, "unreachable", "not-ready"), announcer.BeforeNode);
    }

    [Fact]
    public async Task A_handler_inside_AddAkka_gets_the_host_without_a_registration()
    {
        await using var app = new TestApplication();
        app.Services.AddAkka("app", akka => akka.AddClusterActors<Lobby>(ConfigurationLoader.Load(app.Configuration)));
        await app.StartAsync();

        Assert.Equal("same host: True", await app.AskAsync("enter"));
    }

    [Fact]
    public async Task The_store_refusal_for_a_handler_without_data_names_UsesData()
    {
        await using var app = new TestApplication();
        app.Services.AddClusterActors<EchoHandler>(app.Configuration);
        var services = await app.StartAsync();

        Assert.Contains("UsesData", services.GetRequiredService<IDataOrigins>().Own.ReadRefusal!.Msg, StringComparison.Ordinal);
    }

    [Fact]
    public async Task When_two_nodes_are_registered_the_last_one_runs_and_this_is_logged()
    {
        await using var app = new TestApplication();
        app.Services.AddClusterActors<Lobby>(app.Configuration).AddClusterActors<EchoHandler>(app.Configuration);
        await app.StartAsync();

        Assert.Equal("hello", await app.AskAsync("hello"));
        await app.HasLoggedAsync("AddClusterActors was called more than once");
    }
}
