using System.Net;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Manager.Commands;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>Defines which messages need which scope, and which secret proves each scope (PROTOCOL.md section 6).</summary>
/// <param name="Security">The secrets, and whether they are required.</param>
/// <param name="CshBBrainPeers">The networks of the fleet's CshBBrain servers, which cannot authenticate.</param>
internal sealed record AccessPolicy(SecuritySettings Security, IReadOnlyList<IPNetwork> CshBBrainPeers)
{
    /// <summary>The policy of a fleet without a secret, which allows everything.</summary>
    public static AccessPolicy Open { get; } = new(
        new SecuritySettings { Secret = null, OperatorSecret = null, ViewerSecret = null, AnonymousView = true, Insecure = true }, []);

    /// <summary>Whether links must authenticate.</summary>
    public bool AsksForProof => Security.AsksForProof;

    /// <summary>Returns the secret of a scope; null if none is configured or the scope is anonymous.</summary>
    public SharedSecret? SecretOf(AccessScope scope) => scope switch
    {
        AccessScope.Node => Security.Secret,
        AccessScope.Operator => Security.OperatorSecret ?? Security.Secret,
        AccessScope.Viewer => Security.ViewerSecret ?? SecretOf(AccessScope.Operator),
        _ => null,
    };

    /// <summary>Returns the key with which a node authenticates; null if no secret is configured.</summary>
    public AccessKey? KeyOf(string node) => Security.Secret is { } secret ? new AccessKey(secret, AccessScope.Node, node) : null;

    /// <summary>Whether an existing CshBBrain server at this address belongs to the fleet.</summary>
    public bool Knows(IPAddress address) =>
        !AsksForProof || CshBBrainPeers.Any(network => network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));

    /// <summary>Verifies the handshake response of a dialed server.</summary>
    /// <param name="sent">The handshake request.</param>
    /// <param name="response">The handshake response.</param>
    /// <param name="node">This server's node id.</param>
    /// <param name="peer">The connection to the peer.</param>
    /// <param name="proof">The proof to send as the first message, if any.</param>
    /// <returns>Why the peer is not trusted, or null if it is.</returns>
    public string? WhyNot(HandshakeRequest sent, HandshakeResponse response, string node, Connection peer, out AuthenticateRequest? proof)
    {
        proof = null;
        if (response.Challenge is { } challenge && sent.Auth == AccessScope.Node && KeyOf(node) is { } key)
        {
            return key.TryAnswer(sent, challenge, peer.TlsOutcome?.Binding ?? "", out proof) || !AsksForProof
                ? null
                : "it does not know the secret of this server; security.secretFile must contain the same secret on both";
        }

        if (response.IsCshBBrain)
            return Knows(peer.Remote.Address) ? null : "it is an existing CshBBrain server, which cannot prove that it belongs to the fleet; compat.peers must list its address";
        return AsksForProof ? "it does not prove that it belongs to the fleet; security.secretFile must contain the same secret on both" : null;
    }

    /// <summary>Returns the minimum scope required to send a message.</summary>
    public AccessScope Needed(Message message) => message switch
    {
        AllocateRequest { Explain: false } or Reply => AccessScope.Anonymous,

        RoomsRequest rooms => rooms.RevealsRooms ? AccessScope.Operator : Security.AnonymousView ? AccessScope.Anonymous : AccessScope.Viewer,

        // Events reveal the sender and source address of commands.
        ViewRequest { Events: > 0 } => AccessScope.Viewer,
        AllocateRequest or ViewRequest or InventoryRequest.View => Security.AnonymousView ? AccessScope.Anonymous : AccessScope.Viewer,
        CommandRequest or AuthorityMove { Node: not null } or ForceAuthorityRequest or ReadmitRequest => AccessScope.Operator,
        InventoryRequest.RecordBackup or InventoryRequest.Retire => AccessScope.Operator,
        BackupStreamRequest { Use: StreamUse.Read or StreamUse.Forward } => AccessScope.Operator,
        ExchangeRequest { Use: ExchangeUse.Push, Node: null, Stream: 0 } => AccessScope.Operator,
        _ => AccessScope.Node,
    };
}

/// <summary>
/// Tracks the authenticated scope of an accepted link and refuses unauthorized messages (PROTOCOL.md section 6).
/// </summary>
internal sealed class LinkAuthenticator(RequestContext context, Connection connection, ILoggingAdapter log, LogThrottle throttle)
{
    private readonly AccessPolicy _policy = context.Settings.Access;
    private AccessScope _scope = context.Settings.Access.AsksForProof ? AccessScope.Anonymous : AccessScope.Node;
    private HandshakeRequest? _request;
    private bool _isCshBBrain;
    private bool _hasTried;

    /// <summary>The challenge to send in the handshake response, if any.</summary>
    public AccessChallenge? Challenge { get; private set; }

    /// <summary>Whether the peer counts as a server of this fleet. Always true if authentication is off.</summary>
    public bool IsNode => _scope == AccessScope.Node;

    /// <summary>Whether authentication is on and the peer has not authenticated.</summary>
    public bool IsAnonymous => _scope == AccessScope.Anonymous;

