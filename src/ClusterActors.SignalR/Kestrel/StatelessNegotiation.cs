using System.Globalization;
using ClusterActors.Actors;
using ClusterActors.Protocol.Handshake;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>The options of all hubs on the application's server.</summary>
internal sealed class KestrelHubOptions
{
    public bool HasStickySessions { get; set; } = true;
}

/// <summary>
/// Lets a client negotiate with one instance and connect to another. The negotiate reply offers only WebSockets and creates no
/// connection. The WebSocket request then loses its token, so SignalR treats it like that of a client with <c>skipNegotiation</c>.
/// </summary>
/// <remarks>The token grants nothing, because authentication and authorization run for each request.</remarks>
internal static class StatelessNegotiation
{
    private const int NewestVersion = 1;
    private const string BlazorAssembly = "Microsoft.AspNetCore.Components.Server";

    private static readonly AvailableTransport[] Transports =
    [
        new() { Transport = nameof(HttpTransportType.WebSockets), TransferFormats = [nameof(TransferFormat.Text), nameof(TransferFormat.Binary)] },
    ];

    /// <summary>Whether an endpoint belongs to a hub that can do without affinity. A Blazor circuit lives in one instance, so its hub cannot.</summary>
    public static bool AppliesTo(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<HubMetadata>() is { } hub && hub.HubType.Assembly.GetName().Name != BlazorAssembly;

    /// <summary>Returns the options in the metadata of a hub's endpoint. The negotiate endpoint has them.</summary>
    /// <exception cref="StartupException">The options need sticky sessions.</exception>
    public static HttpConnectionDispatcherOptions? CheckOptions(Endpoint endpoint)
    {
        var options = endpoint.Metadata.GetMetadata<HttpConnectionDispatcherOptions>();
        var hub = endpoint.Metadata.GetRequiredMetadata<HubMetadata>().HubType.Name;
        if (options is { AllowStatefulReconnects: true })
        {
            throw new StartupException(
                $"The hub {hub} allows stateful reconnect, which needs sticky sessions because a client must return to the same instance. "
                    + "Remove either AllowStatefulReconnects from its MapHub, or the call of WithoutStickySessions.");
        }

        if (options is { EnableAuthenticationRefresh: true })
        {
            throw new StartupException(
                $"The hub {hub} enables authentication refresh, which needs sticky sessions because a refresh must reach the instance of its connection. "
                    + "Remove either EnableAuthenticationRefresh from its MapHub, or the call of WithoutStickySessions.");
        }

        if (options?.Transports.HasFlag(HttpTransportType.WebSockets) == false)
        {
            throw new StartupException(
                $"The transports of the hub {hub} are {options.Transports}, but only WebSockets work without sticky sessions. "
                    + "Add WebSockets to the Transports in its MapHub, or remove the call of WithoutStickySessions.");
        }

        return options;
    }

    /// <summary>Replies to a negotiate request. It passes an invalid one on to SignalR, which replies with its error.</summary>
    public static async Task NegotiateAsync(HttpContext http, HttpConnectionDispatcherOptions options, RequestDelegate next)
    {
        var requested = (string?)http.Request.Query["negotiateVersion"] ?? "0";
        if (!HttpMethods.IsPost(http.Request.Method) || !int.TryParse(requested, CultureInfo.InvariantCulture, out var version)
            || version < options.MinimumProtocolVersion)
        {
            await next(http).ConfigureAwait(false);
            return;
        }

        // The id cannot be that of the fleet, which names the instance that gets the WebSocket.
        var reply = new NegotiationResponse
        {
            Version = Math.Min(version, NewestVersion),
            ConnectionId = NegotiateRequest.CreateToken(),
            ConnectionToken = NegotiateRequest.CreateToken(),
            AvailableTransports = Transports,
        };
        http.Response.ContentType = "application/json";
        NegotiateProtocol.WriteResponse(reply, http.Response.BodyWriter);
        await http.Response.BodyWriter.FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Removes the token from a request, because SignalR refuses one that it has not issued.</summary>
    public static void RemoveToken(HttpRequest request)
    {
        if (request.Query.ContainsKey("id"))
            request.QueryString = QueryString.Create(request.Query.Where(parameter => !parameter.Key.Equals("id", StringComparison.OrdinalIgnoreCase)));
    }
}
