using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Actors.Tests;

/// <summary>A node in somebody's own .NET host, put there in one line.</summary>
public sealed class EmbeddedNodeSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    private IHost Build(ScriptedHandler handler, params string[] settings) => Build(handler, _ => { }, settings);

    private IHost Build(ScriptedHandler handler, Action<IServiceCollection> configure, params string[] settings)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        string[] all = ["clustersSwitch=0", "store.reserve=0", $"dataDirectory=\"{_files.Root}\"", "akka.stdout-loglevel=OFF", "akka.loglevel=OFF", .. settings];
        builder.Services.AddAkka("shop", akka => akka.AddClusterActors(ConfigurationLoader.Load(null, all), handler));
        configure(builder.Services);
        return builder.Build();
    }

    [Fact]
    public async Task A_started_host_serves_clients_and_stopping_it_cancels_the_Stopping_token()
    {
        var port = FreePort.Next();
        var handler = new ScriptedHandler(neverBlocks: false) { UsesData = true };
        using var host = Build(handler, $"port=[{port}]");

        await host.StartAsync().WaitAsync(Eventually.Limit);

        using var client = await FramePeer.OpenAsync(port);
        await client.SendTextAsync("hello");
        Assert.Equal("hello", await client.ReadTextAsync());
        Assert.Equal(DataResult.Written, (await handler.Host.Data.PutAsync("a", "1")).Result);
        Assert.Equal("1", handler.Host.Data.Read("a"));
        Assert.Equal(["a"], handler.Host.Data.Keys());
        Assert.Equal(DataResult.Written, (await handler.Host.Data.RemoveAsync("a")).Result);
        Assert.False(handler.Host.Stopping.IsCancellationRequested);
        client.Dispose();
        await host.StopAsync().WaitAsync(Eventually.Limit);
        Assert.True(handler.Host.Stopping.IsCancellationRequested);
    }

    [Fact]
    public async Task An_embedded_node_logs_to_the_host_with_the_logging_type_as_category()
    {
        using var log = new HostLog();
        using var host = Build(new ScriptedHandler(neverBlocks: false), services => services.AddLogging(logging => logging.AddProvider(log)), "port=[0]", "akka.loglevel=INFO");

        await host.StartAsync().WaitAsync(Eventually.Limit);
        await Eventually.HoldsAsync(() => log.Lines.Any(line => line.Category == "ClusterActors.Actors.Gateway.PortActor" && line.Text.StartsWith("Listening on 127.0.0.1:", StringComparison.Ordinal)), "its port is logged");
        await host.StopAsync().WaitAsync(Eventually.Limit);

        Assert.Contains(log.Lines, line => line.Values.Any(value => value.Key == "Endpoint"));
    }

    [Fact]
    public async Task A_client_port_in_use_fails_the_start_of_the_host()
    {
        using var taken = TcpPort.Open();
        using var host = Build(new ScriptedHandler(neverBlocks: false), $"port=[{taken.Port}]");

        var failure = await Assert.ThrowsAsync<StartupException>(() => host.StartAsync().WaitAsync(Eventually.Limit));

        Assert.Contains($"{taken.Port}", failure.Message, StringComparison.Ordinal);
        await host.Services.GetRequiredService<ActorSystem>().Terminate().WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_membership_port_in_use_fails_the_start_of_the_host()
    {
        using var taken = TcpPort.Open();
        using var host = Build(new ScriptedHandler(neverBlocks: false), "port=[0]", "clustersSwitch=1", "clustersPort=0", $"akkaPort={taken.Port}");

        var failure = await Assert.ThrowsAsync<StartupException>(() => host.StartAsync().WaitAsync(Eventually.Limit));

        Assert.StartsWith($"cannot listen on 127.0.0.1:{taken.Port} (akkaPort): the port is in use", failure.Message, StringComparison.Ordinal);
        await host.Services.GetRequiredService<ActorSystem>().Terminate().WaitAsync(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_with_any_actor_system_name_joins_the_cluster_and_logs_membership_to_the_same_log()
    {
        await using var node = await TestNode.StartAsync("akkaMember = on");
        Assert.NotEqual(NodeRegistration.SystemName, node.System.Name);

        await node.HasLoggedAsync("member node-1 at akka.tcp://cluster-actors@127.0.0.1:");

        await node.LeaveAsync().WaitAsync(Eventually.Limit);
        Assert.Contains(node.Log, line => line.Contains("is Leaving", StringComparison.Ordinal));
    }

    [Fact]
    public void Accessing_Data_without_UsesData_throws_an_error_that_names_the_property()
    {
        var loops = new LoopGroup(new Transport.Connections.ConnectionSettings());
        var host = new BusinessHost(new ConnectionLimit(1), new DeliveryOrder(loops, new Broadcaster(loops)));

        Assert.Contains("UsesData", Assert.Throws<InvalidOperationException>(() => { _ = host.Data; }).Message, StringComparison.Ordinal);
    }

    private sealed class HostLog : ILoggerProvider
    {
        public sealed record Line(string Category, string Text, IReadOnlyList<KeyValuePair<string, object?>> Values);

        private sealed class Logger(string category, ConcurrentQueue<Line> lines) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state)
                where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => true;

            public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
                lines.Enqueue(new Line(category, formatter(state, exception), state as IReadOnlyList<KeyValuePair<string, object?>> ?? []));
        }

        public ConcurrentQueue<Line> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => new Logger(categoryName, Lines);

        public void Dispose()
        {
        }
    }
}
