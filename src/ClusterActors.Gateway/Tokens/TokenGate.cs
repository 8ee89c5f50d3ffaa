using System.Collections.Immutable;
using System.Net;
using System.Security.Claims;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Gateway.Tokens;

/// <summary>Admits clients that have a valid JSON Web Token (RFC 7519). Safe to call from many threads.</summary>
internal sealed class TokenGate : IClientGate
{
    /// <summary>How long a client with an unknown key waits for new keys.</summary>
    public static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(3);

    // The clocks of the provider and of this node may differ.
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(1);

    private static readonly ClientAdmission NotAToken = Refuse("the token is not a JSON Web Token");

    private const string HealthPart = "token keys";

    private readonly JsonWebTokenHandler _handler = new();
    private readonly TokenSettings _settings;
    private readonly ImmutableArray<string> _audiences;
    private readonly TokenKeyStore _keys;
    private readonly IActorRef _loader;
    private readonly TimeProvider _time;

    private TokenGate(TokenSettings settings, TokenKeyStore keys, IActorRef loader, TimeProvider time) =>
        (_settings, _audiences, _keys, _loader, _time) = (settings, settings.Audiences, keys, loader, time);

    private int Reloads { get; init; }

    /// <summary>Logs the warnings about the settings and starts to load keys. Does not wait for a provider.</summary>
    /// <remarks>After a reload, the keys of <paramref name="replaced"/> stay in use until the same source has replied.</remarks>
    /// <returns><see langword="null"/> if clients need no token.</returns>
    public static TokenGate? Start(ActorSystem system, TokenSettings settings, TimeProvider time, TokenGate? replaced = null)
    {
        var log = Logging.GetLogger(system, typeof(TokenGate));
        foreach (var warning in settings.Warnings())
            log.Warning("{Warning}", warning);
        if (settings.Keys.Length == 0)
        {
            HealthWatch.Of(system).Add(HealthPart, static () => null);
            return null;
        }

        var keys = new TokenKeyStore(settings.FileKeys?.Keys ?? (replaced?._settings.Keys == settings.Keys ? replaced._keys.Current.Keys : []));
        var problem = $"clients are refused, because no token keys are loaded from {KeyLocation.Display(settings.Keys)}";
        HealthWatch.Of(system).Add(HealthPart, () => keys.Current.Keys.IsEmpty ? problem : null);
        var reloads = replaced is null ? 0 : replaced.Reloads + 1;
        var name = reloads == 0 ? "token-keys" : FormattableString.Invariant($"token-keys-{reloads}");
        return new TokenGate(settings, keys, system.StartVital(TokenKeyActor.Props(settings, keys, time), name), time) { Reloads = reloads };
    }

    /// <summary>Stops loading keys after a delay.</summary>
    public void StopAfter(ActorSystem system, TimeSpan delay)
    {
        system.UnmarkVital(_loader);
        system.Scheduler.ScheduleTellOnce(delay, _loader, PoisonPill.Instance, ActorRefs.NoSender);
    }

