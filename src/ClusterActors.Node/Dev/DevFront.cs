using System.Net;
using ClusterActors.Client;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Yarp.ReverseProxy.Forwarder;

namespace ClusterActors.Node.Dev;

/// <summary>What <c>dev --project</c> serves itself, on loopback: the one address of the application, and the fleet's dashboard.</summary>
internal sealed class DevFront(DevLayout layout, DevOptions options, OperatorConsole console) : IAsyncDisposable
{
    /// <summary>The host must not react to Ctrl-C, because <c>dev</c> decides the order of stopping.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    public const int UsualPort = 5000;

    // A request may wait at a breakpoint for any time.
    private static readonly ForwarderRequestConfig Forwarding = new() { ActivityTimeout = Timeout.InfiniteTimeSpan, Version = HttpVersion.Version11 };

    private readonly CancellationTokenSource _stop = new();
    private readonly HttpMessageInvoker _balancer = new(new DevBalancer([.. layout.Nodes.Select(node => (node.Settings.Node, node.Instance!.Port))]));
    private WebApplication? _server;
    private Task _dashboard = Task.CompletedTask;
    private Uri? _dashboardAddress;

    public string Address => $"{_server!.Urls.Single()}/";

    /// <exception cref="DevException">The port is in use.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var port = options.Port ?? (!options.RandomPorts && DevLayout.IsFree(UsualPort) ? UsualPort : 0);
        if (!DevLayout.IsFree(port))
            throw new DevException(ExitCodes.NotUsable, $"Port {port} is in use or not permitted. Choose another one with --port.");
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Listen(IPAddress.Loopback, port);
        });
        builder.Services.AddHttpForwarder().AddSingleton<IHostLifetime, NoSignals>();
        _server = builder.Build();
        _server.Run(ForwardAsync);
        await _server.StartAsync(cancellation);
        _dashboard = new StandaloneDashboard(layout.Managers, new ClientSettings(), console.By, console.Time)
            .RunAsync(options.RandomPorts ? 0 : DashboardCommand.DefaultPort, address => _dashboardAddress = address, console.WriteError, _stop.Token);
        if (_dashboard.IsFaulted)
            await _dashboard;
    }

    /// <summary>The addresses, and a command to try.</summary>
    /// <param name="program">How this program is called in a shell.</param>
    public IEnumerable<string> Describe(string program) =>
    [
        "",
        $"  {"application",-13}{Address}",
        $"  {"dashboard",-13}{_dashboardAddress}",
        .. layout.Nodes.Select(node => $"  {node.Settings.Node,-13}http://{DevLayout.Host}:{node.Instance!.Port}/"),
        "",
        "In another terminal:",
        $"  {program} status {string.Join(' ', layout.Managers.Select(manager => $"-m {manager}"))}",
        "",
    ];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _dashboard.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_server is not null)
            await _server.DisposeAsync();
        _balancer.Dispose();
        _stop.Dispose();
    }

    private async Task ForwardAsync(HttpContext http)
    {
        // The balancer sets the port. The empty transformer keeps the Host header, so that redirects lead back to this address.
        var error = await http.RequestServices.GetRequiredService<IHttpForwarder>()
            .SendAsync(http, $"http://{DevLayout.Host}/", _balancer, Forwarding, HttpTransformer.Empty);
        if (error == ForwarderError.Request && !http.Response.HasStarted)
            await http.Response.WriteAsync($"No instance of the application replied: {http.GetForwarderErrorFeature()?.Exception?.Message}");
    }
}
