using System.Collections.Concurrent;
using System.Net.WebSockets;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Tests;

/// <summary>What an application can do before it runs, and what happens when it stops.</summary>
public sealed class StartAndStopSpecs : IDisposable
{
    private sealed class CallbackLog(Action<string> write) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            write(formatter(state, exception));

        public void Dispose()
        {
        }
    }

    private readonly TemporaryFiles _files = new();

    private string Folder => Path.Combine(_files.Root, "data");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("cache")]
    [InlineData("keys")]
    [InlineData("room")]
    [InlineData("list")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_first_use_before_the_application_runs_starts_the_node(string first)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Folder}", "fleetStore:timeout=2m");
        builder.Services.AddRoom<LotRoom>().AddClusterActorsDistributedCache().AddSignalR().AddClusterActors();
        builder.Services.AddDataProtection().PersistKeysToClusterActors();
        await using var app = builder.Build();
        var (cache, rooms) = (app.Services.GetRequiredService<IDistributedCache>(), app.Services.GetRequiredService<IRooms>());
        var protector = app.Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("invitations");
        Assert.False(Directory.Exists(Folder));

        var token = first == "keys" ? protector.Protect("ann") : null;
        if (first == "list")
            Assert.Empty((await rooms.ListAsync<LotRoom, Lot>()).Rooms);
        if (first == "room")
            Assert.Equal(7, await rooms.Get<LotRoom>("seed").CallAsync(new Bid(7, "none")));
        await cache.SetStringAsync("prices", "1,2,3");
        app.MapHub<LotHub>("/lots");
        await app.StartAsync().WaitAsync(Eventually.Limit);

        Assert.Equal("1,2,3", await cache.GetStringAsync("prices"));
        Assert.Equal("ann", protector.Unprotect(token ?? protector.Protect("ann")));
        await app.StopAsync();
    }

    [Theory]
    [InlineData(false, HttpTransportType.WebSockets)]
    [InlineData(true, HttpTransportType.WebSockets)]
    [InlineData(true, HttpTransportType.ServerSentEvents)]
    [InlineData(true, HttpTransportType.LongPolling)]
    public async Task A_client_that_connects_during_a_pause_in_ApplicationStopping_is_served_and_does_not_delay_the_stop(
        bool isBeforeMapHub, HttpTransportType transport)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Folder}");
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan).AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        using var resumed = new ManualResetEventSlim();
        var paused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (isBeforeMapHub)
            app.Lifetime.ApplicationStopping.Register(Pause);
        app.MapHub<TypedHub>("/typed");
        if (!isBeforeMapHub)
            app.Lifetime.ApplicationStopping.Register(Pause);
        await app.StartAsync().WaitAsync(Eventually.Limit);

        // As with app.Run() and a signal, the host begins to stop while the callbacks run on another thread.
        var stopped = Task.WhenAll(app.WaitForShutdownAsync(), Task.Run(app.Lifetime.StopApplication));
        try
        {
            await paused.Task.WaitAsync(Eventually.Limit);
            await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/typed", configure: options => options.Transports = transport);
            Assert.Equal("welcome", await client.ReceiveAsync());
            Assert.Null(await client.CallAsync<string?>("User"));

            resumed.Set();
            await Task.WhenAll(stopped, client.Closed).WaitAsync(Eventually.Limit);
        }
        finally
        {
            resumed.Set();
            await stopped.WaitAsync(Eventually.Limit);
        }

        void Pause()
        {
            paused.SetResult();
            resumed.Wait();
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Clients_that_connect_during_ApplicationStopping_and_send_no_handshake_do_not_delay_the_stop()
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Folder}");
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddSignalR(options => options.HandshakeTimeout = TimeSpan.FromDays(1)).AddClusterActors();
        await using var app = builder.Build();
        using var socket = new ClientWebSocket();
        using var http = new HttpClient();
        var connected = new TaskCompletionSource<Stream>();
        app.Lifetime.ApplicationStopping.Register(Pause);
        app.MapHub<TypedHub>("/typed");
        await app.StartAsync().WaitAsync(Eventually.Limit);

        await Task.Run(app.Lifetime.StopApplication).WaitAsync(Eventually.Limit);
        await using var events = await connected.Task;

        Assert.Equal(WebSocketState.Open, socket.State);
        await app.StopAsync().WaitAsync(Eventually.Limit);

        void Pause() => ConnectAsync(new Uri(app.Urls.Single()).Authority).ContinueWith(connected.SetFromTask, TaskScheduler.Default).Wait();

        async Task<Stream> ConnectAsync(string server)
        {
            await socket.ConnectAsync(new Uri($"ws://{server}/typed"), CancellationToken.None);
            using var negotiated = await http.PostAsync(new Uri($"http://{server}/typed/negotiate?negotiateVersion=1"), null);
            var token = NegotiateProtocol.ParseResponse(await negotiated.Content.ReadAsByteArrayAsync()).ConnectionToken;
            http.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");
            return await http.GetStreamAsync(new Uri($"http://{server}/typed?id={token}"));
        }
    }

    [Theory]
    [InlineData(typeof(IOptions<HostOptions>))]
    [InlineData(typeof(IEnumerable<IStartupFilter>))]
    public async Task A_logger_can_read_the_options_and_the_startup_filters_of_the_host(Type service)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Folder}");
        builder.Services.AddSignalR().AddClusterActors();
        builder.Services.AddSingleton<ILoggerProvider>(services =>
        {
            _ = (services.GetRequiredService(service) as IOptions<HostOptions>)?.Value;
            return new CallbackLog(_ => { });
        });

        await using var app = await Task.Run(builder.Build).WaitAsync(Eventually.Limit);

        await app.StartAsync().WaitAsync(Eventually.Limit);
        await app.StopAsync();
    }

    [Fact]
    public async Task A_logger_can_depend_on_the_context_of_a_hub()
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Folder}");
        builder.Services.AddSignalR().AddClusterActors();
        builder.Services.AddSingleton<ILoggerProvider>(services =>
        {
            var hub = services.GetRequiredService<IHubContext<TypedHub>>();
            return new CallbackLog(line => _ = hub.Clients.All.SendAsync("on", line));
        });
        await using var app = builder.Build();
        app.MapHub<TypedHub>("/typed");
        Assert.False(Directory.Exists(Folder));
        await app.StartAsync().WaitAsync(Eventually.Limit);
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/typed");
        while (await client.ReceiveAsync() != "welcome")
            continue;

        app.Logger.Log(LogLevel.Warning, default, HubClient.End, null, (text, _) => text);

        await client.ReceiveUntilEndAsync();
        await app.StopAsync();
    }

    [Fact]
    public async Task Code_before_the_start_never_waits_for_ever_for_a_hub()
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Folder}", "fleetStore:timeout=1s");
        builder.Services.AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        var hub = app.Services.GetRequiredService<IHubContext<TypedHub>>();

        for (var i = 0; i < 2000; i++)
            await hub.Clients.All.SendAsync("on", "seeded").WaitAsync(Eventually.Limit);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.Services.GetRequiredService<IHubPresence<TypedHub>>().CountAsync("red").WaitAsync(Eventually.Limit));

        Assert.Contains("after app.StartAsync()", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_hand_over_does_not_wait_for_an_open_request()
    {
        await using var fleet = new WebFleet { Settings = ["fleetStore:partitions=2", "fleetStore:handOverTimeout=1s"] };
        await fleet.InitializeAsync();
        var (log, entered, released) = (new ConcurrentQueue<string>(), new TaskCompletionSource(), new TaskCompletionSource());
        var builder = WebFleet.CreateBuilder("fleetStore:timeout=2m", "fleetStore:partitions=2", "authority:lease=10s");
        builder.Logging.AddProvider(new CallbackLog(log.Enqueue));
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddClusterActors(options => Join(options, fleet.ManagerPort, "web"));
        await using var app = builder.Build();
        app.MapGet("/stream", async (IFleetStore store) =>
        {
            await store.AddAsync("visits", 1);
            entered.SetResult();
            await released.Task;
            return await store.AddAsync("visits", 1);
        });
        await app.StartAsync().WaitAsync(Eventually.Limit);
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        var response = http.GetStringAsync(new Uri($"{app.Urls.Single()}/stream"));
        await entered.Task.WaitAsync(Eventually.Limit);

        var stopping = app.StopAsync();
        try
        {
            await Eventually.HoldsAsync(
                () => log.Any(line => line.StartsWith("This worker", StringComparison.Ordinal) && line.Contains("partitions", StringComparison.Ordinal)),
                "the hand-over of the partitions has ended");
            Assert.False(stopping.IsCompleted);
        }
        finally
        {
            released.SetResult();
        }

        Assert.Equal("2", await response.WaitAsync(Eventually.Limit));
        await stopping.WaitAsync(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_short_job_delivers_its_message_however_it_ends()
    {
        await using var fleet = new WebFleet();
        await fleet.InitializeAsync();
        await using var client = await fleet.ConnectAsync(1);
        await client.CallAsync("Node");

        foreach (var end in new[] { "stopped", "disposed", "never-started" })
        {
            var job = BuildJob(fleet.ManagerPort, end, "2m");
            await using (((IAsyncDisposable)job).ConfigureAwait(true))
            {
                if (end != "never-started")
                    await job.StartAsync();
                await job.Services.GetRequiredService<IHubContext<TestHub>>().Clients.All.SendAsync("on", end);
                if (end == "stopped")
                    await job.StopAsync();
            }

            Assert.Equal(end, await client.ReceiveAsync());
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_that_cannot_reach_its_fleet_gets_an_exception(bool starts)
    {
        using var job = BuildJob(FreePort.Next(), "job", "1s");
        if (starts)
            await job.StartAsync();

        var failure = await Assert.ThrowsAsync<TimeoutException>(async () =>
        {
            await job.Services.GetRequiredService<IHubContext<TestHub>>().Clients.All.SendAsync("on", "lost");
            await job.StopAsync();
        });

        Assert.StartsWith("Hub messages were not delivered, because this instance has found no leader", failure.Message, StringComparison.Ordinal);
    }

    private void Join(ClusterActorsOptions options, int managerPort, string node)
    {
        options.Managers.Add($"127.0.0.1:{managerPort}");
        (options.Node, options.ClusterPort, options.DataDirectory) = (node, 0, Folder);
        options.Set("clustersRole", "1").Set("akkaMember", "off").Set("connection.handshakeTimeout", "1m");
    }

    private IHost BuildJob(int managerPort, string node, string timeout)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSignalR().AddHubPath<TestHub>("/test")
            .AddClusterActors(options => Join(options.Set("fleetStore.handOverTimeout", timeout), managerPort, node));
        return builder.Build();
    }
}