    private string Binding => connection.TlsOutcome?.Binding ?? "";

    public void HandleHandshake(HandshakeRequest request)
    {
        _request = request;
        _isCshBBrain = request.IsCshBBrain;
        if (_isCshBBrain && _policy.Knows(connection.Remote.Address))
            _scope = AccessScope.Node;
        else if (_isCshBBrain)
            log.Warning("The CshBBrain server at {Remote} is not accepted as a member of this fleet: compat.peers does not list its address", connection.Remote);
        if (_policy.SecretOf(request.Auth) is not { } secret)
            return;
        var nonce = AccessProof.CreateNonce();
        Challenge = new AccessChallenge(nonce, AccessProof.OfListener(secret, request.Key, nonce, Binding));
    }

    /// <summary>Verifies a proof and replies. Each link gets one attempt.</summary>
    public void CheckProof(AuthenticateRequest proof)
    {
        var reason = WhyNot(proof);
        _hasTried = true;
        if (reason is null && proof.Scope > _scope)
            _scope = proof.Scope;
        var reply = reason is null ? Reply.Done() : Reply.Failed(FailureCode.NotAuthorized, $"authentication failed: {reason}");
        connection.Output.WriteMessage(reply with { Seq = proof.Seq });
    }

    /// <summary>Refuses an unauthorized message, and audits it if it is a command.</summary>
    /// <param name="message">The received message.</param>
    /// <param name="closeReason">The reason to close the link, set if more such messages would follow.</param>
    /// <returns>Whether the message was refused.</returns>
    public bool Refuses(Message message, out string? closeReason)
    {
        closeReason = null;
        var needed = _policy.Needed(message);
        var isUnproven = needed > _scope;
        if ((isUnproven ? WhatIsMissing(needed) : WhyNotHere(message)) is not { } reason)
            return false;
        connection.Output.WriteMessage(Reply.Failed(FailureCode.NotAuthorized, reason) with { Seq = message.Seq });
        if (IsOrder(message))
            Audit(message, reason);

        // A CshBBrain server never reconnects (PROTOCOL.md section 5), so its link stays open.
        else if (isUnproven && needed == AccessScope.Node && !_isCshBBrain)
            throttle.Log(log, LogLevel.InfoLevel, $"server {connection.Remote.Address}", "Refused the server at {Remote}: {Reason}", connection.Remote, closeReason = reason);
        return true;
    }

    private static bool IsOrder(Message message) =>
        message is CommandRequest or AuthorityMove { Node: not null } or ForceAuthorityRequest or ReadmitRequest or InventoryRequest.RecordBackup or InventoryRequest.Retire;

    private static string WhatIsMissing(AccessScope needed) => needed switch
    {
        AccessScope.Node => "only a server of this fleet may send this message; authenticate with the secret in security.secretFile",
        AccessScope.Operator => "only an operator may send this request; authenticate with the operator secret (--secret-file)",
        _ => "viewing the fleet requires authentication; provide a secret (--secret-file)",
    };

    /// <summary>Returns why a message is not allowed on this port or from a CshBBrain server, regardless of scope.</summary>
    private string? WhyNotHere(Message message) => message switch
    {
        _ when IsOrder(message) && !context.IsClusterPort => "commands are not accepted on a client port; send them to the cluster port of a manager",
        _ when IsOrder(message) && _isCshBBrain => "an existing CshBBrain server may send reports and receive commands, but may not send commands",
        ClusterQuery or InventoryRequest.Stopping or RoomsRequest when !context.IsClusterPort => "send this query to the cluster port of a server",
        RegisterRequest when !context.IsClusterPort || _isCshBBrain || context.Authority is null =>
            "registers are available only to servers, on the leader's cluster port",
        ExchangeRequest when !context.IsClusterPort => "handler data is exchanged only over the cluster port",
        BackupStreamRequest when _isCshBBrain => "an existing CshBBrain server has no backups",
        _ => null,
    };

    private string? WhyNot(AuthenticateRequest proof)
    {
        if (_hasTried)
            return "this link has already sent a proof";
        if (Challenge is null || _request!.Auth != proof.Scope)
            return "the handshake did not request this scope (Auth), or this server has no secret for it";
        var expected = AccessProof.OfDialer(_policy.SecretOf(proof.Scope)!, proof.Scope, _request.Key, Challenge.Nonce, proof.Node, Binding);
        return AccessProof.AreEqual(proof.Proof, expected) ? null : "the proof does not match the secret";
    }

    private void Audit(Message order, string reason)
    {
        var (what, node, by) = order is CommandRequest command
            ? (command.Command.ToWords(), command.Node, command.By)
            : (order.GetType().Name, null, null);
        throttle.Log(log, LogLevel.InfoLevel, $"order {connection.Remote.Address} {order.GetType().Name} {FailureCode.NotAuthorized}",
            "audit: {Command} for {Node} by {By} from {From}: not done, {Code}: {Reason}",
            what, Wording.Name(node ?? "none"), Wording.Name(by ?? CommandOrders.Anonymous), connection.Remote.Address, FailureCode.NotAuthorized, reason);
    }
}
