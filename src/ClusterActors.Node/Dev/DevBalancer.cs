using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Web;

namespace ClusterActors.Node.Dev;

/// <summary>
/// Sends requests to the instances in turn, and all requests of one SignalR connection to the instance that negotiated it. It
/// recognizes a connection by its token, because not every client keeps cookies, and browser tabs share theirs. Thread-safe.
/// </summary>
internal sealed class DevBalancer(IReadOnlyList<(string Name, int Port)> instances)
    : DelegatingHandler(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false, ActivityHeadersPropagator = null })
{
    /// <summary>The response header that names the instance.</summary>
    public const string InstanceHeader = "X-ClusterActors-Instance";

    // A token outlives its WebSocket for stateful reconnect, so it stays until dev exits.
    private readonly ConcurrentDictionary<string, int> _tokens = new();

    // With one counter, a page that makes three requests would connect every tab to the same instance.
    private uint _connections;
    private uint _requests;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var uri = request.RequestUri!;
        var negotiates = request.Method == HttpMethod.Post && uri.AbsolutePath.EndsWith("/negotiate", StringComparison.OrdinalIgnoreCase);

        // An authentication refresh has the token in a header.
        var token = request.Headers.TryGetValues("X-SignalR-Connection-Token", out var named) ? named.First() : HttpUtility.ParseQueryString(uri.Query)["id"];
        if (!negotiates && token is not null && _tokens.TryGetValue(token, out var owner))
            return await SendToAsync(owner, request, cancellationToken);

        // The reply to a negotiate request must be readable, and the request must be repeatable.
        if (negotiates)
        {
            request.Headers.AcceptEncoding.Clear();
            await (request.Content?.LoadIntoBufferAsync(cancellationToken) ?? Task.CompletedTask);
        }

        var connects = negotiates || request.Headers.Upgrade.Count > 0;
        for (var tried = new HashSet<int>(); ;)
        {
            // Each attempt takes a turn. Otherwise the successor of a dead instance would get two shares.
            var index = (int)((Interlocked.Increment(ref connects ? ref _connections : ref _requests) - 1) % instances.Count);
            if (!tried.Add(index))
                continue;
            var isLast = tried.Count == instances.Count;
            try
            {
                var response = await SendToAsync(index, request, cancellationToken);
                if (negotiates && response.IsSuccessStatusCode && TokenOf(await response.Content.ReadAsByteArrayAsync(cancellationToken)) is { } issued)
                    _tokens[issued] = index;
                if (isLast || !connects || response.StatusCode != HttpStatusCode.ServiceUnavailable)
                    return response;
                response.Dispose();
            }
            catch (HttpRequestException failure) when (!isLast && (connects || failure.HttpRequestError == HttpRequestError.ConnectionError))
            {
                // The instance is down. Any other request that it has received may have had an effect, and is not repeated.
            }
        }
    }

    /// <summary>Returns what the client will send as <c>id</c>; null if the reply is not SignalR's. Version 0 of the negotiation has no token.</summary>
    private static string? TokenOf(byte[] reply)
    {
        try
        {
            return JsonElement.Parse(reply) is { ValueKind: JsonValueKind.Object } json
                && (json.TryGetProperty("connectionToken", out var token) || json.TryGetProperty("connectionId", out token)) ? token.ToString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<HttpResponseMessage> SendToAsync(int index, HttpRequestMessage request, CancellationToken cancellation)
    {
        request.RequestUri = new Uri($"http://{DevLayout.Host}:{instances[index].Port}{request.RequestUri!.PathAndQuery}");
        var response = await base.SendAsync(request, cancellation);
        response.Headers.Add(InstanceHeader, instances[index].Name);
        return response;
    }
}