    /// <inheritdoc/>
    public async ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation)
    {
        if (request.Token is not { Length: > 0 } text)
            return Refuse("this port requires a token in the Authorization header, the access_token query parameter or, from raw clients, the Token line");
        if (Parse(text) is not { } token)
            return NotAToken;

        // No extension is understood here, so each critical one makes the token invalid (RFC 7515 section 4.1.11).
        if (token.TryGetHeaderValue<object>("crit", out _))
            return Refuse("the token requires a header extension that this server does not support (crit)");

        var keys = _keys.Current;
        var result = await ValidateAsync(token, keys).ConfigureAwait(false);
        if (result.Exception is SecurityTokenInvalidSignatureException && token.IsSigned)
        {
            var isRefreshed = await RefreshAsync(keys, cancellation).ConfigureAwait(false);
            if (_keys.Current is var refreshed && !ReferenceEquals(refreshed, keys))
                result = await ValidateAsync(token, refreshed).ConfigureAwait(false);
            if (result.Exception is SecurityTokenInvalidSignatureException && MayLackKey(token, refreshed, isRefreshed))
                return ClientAdmission.Refuse(
                    "this server cannot get the keys of the identity provider; try again later", (int)HttpStatusCode.ServiceUnavailable);
        }

        return result.IsValid ? Accept(token) : Explain(result.Exception);
    }

    private JsonWebToken? Parse(string text)
    {
        try
        {
            return text.Length <= _handler.MaximumTokenSizeInBytes && _handler.ReadJsonWebToken(text) is { IsEncrypted: false } token ? token : null;
        }
        catch (Exception)
        {
            // The library throws many types for malformed input, and the client chooses the input.
            return null;
        }
    }

    private Task<TokenValidationResult> ValidateAsync(JsonWebToken token, TokenKeyState keys) =>
        _handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            // Keys of different types may share an id. If no id matches, all keys are tried, because PEM keys have none.
            IssuerSigningKeyResolver = (_, _, id, _) => keys.Keys.Where(key => key.KeyId.Length > 0 && key.KeyId == id),
            IssuerSigningKeys = keys.Keys,
            TryAllIssuerSigningKeys = true,
            ValidateIssuer = _settings.Issuer.Length > 0,
            ValidIssuer = _settings.Issuer,
            AudienceValidator = (_, _, _) => AudiencesOf(token).Any(IsAccepted),
            ClockSkew = Skew,
        });

    // Access tokens of Amazon Cognito have client_id instead of aud.
    private static IEnumerable<string> AudiencesOf(JsonWebToken token) =>
        token.Audiences.Any() ? token.Audiences : token.TryGetPayloadValue<object>("client_id", out var client) && client is string id ? [id] : [];

    // One trailing slash is ignored, as in ASP.NET Core.
    private bool IsAccepted(string audience) => _audiences.Any(own => own == audience || own == audience + "/" || own + "/" == audience);

    /// <returns>Whether the refresh ended in time, or none was due.</returns>
    private async Task<bool> RefreshAsync(TokenKeyState tried, CancellationToken cancellation)
    {
        var reply = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        _loader.Tell(new TokenKeyActor.Refresh(tried, reply), ActorRefs.NoSender);
        var load = await reply.Task.WaitAsync(cancellation).ConfigureAwait(false);
        await load.WaitAsync(RefreshTimeout, _time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return load.IsCompleted;
    }

    // Such a client must retry. Status 401 would make it discard a token that may be good.
    private bool MayLackKey(JsonWebToken token, TokenKeyState keys, bool isRefreshed) =>
        keys.Keys.IsEmpty
        || (KeyLocation.IsUrl(_settings.Keys) && (keys.LastLoadFailed || !isRefreshed)
            && !string.IsNullOrEmpty(token.Kid) && keys.Keys.All(key => key.KeyId != token.Kid));

    private ClientAdmission Accept(JsonWebToken token)
    {
        var (payload, roleClaims) = (Base64UrlEncoder.DecodeBytes(token.EncodedPayload), _settings.RoleClaims);
        var expiry = new DateTimeOffset(token.ValidTo.Ticks, TimeSpan.Zero);
        return ClientAdmission.Accept(token.Subject is { Length: > 0 } subject ? subject : null) with
        {
            Properties = TokenClaims.ToProperties(payload),
            LazyPrincipal = new Lazy<ClaimsPrincipal>(() => TokenClaims.ToPrincipal(payload, roleClaims)),
            Until = expiry < DateTimeOffset.MaxValue - Skew ? expiry + Skew : DateTimeOffset.MaxValue,
        };
    }

    private static ClientAdmission Refuse(string reason) => ClientAdmission.Refuse(reason, (int)HttpStatusCode.Unauthorized);

    private static ClientAdmission Explain(Exception failure) => failure switch
    {
        SecurityTokenExpiredException => Refuse("the token has expired"),
        SecurityTokenNotYetValidException => Refuse("the token is not valid yet"),
        SecurityTokenNoExpirationException => Refuse("the token has no expiry (exp)"),
        SecurityTokenInvalidLifetimeException => Refuse("the token expires (exp) before it becomes valid (nbf)"),
        SecurityTokenInvalidAudienceException => Refuse("the token is for another audience (aud)"),
        SecurityTokenInvalidIssuerException => Refuse("the token is from another issuer (iss)"),
        SecurityTokenInvalidSignatureException => Refuse("the token is not signed by a key that this server knows"),
        _ => NotAToken,
    };
}
