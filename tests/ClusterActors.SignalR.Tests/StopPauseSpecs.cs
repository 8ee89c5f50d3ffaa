using System.Net;
using System.Net.WebSockets;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

/// <summary>Hubs of an application that pauses before it stops, on each kind of server and connection.</summary>
public sealed class StopPauseSpecs : IDisposable
{
    private sealed class PausingService(Func<Task> pause) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => pause();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Http2Only(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
            return base.SendAsync(request, cancellationToken);
        }
    }

    private readonly TemporaryFiles _files = new();
    private readonly TaskCompletionSource _paused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(HttpProtocols.Http1, HttpTransportType.WebSockets)]
    [InlineData(HttpProtocols.Http1, HttpTransportType.ServerSentEvents)]
    [InlineData(HttpProtocols.Http1, HttpTransportType.LongPolling)]
    [InlineData(HttpProtocols.Http2, HttpTransportType.WebSockets)]
    [InlineData(HttpProtocols.Http2, HttpTransportType.ServerSentEvents)]
    [InlineData(HttpProtocols.Http2, HttpTransportType.LongPolling)]
    public async Task A_client_that_connects_during_a_pause_in_a_hosted_service_is_served_and_does_not_delay_the_stop(
        HttpProtocols protocol, HttpTransportType transport)
    {
        var builder = CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = protocol));
        builder.Services.AddHostedService(services => new PausingService(async () =>
        {
            // This waits for the callbacks, in one of which SignalR closes all connections.
            await Task.Run(services.GetRequiredService<IHostApplicationLifetime>().StopApplication);
            await PauseAsync();
        }));
        await using var app = builder.Build();
        using var http2 = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false });

        await ServeDuringPauseAsync(app, () => HubClient.ConnectAsync($"{app.Urls.Single()}/typed", configure: options =>
        {
            options.Transports = transport;
            if (protocol != HttpProtocols.Http2)
                return;
            options.HttpMessageHandlerFactory = inner => new Http2Only(inner);
            options.WebSocketFactory = async (context, cancel) =>
            {
                var socket = new ClientWebSocket();
                (socket.Options.HttpVersion, socket.Options.HttpVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
                await socket.ConnectAsync(context.Uri, http2, cancel);
                return socket;
            };
        }));
    }

    [Fact]
    public async Task Middleware_that_closes_connections_does_not_end_a_pause_in_ApplicationStopping()
    {
        await using var app = CreateBuilder().Build();
        app.Lifetime.ApplicationStopping.Register(() => PauseAsync().Wait());
        app.Use((http, next) =>
        {
            http.Features.Get<IConnectionLifetimeNotificationFeature>()!.RequestClose();
            return next(http);
        });

        await ServeDuringPauseAsync(
            app, () => HubClient.ConnectAsync($"{app.Urls.Single()}/typed", configure: options => options.Transports = HttpTransportType.LongPolling));
    }

    [Fact]
    public async Task A_server_that_gives_no_notice_serves_hubs_until_the_callbacks_have_ended()
    {
        var builder = CreateBuilder();
        builder.WebHost.UseTestServer();
        await using var app = builder.Build();
        app.Lifetime.ApplicationStopping.Register(() => PauseAsync().Wait());

        // The host is not stopped, so only the end of the callbacks can close the client.
        await ServeDuringPauseAsync(app, () => HubClient.ConnectAsync(app.GetTestServer(), "/typed"), stopsHost: false);

        var refusal = await Assert.ThrowsAsync<HttpRequestException>(() => HubClient.ConnectAsync(app.GetTestServer(), "/typed"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        await app.StopAsync().WaitAsync(Eventually.Limit);
    }

    private WebApplicationBuilder CreateBuilder()
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={Path.Combine(_files.Root, "data")}");
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan).AddSignalR().AddClusterActors();
        return builder;
    }

    private Task PauseAsync()
    {
        _paused.SetResult();
        return _resumed.Task;
    }

    private async Task ServeDuringPauseAsync(WebApplication app, Func<Task<HubClient>> connect, bool stopsHost = true)
    {
        app.MapHub<TypedHub>("/typed");
        await app.StartAsync().WaitAsync(Eventually.Limit);
        var host = stopsHost ? app.WaitForShutdownAsync() : Task.CompletedTask;
        var stopped = Task.WhenAll(host, Task.Run(app.Lifetime.StopApplication));
        try
        {
            await _paused.Task.WaitAsync(Eventually.Limit);
            await using var client = await connect();
            Assert.Equal("welcome", await client.ReceiveAsync());
            Assert.Null(await client.CallAsync<string?>("User"));

            _resumed.SetResult();
            await Task.WhenAll(stopped, client.Closed).WaitAsync(Eventually.Limit);
        }
        finally
        {
            _resumed.TrySetResult();
            await stopped.WaitAsync(Eventually.Limit);
        }
    }
}
