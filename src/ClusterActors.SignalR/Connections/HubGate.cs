using System.Security.Claims;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Handshake;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.SignalR.Connections;

/// <summary>
/// Finds the hub of a request and applies ASP.NET Core's authentication and authorization, to negotiate requests and to
/// WebSockets alike. Thread-safe.
/// </summary>
internal sealed class HubGate(IServiceProvider services, IReadOnlyDictionary<string, HubRoute> routes, HubSessions sessions)
{
    private sealed class Authenticated : IAuthenticateResultFeature
    {
        public AuthenticateResult? AuthenticateResult { get; set; }
    }

    private readonly IServiceScopeFactory _scopes = services.GetRequiredService<IServiceScopeFactory>();
    private readonly IHttpContextAccessor? _accessor = services.GetService<IHttpContextAccessor>();
    private readonly IUserIdProvider _userIds = services.GetRequiredService<IUserIdProvider>();
    private readonly ILoggerFactory _logs = services.GetRequiredService<ILoggerFactory>();

    public async ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation)
    {
        if (request.Http is not { } opening)
            return ClientAdmission.Refuse("This worker serves SignalR hubs. Connect with a SignalR client over WebSockets.", StatusCodes.Status400BadRequest);
        var path = opening.NegotiatedPath ?? request.Path;
        if (!routes.TryGetValue(HubMap.Normalize(Uri.UnescapeDataString(path)), out var route))
        {
            return ClientAdmission.Refuse(
                $"There is no hub at {Wording.Quote(path)}. Check the URL. A proxy must remove its own prefix from the path.", StatusCodes.Status404NotFound);
        }

        // A client with a lease was allocated just before the drain. It would not retry its first connection, so it is moved later.
        if (sessions.IsMovingClients && !opening.HasLease)
            return ClientAdmission.Refuse("This worker is draining. Connect through a manager.", StatusCodes.Status503ServiceUnavailable);

        var http = HubRequest.CreateContext(request, opening, route);
        _accessor?.HttpContext = http;
        try
        {
            return await DecideAsync(http, route, request, cancellation).ConfigureAwait(false);
        }
        finally
        {
            if (!http.Response.HasStarted)
                await sessions.CompleteAsync(http).ConfigureAwait(false);
        }
    }

    private async Task<ClientAdmission> DecideAsync(DefaultHttpContext http, HubRoute route, ClientRequest request, CancellationToken cancellation)
    {
        var scope = _scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            http.RequestServices = scope.ServiceProvider;
            http.RequestAborted = cancellation;
            var (authentication, refusal) = await AuthorizeAsync(http, route, request).WaitAsync(cancellation).ConfigureAwait(false);
            if (HubRequest.Of(http).IsAborted)
                return ClientAdmission.Refuse("The application has aborted the request.");
            if (refusal is not null || !request.IsWebSocket)
                return refusal ?? ClientAdmission.Anonymous;
            return Accept(http, route, request, authentication);
        }
    }

    // The middleware would also challenge, which redirects to a login page, and throws if there is no scheme.
    private static async Task<(AuthenticateResult? Authentication, ClientAdmission? Refusal)> AuthorizeAsync(
        HttpContext http, HubRoute route, ClientRequest request)
    {
        var services = http.RequestServices;
        AuthenticateResult? authentication = null;
        if (services.GetService<IAuthenticationSchemeProvider>() is { } schemes
            && await schemes.GetDefaultAuthenticateSchemeAsync().ConfigureAwait(false) is { } scheme)
        {
            authentication = await http.AuthenticateAsync(scheme.Name).ConfigureAwait(false);
            http.User = authentication.Principal ?? http.User;
        }

        if (await route.GetPolicyAsync(services.GetRequiredService<IAuthorizationPolicyProvider>()).ConfigureAwait(false) is not { } policy)
            return (authentication, null);
        var evaluator = services.GetRequiredService<IPolicyEvaluator>();
        var ofPolicy = await evaluator.AuthenticateAsync(policy, http).ConfigureAwait(false);
        if (policy.AuthenticationSchemes.Count > 0)
            authentication = ofPolicy;
        if (route.AllowsAnonymous)
            return (authentication, null);
        var result = await evaluator.AuthorizeAsync(policy, ofPolicy, http, resource: http).ConfigureAwait(false);
        return (authentication, result.Succeeded ? null
            : result.Forbidden ? ClientAdmission.Refuse("The user does not satisfy the authorization policy of this hub.", StatusCodes.Status403Forbidden)
            : ClientAdmission.Refuse(WhyUnauthenticated(request, authentication), StatusCodes.Status401Unauthorized));
    }

    private static string WhyUnauthenticated(ClientRequest request, AuthenticateResult? authentication) => request switch
    {
        // A handler that is loaded by path has its own copy of this type.
        _ when authentication?.Failure?.GetType().Name == nameof(SecurityTokenExpiredException) => "The token has expired.",
        { Token.Length: > 0 } => "The token was not accepted. The worker's log has the reason.",
        { Http.IsFromUnlistedPage: true, Cookies.Count: > 0 } =>
            "This hub requires authentication. Cookies count only for pages of this host and for those in security.allowedOrigins.",
        _ => "This hub requires authentication, and the request has no valid credentials.",
    };

    private ClientAdmission Accept(DefaultHttpContext http, HubRoute route, ClientRequest request, AuthenticateResult? authentication)
    {
        // The client appends its token to the application's query, which may have an id too.
        var key = NegotiateRequest.KeyOf(http.Request.Query["id"].LastOrDefault(id => NegotiateRequest.IsToken(id)) ?? NegotiateRequest.CreateToken());
        var id = ConnectionIds.Of(sessions.Node, key);
        if (sessions.Find(id) is not null)
            return ClientAdmission.Refuse("A connection with this id is already open. Negotiate again.", StatusCodes.Status409Conflict);

        // The gate's scope ends now. The connection gets a scope of its own if a hub asks for one.
        http.Features.Set<IServiceProvidersFeature>(new RequestServicesFeature(http, _scopes));
        if (authentication is { Succeeded: true })
            http.Features.Set<IAuthenticateResultFeature>(new Authenticated { AuthenticateResult = authentication });
        var session = new HubSession(id, route, http) { Accessor = _accessor };
        var user = UserOf(session);
        HubRequest.Of(http).Upgrade(session);
        return ClientAdmission.Accept(user is { Length: > 0 } ? user : null) with
        {
            IsByteStream = true,
            Principal = http.User,
            State = session,
            ConnectionKey = key,
            Until = route.ClosesOnExpiration ? authentication?.Properties?.ExpiresUtc : null,
        };
    }

    // The worker needs the user before SignalR's handshake, for presence, operators and the push API.
    private string? UserOf(HubSession session)
    {
        if (_userIds.GetType() == typeof(DefaultUserIdProvider))
            return session.User?.FindFirstValue(ClaimTypes.NameIdentifier);
        var preview = new DefaultConnectionContext(session.ConnectionId);
        preview.Features.Set<IConnectionUserFeature>(session);
        preview.Features.Set<IHttpContextFeature>(session);
        return _userIds.GetUserId(new HubConnectionContext(preview, new HubConnectionContextOptions(), _logs));
    }
}
