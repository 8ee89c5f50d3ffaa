using System.Net.WebSockets;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ClusterActors.SignalR.Connections;

/// <summary>Presents a client's request as an <see cref="HttpContext"/>, with the features that Kestrel would provide.</summary>
internal sealed class HubRequest : HttpResponseFeature, IHttpWebSocketFeature, IHttpRequestLifetimeFeature
{
    private readonly Stack<(Func<object, Task> Callback, object State)> _whenCompleted = new();
    private HubSession? _session;

    private HubRequest(bool isWebSocket) => IsWebSocketRequest = isWebSocket;

    public bool IsWebSocketRequest { get; }

    public CancellationToken RequestAborted { get; set; }

    public override bool HasStarted => _session is not null;

    /// <summary>Whether the application has aborted the request before it became a connection.</summary>
    public bool IsAborted { get; private set; }

    /// <summary>Returns the features behind a context from <see cref="CreateContext"/>.</summary>
    public static HubRequest Of(HttpContext http) => http.Features.GetRequiredFeature<HubRequest>();

    public static DefaultHttpContext CreateContext(ClientRequest request, HttpOpening opening, HubRoute route)
    {
        var (http, own) = (new DefaultHttpContext(), new HubRequest(request.IsWebSocket));
        http.Features.Set(own);
        http.Features.Set<IHttpResponseFeature>(own);
        http.Features.Set<IHttpWebSocketFeature>(own);
        http.Features.Set<IHttpRequestLifetimeFeature>(own);
        Describe(http.Request, request, opening);
        http.Connection.Id = http.TraceIdentifier;
        (http.Connection.RemoteIpAddress, http.Connection.RemotePort) = (request.Remote.Address, request.Remote.Port);
        (http.Connection.LocalIpAddress, http.Connection.LocalPort) = (opening.LocalAddress, request.Port);
        if (request.Certificate is not null)
            http.Connection.ClientCertificate = request.Certificate;
        http.User = request.Proven.Principal;
        http.SetEndpoint(route.Endpoint);
        return http;
    }

    /// <summary>Notes that the request has become a connection. Its response can no longer change.</summary>
    public void Upgrade(HubSession session)
    {
        (_session, StatusCode, RequestAborted) = (session, StatusCodes.Status101SwitchingProtocols, session.ConnectionClosed);
        Headers = new HeaderDictionary { IsReadOnly = true };
    }

    public void Abort()
    {
        IsAborted = true;
        _session?.Abort();
    }

    public Task<WebSocket> AcceptAsync(WebSocketAcceptContext context) =>
        throw new InvalidOperationException("The worker accepts the WebSocket of a hub itself. Send through the hub's Clients.");

    public override void OnCompleted(Func<object, Task> callback, object state) => _whenCompleted.Push((callback, state));

    /// <summary>Runs the callbacks of <see cref="OnCompleted"/>, the last one first. They also dispose of the request's services.</summary>
    /// <param name="failed">Receives the exception of a callback.</param>
    public async Task CompleteAsync(Action<Exception> failed)
    {
        while (_whenCompleted.TryPop(out var next))
        {
            try
            {
                await next.Callback(next.State).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                failed(failure);
            }
        }
    }

    private static void Describe(HttpRequest http, ClientRequest request, HttpOpening opening)
    {
        http.Method = request.IsWebSocket ? HttpMethods.Get : HttpMethods.Post;
        http.Protocol = HttpProtocol.Http11;
        http.Scheme = opening.IsEncrypted ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        http.Path = PathString.FromUriComponent(request.Path);
        http.QueryString = opening.Query.Length == 0 ? QueryString.Empty : new QueryString($"?{opening.Query}");
        http.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = request.Path + http.QueryString.Value;
        foreach (var (name, value) in request.Headers)
            http.Headers[name] = value;

        // Browsers send cookies for every page that connects. Any site could otherwise act as the user who views it.
        if (opening.IsFromUnlistedPage)
            http.Headers.Remove("Cookie");

        // A browser cannot set headers on a WebSocket, so its SignalR client sends the token in the query. Some other clients
        // send the scheme alone after a redirect with an empty token.
        if (request.Token is { Length: > 0 } token && http.Headers.Authorization is [] or ["Bearer"])
            http.Headers.Authorization = $"Bearer {token}";
    }
}
