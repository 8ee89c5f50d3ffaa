using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using ClusterActors.SignalR.Kestrel;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR;

/// <summary>
/// The handler that connects a worker's clients to SignalR hubs. You name it only where you add the node yourself; see
/// <see cref="HubServices.AddHubHandler"/>. To have <c>worker.handler</c> load your assembly, derive an empty class from it there.
/// </summary>
[SuppressMessage("Design", "CA1033", Justification = "Only the worker calls these methods. A derived class just names an assembly.")]
public class HubHandler : IAsyncBusinessHandler, IClientGate, IHubRouter
{
    // The warning has a category of its own, so that an application can turn off nothing else with it.
    private const string MiddlewareCategory = "ClusterActors.SignalR.Middleware";

    private readonly FrozenDictionary<string, HubRoute> _routes;
    private readonly HubGate _gate;
    private readonly HubSessions _sessions;
    private readonly ClientResults _results;
    private readonly LargeMessages _large;
    private readonly WorkerLifetime _lifetime;
    private readonly KestrelHubs? _kestrel;

    /// <summary>Creates the handler. The container calls this.</summary>
    /// <param name="services">The services, on which <see cref="HubServices.AddHubHandler"/> was called.</param>
    /// <exception cref="InvalidOperationException">No hubs are registered.</exception>
    public HubHandler(IServiceProvider services)
    {
        var map = services.GetService<HubMap>()
            ?? throw new InvalidOperationException("No hubs are registered. Call services.AddHubHandler(hubs => hubs.MapHub<THub>(\"/path\")).");
        _routes = map.Endpoints.ToFrozenDictionary(endpoint => endpoint.Path, endpoint => new HubRoute(endpoint, services));
        _sessions = services.GetRequiredService<HubSessions>();
        _results = services.GetRequiredService<ClientResults>();
        _large = services.GetRequiredService<LargeMessages>();
        _lifetime = services.GetRequiredService<WorkerLifetime>();
        _kestrel = services.GetService<KestrelHubs>();
        _gate = new HubGate(services, _routes, _sessions);
        if (_routes.Count > 0 && services.GetService<IServiceProviderIsService>()?.IsService(typeof(IServer)) == true)
            WarnOfMiddleware(services.GetRequiredService<ILoggerFactory>().CreateLogger(MiddlewareCategory));
    }

    void IBusinessHandler.Start(IBusinessHost host)
    {
        _sessions.Start();
        if (_kestrel is null)
        {
            _ = _lifetime.StartAsync();
            return;
        }

        var worker = (BusinessHost)host;
        worker.Hosted!.IsUsed = true;
        worker.HasNoUseForPorts = _routes.Count == 0;
        if (_lifetime.IsJob)
            _ = _lifetime.StartAsync();
        else
            _kestrel.WhenMapped(() => _ = _lifetime.StartAsync());
    }

    ValueTask<ClientAdmission> IClientGate.AdmitAsync(ClientRequest request, CancellationToken cancellation) => _gate.AdmitAsync(request, cancellation);

    ValueTask IAsyncBusinessHandler.OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        HubSession.Of(client).Start(client, _sessions);
        return ValueTask.CompletedTask;
    }

    ValueTask IAsyncBusinessHandler.OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
        HubSession.Of(client).ReceiveAsync(message.Bytes, cancellation);

    ValueTask IAsyncBusinessHandler.OnDisconnectedAsync(IClient client) => HubSession.Of(client).EndAsync();

    ValueTask<ExchangeReply> IAsyncBusinessHandler.OnExchangeAsync(string from, ExchangeMessage message) => new(
        HubEnvelope.TryRead(message.Payload, out var envelope) && envelope.Kind == EnvelopeKind.Part
            ? _large.Receive(envelope)
            : _results.ReceiveForwarded(message));

    string IHubRouter.GroupOfAll(string hub) => Find(hub).Names.All;

    string IHubRouter.GroupOfGroup(string hub, string group) => Find(hub).Names.OfGroup(group);

    string IHubRouter.GroupOfUser(string hub, string user) => Find(hub).Names.OfUser(user);

    ExchangeMessage IHubRouter.CreateInvocation(string hub, string method, JsonElement arguments) => new(
        MessageKind.Binary, Find(hub).Pack(protocol => JsonArguments.CreateInvocation(protocol, method, arguments.EnumerateArray())));

    void IHubRouter.Disconnecting(IClient client, string reason) => (client.State as HubSession)?.ForbidReconnect(reason);

    private string Paths => string.Join(", ", _routes.Keys.Concat(_kestrel?.Paths ?? []).Order(StringComparer.Ordinal));

    private void WarnOfMiddleware(ILogger log) => log.LogWarning(
        "This application's middleware neither runs for nor protects the hubs {Hubs}, because they are served on the node's client port. "
        + "Only authentication, authorization policies and hub filters apply. Move other checks there, and then set the log level of {Category} to Error",
        string.Join(", ", _routes.Keys.Order(StringComparer.Ordinal)),
        MiddlewareCategory);

    private FleetHub Find(string path) => _routes.GetValueOrDefault(HubMap.Normalize(path))?.Hub ?? _kestrel?.Find(path)
        ?? throw new ArgumentException($"There is no hub at {Wording.Quote(path)}. The hubs are {Paths}.");
}
