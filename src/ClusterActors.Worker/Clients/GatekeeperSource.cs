using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway.Tokens;

namespace ClusterActors.Worker.Clients;

/// <summary>Provides a worker's <see cref="Gatekeeper"/>, and replaces it when a reload changes tokens or origins.</summary>
internal sealed class GatekeeperSource
{
    // A gate may use this share of the handshake timeout, so that the client still gets a reply.
    private const double GateShareOfHandshake = 0.8;

    private readonly ActorSystem _system;
    private readonly IClientGate? _application;
    private readonly TimeProvider _time;
    private readonly ILoggingAdapter _log;
    private TokenGate? _tokens;
    private volatile Gatekeeper? _current;

    /// <summary>Starts to load the token keys, if any. <paramref name="application"/> is the handler's own gate.</summary>
    public GatekeeperSource(ActorSystem system, LiveSettings live, IClientGate? application, TimeProvider time, ILoggingAdapter log)
    {
        (_system, _application, _time, _log) = (system, application, time, log);
        _tokens = TokenGate.Start(system, live.Current.Tokens, time);
        _current = Create(live.Current);
        live.Changed += Update;
    }

    /// <summary>The gatekeeper for a new client; null admits all.</summary>
    public Gatekeeper? Current => _current;

    private void Update(NodeSettings before, NodeSettings after)
    {
        if (!ReferenceEquals(before.Tokens, after.Tokens))
        {
            var replaced = _tokens;
            _tokens = TokenGate.Start(_system, after.Tokens, _time, replaced);

            // Clients in their handshake still use the previous gate.
            replaced?.StopAfter(_system, after.Connection.HandshakeTimeout);
        }

        _current = Create(after);
    }

    private Gatekeeper? Create(NodeSettings settings)
    {
        var cookie = settings.Tokens.Cookie.Length == 0 ? null : new TokenCookie(settings.Tokens.Cookie, settings.Security.AllowedOrigins);
        return _tokens is null && _application is null
            ? null
            : new Gatekeeper(_tokens, _application, cookie, settings.Connection.HandshakeTimeout * GateShareOfHandshake, _time, _log);
    }
}
