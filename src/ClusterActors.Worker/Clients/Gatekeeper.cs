using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients;

/// <summary>Admits clients by running the gates in sequence, off the event loops. Thread-safe.</summary>
/// <param name="tokens">The gate that validates tokens, if any.</param>
/// <param name="application">The application's gate, if any.</param>
/// <param name="cookie">The cookie that holds the token, if any.</param>
/// <param name="timeout">The timeout of a decision.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Logs exceptions of the gates.</param>
internal sealed class Gatekeeper(IClientGate? tokens, IClientGate? application, TokenCookie? cookie, TimeSpan timeout, TimeProvider time, ILoggingAdapter log)
{
    /// <summary>The decision for a client. <c>Stay</c> is how long it may stay connected; null for no limit.</summary>
    public sealed record Decided(ClientAdmission Admission, TimeSpan? ConnectionLifetime) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const string Bearer = "Bearer ";

    // Just under int.MaxValue milliseconds, which every timer accepts.
    private static readonly TimeSpan MaxConnectionLifetime = TimeSpan.FromDays(24);

    /// <summary>Starts the admission of a client. <paramref name="client"/> receives <see cref="Decided"/>.</summary>
    /// <remarks>
    /// The gates run on the thread pool, because they may block before their first await. They start with an empty
    /// execution context: the event loop's context is shared by all its clients.
    /// </remarks>
    public void Ask(ClientRequest request, IActorRef client) => ThreadPool.UnsafeQueueUserWorkItem(
        static call => _ = call.Gatekeeper.AskAsync(call.Request, call.Client), (Gatekeeper: this, Request: request, Client: client), preferLocal: false);

    /// <summary>Builds the request for the gates from a client's handshake.</summary>
    public ClientRequest Describe(Connection connection, Peer peer, ReadOnlySpan<byte> opening)
    {
        var request = new ClientRequest
        {
            Remote = connection.Remote,
            Port = connection.LocalPort,
            Certificate = connection.TlsOutcome?.ClientCertificate,
            Token = (peer as Peer.Raw)?.Request.Token,
        };
        if (peer is Peer.Raw)
            return request;
        var head = RequestHead.Read(opening);
        var (query, cookies) = (head.ReadQuery(), head.ReadCookies());
        return request with
        {
            IsWebSocket = peer is Peer.Web,
            Http = new HttpOpening(
                head.Query,
                IsEncrypted: connection.TlsOutcome is { IsEncrypted: true } || peer is { IsFromTrustedProxy: true, IsForwardedHttps: true },
                (peer as Peer.Negotiating)?.Request.HubPath,
                peer.IsFromUnlistedPage,
                HasLease: peer.Lease is not null,
                connection.LocalAddress),
            Path = head.Path,
            Query = query,
            Headers = head.Headers,
            Cookies = cookies,
            Origin = head.Headers.GetValueOrDefault("Origin"),
            Subprotocols =
            [
                .. (head.Headers.GetValueOrDefault("Sec-WebSocket-Protocol") ?? "").Split(
                    ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
            ],
            Token = head.Headers.GetValueOrDefault("Authorization") is { } authorization && authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
                ? authorization[Bearer.Length..].Trim()
                : query.GetValueOrDefault("access_token") ?? cookie?.Find(head.Headers, cookies),
        };
    }

    private async Task AskAsync(ClientRequest request, IActorRef client)
    {
        var admission = await DecideAsync(request).ConfigureAwait(false);
        client.Tell(new Decided(admission, admission.Until is { } end ? LifetimeUntil(end) : null), ActorRefs.NoSender);
    }

    private TimeSpan LifetimeUntil(DateTimeOffset end)
    {
        var left = end - time.GetUtcNow();
        return left < TimeSpan.Zero ? TimeSpan.Zero : left > MaxConnectionLifetime ? MaxConnectionLifetime : left;
    }

    private async Task<ClientAdmission> DecideAsync(ClientRequest request)
    {
        using var over = new CancellationTokenSource(timeout, time);
        try
        {
            var proven = tokens is null ? ClientAdmission.Anonymous : await tokens.AdmitAsync(request, over.Token).ConfigureAwait(false);
            if (application is null || proven.RefusedWith is not null)
                return proven;
            var admission = await application.AdmitAsync(request with { Proven = proven }, over.Token).ConfigureAwait(false);
            return admission.RefusedWith is null ? Join(proven, admission) : admission;
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            return ClientAdmission.Refuse("the admission check timed out; try again later", (int)HttpStatusCode.ServiceUnavailable);
        }
        catch (Exception failure)
        {
            log.Error(failure, "The admission check failed for a client from {Remote}, so the client is refused", request.Remote);
            return ClientAdmission.Refuse("the admission check failed on this server", (int)HttpStatusCode.InternalServerError);
        }
    }

    // The token supplies what the application's gate leaves unset. That gate cannot extend the token's expiry.
    private static ClientAdmission Join(ClientAdmission proven, ClientAdmission admission) => admission with
    {
        User = admission.User ?? proven.User,
        Properties = admission.Properties.Count > 0 ? admission.Properties : proven.Properties,
        LazyPrincipal = admission.LazyPrincipal ?? proven.LazyPrincipal,
        Until = proven.Until is { } end && !(admission.Until < end) ? end : admission.Until,
    };
}

/// <summary>
/// The cookie that holds a browser's token. Browsers send it for every page that connects, so it is accepted only from
/// pages of this host and allowed origins. Otherwise any page could act as the user who views it.
/// </summary>
/// <param name="Name">Its name: <c>tokens.cookie</c>.</param>
/// <param name="Origins">The origins that may use it: <c>security.allowedOrigins</c>, without wildcard and opaque ones.</param>
internal sealed record TokenCookie(string Name, ImmutableArray<string> Origins)
{
    /// <summary>Returns the token of a request; null if there is none or its origin is not allowed.</summary>
    public string? Find(IReadOnlyDictionary<string, string> headers, IReadOnlyDictionary<string, string> cookies) =>
        headers.GetValueOrDefault("Origin") is not { } origin
        || new PageOrigin(origin, headers.GetValueOrDefault("Host") ?? "", IsForwarded: false).IsOfHost
        || (origin is not (PageOrigin.Opaque or OriginPolicy.Any) && Origins.Contains(origin, StringComparer.OrdinalIgnoreCase))
            ? cookies.GetValueOrDefault(Name)
            : null;
}

/// <summary>Builds the HTTP response for a refused client.</summary>
internal static class AdmissionRefusals
{
    public static HttpRefusal Of(ClientAdmission admission) => new(admission.RefusedWith!.Value, Phrase(admission.RefusedWith.Value), admission.Reason)
    {
        // Status 401 must name an authentication scheme (RFC 9110 section 15.5.2).
        Headers = admission.RefusedWith == (int)HttpStatusCode.Unauthorized ? ["WWW-Authenticate: Bearer"] : [],
    };

    // NotFound becomes Not Found.
    private static string Phrase(int status) =>
        string.Concat(((HttpStatusCode)status).ToString()
            .Select((letter, at) => at > 0 && char.IsAsciiLetterUpper(letter) ? string.Create(CultureInfo.InvariantCulture, $" {letter}") : $"{letter}"));
}
