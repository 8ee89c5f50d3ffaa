using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.Actors.Tests.Hosting;

public interface IGreetings
{
    string For(string name);
}

public interface IMissing;

public sealed class Politeness
{
    public string Word { get; set; } = "Hello";
}

public sealed class Greetings(IOptions<Politeness> options) : IGreetings
{
    public string For(string name) => $"{options.Value.Word} {name}";
}

/// <summary>What a node finds in the assembly of a handler that it is told by name.</summary>
public static class BusinessServices
{
    public static void ConfigureServices(IServiceCollection services, IConfiguration configuration)
    {
        services.Configure<Politeness>(configuration.GetSection("Politeness"));
        services.AddSingleton<IGreetings, Greetings>();
    }
}

public sealed class Greeter(IGreetings greetings, ILogger<Greeter> log) : IAsyncBusinessHandler, IAsyncDisposable
{
    public static ConcurrentQueue<string> Disposed { get; } = new();

    private string _node = "";

    public void Start(IBusinessHost host) => _node = host.Node;

    public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var name = message.Text;
        log.LogInformation("Greets {Name}", name);
        client.Say(greetings.For(name));
        return default;
    }

    public ValueTask DisposeAsync()
    {
        Disposed.Enqueue(_node);
        return default;
    }
}

public sealed class Incomplete(IMissing missing) : IAsyncBusinessHandler
{
    public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        client.Say($"{missing}");
        return default;
    }
}

