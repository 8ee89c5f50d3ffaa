using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>Asks whoever decides about clients, one after the other and off the loops. Safe to share.</summary>
/// <param name="tokens">Checks their tokens; null: nobody does.</param>
/// <param name="business">Business code that decides; null: none does.</param>
/// <param name="cookie">Which cookie has the token; null: none has.</param>
/// <param name="patience">How long a decision may take.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Hears of those that fail.</param>
internal sealed class Gatekeeper(IClientGate? tokens, IClientGate? business, TokenCookie? cookie, TimeSpan patience, TimeProvider time, ILoggingAdapter log)
{
    /// <summary>It is decided; for the connection of the client.</summary>
    /// <param name="Admission">How.</param>
    /// <param name="Stay">How long the client may stay at most; null: as long as it likes.</param>
    public sealed record Decided(ClientAdmission Admission, TimeSpan? Stay) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const string Bearer = "Bearer ";

    // Just under int.MaxValue milliseconds, which every timer accepts.
    private static readonly TimeSpan LongestStay = TimeSpan.FromDays(24);

    /// <summary>Has it decided whether a client may stay.</summary>
    /// <param name="request">The client.</param>
    /// <param name="client">Hears <see cref="Decided"/>.</param>
    /// <remarks>
    /// The gates run on the thread pool, because they may block before their first await. They start with an empty
    /// execution context: the event loop's context is shared by all its clients.
    /// </remarks>
    public void Ask(ClientRequest request, IActorRef client) => ThreadPool.UnsafeQueueUserWorkItem(
        static call => _ = call.Gatekeeper.AskAsync(call.Request, call.Client), (Gatekeeper: this, Request: request, Client: client), preferLocal: false);

    /// <summary>What a client says of itself.</summary>
    /// <param name="connection">Its connection.</param>
    /// <param name="peer">How it opened.</param>
    /// <param name="opening">Its opening.</param>
    public ClientRequest Describe(Connection connection, Peer peer, ReadOnlySpan<byte> opening)
    {
        var request = new ClientRequest
        {
            Remote = connection.Remote,
            Port = connection.LocalPort,
            Certificate = connection.TlsOutcome?.ClientCertificate,
            Token = (peer as Peer.Raw)?.Request.Token,
        };
        if (peer is not Peer.Web)
            return request;
        var head = RequestHead.Read(opening);
        var (query, cookies) = (head.ReadQuery(), head.ReadCookies());
        return request with
        {
            IsWebSocket = true,
            Path = head.Path,
            Query = query,
            Headers = head.Headers,
            Cookies = cookies,
            Origin = head.Headers.GetValueOrDefault("Origin"),
            Subprotocols = [.. (head.Headers.GetValueOrDefault("Sec-WebSocket-Protocol") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
            Token = head.Headers.GetValueOrDefault("Authorization") is { } said && said.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
                ? said[Bearer.Length..].Trim()
                : query.GetValueOrDefault("access_token") ?? cookie?.Find(head.Headers, cookies),
        };
    }

    private async Task AskAsync(ClientRequest request, IActorRef client)
    {
        var admission = await DecideAsync(request).ConfigureAwait(false);
        client.Tell(new Decided(admission, admission.Until is { } end ? StayUntil(end) : null), ActorRefs.NoSender);
    }

    private TimeSpan StayUntil(DateTimeOffset end)
    {
        var left = end - time.GetUtcNow();
        return left < TimeSpan.Zero ? TimeSpan.Zero : left > LongestStay ? LongestStay : left;
    }

    private async Task<ClientAdmission> DecideAsync(ClientRequest request)
    {
        using var over = new CancellationTokenSource(patience, time);
        try
        {
            var proven = tokens is null ? ClientAdmission.Anonymous : await tokens.AdmitAsync(request, over.Token).ConfigureAwait(false);
            if (business is null || proven.RefusedWith is not null)
                return proven;
            var admission = await business.AdmitAsync(request with { Proven = proven }, over.Token).ConfigureAwait(false);
            return admission.RefusedWith is null ? Join(proven, admission) : admission;
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            return ClientAdmission.Refuse("this server did not decide in time whether you may connect; come back later", (int)HttpStatusCode.ServiceUnavailable);
        }
        catch (Exception failure)
        {
            log.Error(failure, "Business code failed to decide about a client from {Remote}, which is turned away", request.Remote);
            return ClientAdmission.Refuse("this server failed to decide whether you may connect", (int)HttpStatusCode.InternalServerError);
        }
    }

    // What business code leaves open is as the token says; a token ends when it ends.
    private static ClientAdmission Join(ClientAdmission proven, ClientAdmission admission) => admission with
    {
        User = admission.User ?? proven.User,
        Properties = admission.Properties.Count > 0 ? admission.Properties : proven.Properties,
        LazyPrincipal = admission.LazyPrincipal ?? proven.LazyPrincipal,
        Until = proven.Until is { } end && !(admission.Until < end) ? end : admission.Until,
    };
}

/// <summary>
/// The cookie in which browsers have their token. They send it along for every page that connects, so it counts only for pages of this host and for those that are
/// allowed: any other would act in the name of whoever looks at it.
/// </summary>
/// <param name="Name">Its name: <c>tokens.cookie</c>.</param>
/// <param name="Origins">Origins of pages that may use it: <c>security.allowedOrigins</c>, of which those for everybody do not count.</param>
internal sealed record TokenCookie(string Name, ImmutableArray<string> Origins)
{
    /// <summary>The token of a request; null: there is none that counts.</summary>
    public string? Find(IReadOnlyDictionary<string, string> headers, IReadOnlyDictionary<string, string> cookies) =>
        headers.GetValueOrDefault("Origin") is not { } origin
        || new PageOrigin(origin, headers.GetValueOrDefault("Host") ?? "", IsForwarded: false).IsOfHost
        || (origin is not (PageOrigin.Opaque or OriginPolicy.Any) && Origins.Contains(origin, StringComparer.OrdinalIgnoreCase))
            ? cookies.GetValueOrDefault(Name)
            : null;
}

/// <summary>The HTTP answer to a client that is turned away.</summary>
internal static class AdmissionRefusals
{
    /// <summary>The answer.</summary>
    /// <param name="admission">One that refuses.</param>
    public static HttpRefusal Of(ClientAdmission admission) => new(admission.RefusedWith!.Value, Phrase(admission.RefusedWith.Value), admission.Reason)
    {
        // Status 401 must say how to do better (RFC 9110 section 15.5.2).
        Headers = admission.RefusedWith == (int)HttpStatusCode.Unauthorized ? ["WWW-Authenticate: Bearer"] : [],
    };

    // NotFound becomes Not Found.
    private static string Phrase(int status) =>
        string.Concat(((HttpStatusCode)status).ToString().Select((letter, at) => at > 0 && char.IsAsciiLetterUpper(letter) ? string.Create(CultureInfo.InvariantCulture, $" {letter}") : $"{letter}"));
}