/// <summary>Business code whose constructor asks for services, in a host of one's own and named in the settings.</summary>
public sealed class HandlerServicesSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    private static string Name<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.Location}";

    private HostApplicationBuilder CreateHost(int port, string node)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ClusterActors:PORT:0"] = $"{port}",
            ["ClusterActors:clustersswitch"] = "0",
            ["ClusterActors:Node"] = node,
            ["ClusterActors:DataDirectory"] = _files.Root,
            ["ClusterActors:Worker:KeepChanges"] = "False",
            ["Politeness:Word"] = "Good day",
        });
        return builder;
    }

    private static async Task<string> AskAsync(int port, string text)
    {
        using var client = await FramePeer.OpenAsync(port);
        await client.SendTextAsync(text);
        return await client.ReadTextAsync();
    }

    [Fact]
    public async Task A_hosted_handler_gets_services_from_the_container_and_settings_from_the_configuration()
    {
        var port = FreePort.Next();
        var builder = CreateHost(port, "of-host");
        BusinessServices.ConfigureServices(builder.Services, builder.Configuration);
        builder.Services.AddClusterActors<Greeter>(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync().WaitAsync(Eventually.Limit);

        Assert.Equal("Good day Bo", await AskAsync(port, "Bo"));

        Assert.DoesNotContain("of-host", Greeter.Disposed);
        await host.StopAsync().WaitAsync(Eventually.Limit);
        Assert.Single(Greeter.Disposed, "of-host");
    }

    [Fact]
    public async Task In_a_host_the_error_for_a_missing_service_names_the_service_and_the_handler()
    {
        var builder = CreateHost(0, "missing");
        builder.Services.AddClusterActors<Incomplete>(builder.Configuration);
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<StartupException>(() => host.StartAsync().WaitAsync(Eventually.Limit));

        Assert.Contains(typeof(IMissing).FullName!, failure.Message, StringComparison.Ordinal);
        Assert.Contains(typeof(Incomplete).FullName!, failure.Message, StringComparison.Ordinal);
        Assert.Contains("builder.Services.Add", failure.Message, StringComparison.Ordinal);
        await host.Services.GetRequiredService<ActorSystem>().Terminate().WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_handler_loaded_by_name_gets_the_services_of_its_assembly_and_logs_to_the_node()
    {
        var node = await TestNode.StartAsync($"clustersSwitch = 0, node = by-name, worker.handler = \"{Name<Greeter>().Replace('\\', '/')}\"");
        await using (node)
        {
            Assert.Equal("Hello Bo", await AskAsync(node.BusinessPort, "Bo"));
            await node.HasLoggedAsync("Greets Bo");
        }

        Assert.Single(Greeter.Disposed, "by-name");
    }

    [Fact]
    public async Task The_error_for_a_missing_service_names_the_service_and_where_to_register_it()
    {
        var failure = await Assert.ThrowsAnyAsync<StartupException>(() =>
            TestNode.StartAsync($"clustersSwitch = 0, worker.handler = \"{Name<Incomplete>().Replace('\\', '/')}\""));

        Assert.Contains(typeof(IMissing).FullName!, failure.Message, StringComparison.Ordinal);
        Assert.Contains("ConfigureServices(IServiceCollection services, IConfiguration configuration)", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_are_read_from_JSON_configuration()
    {
        var settings = ConfigurationLoader.Load(Json("""
            {
              "ClusterActors": {
                "node": "shop-1",
                "port": [9101, 9102],
                "clustersServer": ["10.0.0.1:9292", "10.0.0.2:9292"],
                "clustersSwitch": true,
                "worker": { "threads": 3, "keepChanges": false, "limits": { "burst": "2s" } },
                "links": { "timeout": "00:00:20" },
                "connection": { "maxMessageBytes": 2097152, "idleTimeout": "1.5m" }
              }
            }
            """)).Settings;

        Assert.Equal([9101, 9102], settings.Ports);
        Assert.Equal(["10.0.0.1:9292", "10.0.0.2:9292"], settings.ClustersServer.Select(server => server.ToString()));
        Assert.Equal((true, 3, false), (settings.ClustersSwitch, settings.Worker.Threads, settings.Worker.KeepChanges));
        Assert.Equal(TimeSpan.FromSeconds(2), settings.Worker.Limits.Burst);
        Assert.Equal(TimeSpan.FromSeconds(20), settings.Links.Timeout);
        Assert.Equal((2 * 1024 * 1024, TimeSpan.FromSeconds(90)), (settings.Connection.MaxMessageBytes, settings.Connection.IdleTimeout));
    }

    [Theory]
    [InlineData("""{ "worker": { "threads": "many" } }""", "IConfiguration clusterActors:worker:threads: clusterActors.worker.threads = many: it is not a whole number")]
    [InlineData("""{ "worker": { "threads": 1.5 } }""", "IConfiguration clusterActors:worker:threads: clusterActors.worker.threads = 1.5: it is not a whole number")]
    [InlineData("""{ "worker": { "keepChanges": "maybe" } }""", "IConfiguration clusterActors:worker:keepChanges: clusterActors.worker.keepChanges = maybe: it is not a valid option")]
    [InlineData("""{ "links": { "timeout": 20 } }""", "IConfiguration clusterActors:links:timeout: clusterActors.links.timeout = 20: a duration needs a unit, as in 20ms or 20s")]
    [InlineData("""{ "port": [9101, "http"] }""", "IConfiguration clusterActors:port: clusterActors.port = [9101, http]: http: it is not a whole number")]
    [InlineData("""{ "wroker": { "threads": 2 } }""", "IConfiguration clusterActors:wroker")]
    public void An_invalid_setting_is_reported_with_its_path(string section, string expected)
    {
        var failure = Assert.Throws<ConfigurationException>(() => ConfigurationLoader.Load(Json($$"""{ "ClusterActors": {{section}} }""")));

        Assert.StartsWith(expected, Assert.Single(failure.Errors).Sentence, StringComparison.Ordinal);
    }

    private static IConfiguration Json(string text) => new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(text))).Build();

    [Fact]
    public void An_error_in_the_host_configuration_is_reported_with_its_configuration_path()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(new Dictionary<string, string?> { ["ClusterActors:worker:threads"] = "many" })
            .Build();

        var failure = Assert.Throws<ConfigurationException>(() => ConfigurationLoader.Load(configuration));

        Assert.Contains("IConfiguration clusterActors:worker:threads", Assert.Single(failure.Errors).Sentence, StringComparison.Ordinal);
    }
}
