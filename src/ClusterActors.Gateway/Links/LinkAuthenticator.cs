using System.Buffers;
using System.Net;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Protocol.Reloading;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>Defines which messages need which scope, and which secret proves each scope (PROTOCOL.md section 6).</summary>
/// <param name="security">Returns the current secrets, and whether they are required.</param>
/// <param name="cshBBrainPeers">The networks of the fleet's CshBBrain servers, which cannot authenticate.</param>
internal sealed class AccessPolicy(Func<SecuritySettings> security, IReadOnlyList<IPNetwork> cshBBrainPeers)
{
    private static readonly SecuritySettings NoSecrets = new()
    {
        Secret = null,
        OperatorSecret = null,
        ViewerSecret = null,
        AnonymousView = true,
        Insecure = true,
    };

    /// <summary>The policy of a fleet without a secret, which allows everything.</summary>
    public static AccessPolicy Open { get; } = new(() => NoSecrets, []);

    /// <summary>Whether links must authenticate.</summary>
    public bool RequiresAuthentication => Security.AsksForProof;

    private SecuritySettings Security => security();

    /// <summary>Returns the secrets that prove a scope now; none if the scope is anonymous or authentication is off.</summary>
    public IReadOnlyList<SharedSecret> SecretsOf(AccessScope scope) => Security.SecretsOf(scope);

    /// <summary>Returns the key with which a node authenticates; null if no secret is configured.</summary>
    public AccessKey? KeyOf(string node, AccessScope scope = AccessScope.Node) =>
        SecretsOf(scope) is [var own, ..] ? new AccessKey(own, scope, node) { Source = () => SecretsOf(scope) } : null;

    /// <summary>Whether an existing CshBBrain server at this address belongs to the fleet.</summary>
    public bool Knows(IPAddress address) =>
        !RequiresAuthentication || cshBBrainPeers.Any(network => network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));

    /// <summary>Verifies the handshake response of a dialed server.</summary>
    /// <param name="sent">The handshake request.</param>
    /// <param name="response">The handshake response.</param>
    /// <param name="node">This server's node id.</param>
    /// <param name="peer">The connection to the peer.</param>
    /// <param name="proof">The proof to send as the first message, if any.</param>
    /// <param name="proven">What the peer has proven, if anything.</param>
    /// <returns>Why the peer is not trusted, or null if it is.</returns>
    public string? VerifyPeer(
        HandshakeRequest sent, HandshakeResponse response, string node, Connection peer, out AuthenticateRequest? proof, out ProvenLink? proven)
    {
        (proof, proven) = (null, null);
        if (response.Challenge is { } challenge && sent.Auth == AccessScope.Node && KeyOf(node) is { } key)
        {
            if (key.Answer(sent, challenge, peer.TlsOutcome?.Binding ?? "", out proof) is { } proofs)
                proven = new ProvenLink(proofs, AccessScope.Node, this);
            return proven is not null || !RequiresAuthentication
                ? null
                : "it does not know the secret of this server; security.secretFile must contain the same secret on both";
        }

        if (response.IsCshBBrain)
            return Knows(peer.Remote.Address)
                ? null
                : "it is an existing CshBBrain server, which cannot prove that it belongs to the fleet; compat.peers must list its address";
        return RequiresAuthentication ? "it does not prove that it belongs to the fleet; security.secretFile must contain the same secret on both" : null;
    }

    /// <summary>Returns the minimum scope required to send a message.</summary>
    public AccessScope Needed(Message message) => message switch
    {
        AllocateRequest { Explain: false } or Reply => AccessScope.Anonymous,

        RoomsRequest { RevealsRooms: true } or ActivityRequest { WithDetails: true } => AccessScope.Operator,
        RoomsRequest or ActivityRequest => Security.AnonymousView ? AccessScope.Anonymous : AccessScope.Viewer,

        // Events reveal the sender and source address of commands.
        ViewRequest { Events: > 0 } => AccessScope.Viewer,
        AllocateRequest or ViewRequest or InventoryRequest.View => Security.AnonymousView ? AccessScope.Anonymous : AccessScope.Viewer,
        CommandRequest or AuthorityMove { Node: not null } or ForceAuthorityRequest or ReadmitRequest or VoterChangeRequest => AccessScope.Operator,
        InventoryRequest.RecordBackup or InventoryRequest.Retire or ReloadRequest or JobsRequest or ProjectionsRequest => AccessScope.Operator,
        InventoryRequest.Dismiss or InventoryRequest.Bootstrap => AccessScope.Operator,
        BackupStreamRequest { Use: not StreamUse.Copy, IsShared: false } or RefreshRequest or HoldRequest => AccessScope.Operator,
        ExchangeRequest { Use: ExchangeUse.Push, Node: null, Stream: 0 } => AccessScope.Operator,
        _ => AccessScope.Node,
    };
}

/// <summary>
/// An open link whose peer has proven a secret. It stays open through a rotation if both sides know the new secret
/// (PROTOCOL.md section 6.1).
/// </summary>
internal sealed class ProvenLink(LinkProofs proofs, AccessScope scope, AccessPolicy policy)
{
    private IReadOnlyList<SharedSecret> _announced = [];

    /// <summary>Whether the peer has proven only secrets that this node no longer accepts.</summary>
    public bool IsWithdrawn => policy.RequiresAuthentication && !proofs.ProvesAny(policy.SecretsOf(scope));

    /// <summary>Announces this node's secrets, unless the peer already has their proofs.</summary>
    public void Announce(IBufferWriter<byte> output)
    {
        var secrets = policy.SecretsOf(scope);

        // The handshake has proven a single secret.
        if (secrets.Count > 1 && !secrets.SequenceEqual(_announced))
            FrameWriter.WritePing(output, proofs.Announce(secrets));
        _announced = secrets;
    }

    /// <summary>Handles the payload of a ping.</summary>
    public void Receive(ReadOnlySpan<byte> payload) => proofs.Receive(payload);
}

/// <summary>
/// Tracks the authenticated scope of an accepted link and refuses unauthorized messages (PROTOCOL.md section 6).
/// </summary>
internal sealed class LinkAuthenticator(RequestContext context, Connection connection, ILoggingAdapter log, LogThrottle throttle)
{
    public const string NoRegisters = "registers are available only to servers, on the leader's cluster port";

    /// <summary>The operator name of a command that has none.</summary>
    public const string Anonymous = "anonymous";

    private readonly AccessPolicy _policy = context.Settings.Access;
    private AccessScope _scope = context.Settings.Access.RequiresAuthentication ? AccessScope.Anonymous : AccessScope.Node;
    private HandshakeRequest? _request;
    private bool _isCshBBrain;
    private bool _hasTried;

    /// <summary>The challenge to send in the handshake response, if any.</summary>
    public AccessChallenge? Challenge { get; private set; }

    /// <summary>Whether the peer counts as a server of this fleet. Always true if authentication is off.</summary>
    public bool IsNode => _scope == AccessScope.Node;

    /// <summary>Whether authentication is on and the peer has not authenticated.</summary>
    public bool IsAnonymous => _scope == AccessScope.Anonymous;

    /// <summary>What the peer has proven; null until it has authenticated.</summary>
    public ProvenLink? Proven { get; private set; }

    private string Binding => connection.TlsOutcome?.Binding ?? "";

    public void HandleHandshake(HandshakeRequest request)
    {
        _request = request;
        _isCshBBrain = request.IsCshBBrain;
        if (_isCshBBrain && _policy.Knows(connection.Remote.Address))
            _scope = AccessScope.Node;
        else if (_isCshBBrain)
            log.Warning(
                "The CshBBrain server at {Remote} is not accepted as a member of this fleet: compat.peers does not list its address", connection.Remote);
        if (_policy.SecretsOf(request.Auth) is not [var secret, ..] secrets)
            return;
        var nonce = AccessProof.CreateNonce();
        Challenge = new AccessChallenge(nonce, AccessProof.OfListener(secret, request.Key, nonce, Binding))
        {
            SecondProof = secrets is [_, var second] ? AccessProof.OfListener(second, request.Key, nonce, Binding) : null,
        };
    }

    /// <summary>Verifies a proof and replies. Each link gets one attempt.</summary>
    public void CheckProof(AuthenticateRequest proof)
    {
        var reason = Verify(proof);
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
        var needed = message is FeatureRequest request ? context.Routes.ScopeOf(request) : _policy.Needed(message);
        var isUnproven = needed > _scope;
        if ((isUnproven ? DescribeMissingScope(needed) : GetPortRefusal(message)) is not { } reason)
            return false;
        connection.Output.WriteMessage(Reply.Failed(FailureCode.NotAuthorized, reason) with { Seq = message.Seq });
        if (IsOrder(message))
            Audit(message, reason);

        // A CshBBrain server never reconnects (PROTOCOL.md section 5), so its link stays open.
        else if (isUnproven && needed == AccessScope.Node && !_isCshBBrain)
            throttle.Log(
                log,
                LogLevel.InfoLevel,
                $"server {connection.Remote.Address}",
                "Refused the server at {Remote}: {Reason}",
                connection.Remote,
                closeReason = reason);
        return true;
    }

    private static bool IsOrder(Message message) =>
        message is CommandRequest or AuthorityMove { Node: not null } or ForceAuthorityRequest or ReadmitRequest
            or InventoryRequest.RecordBackup or InventoryRequest.Retire or InventoryRequest.Dismiss or InventoryRequest.Bootstrap
            or VoterChangeRequest or ReloadRequest or RoomsRequest { Deletes: true } or RoomsRequest { Resolve: not null } or JobsRequest { Order: not null }
            or ProjectionsRequest { Rebuilds: true } or RefreshRequest or HoldRequest;

    private static string DescribeMissingScope(AccessScope needed) => needed switch
    {
        AccessScope.Node => "only a server of this fleet may send this message; authenticate with the secret in security.secretFile",
        AccessScope.Operator => "only an operator may send this request; authenticate with the operator secret (--secret-file)",
        _ => "viewing the fleet requires authentication; provide a secret (--secret-file)",
    };

    /// <summary>Returns why a message is not allowed on this port or from a CshBBrain server, regardless of scope.</summary>
    private string? GetPortRefusal(Message message) => message switch
    {
        _ when IsOrder(message) && !context.IsClusterPort => "commands are not accepted on a client port; send them to the cluster port of a manager",
        _ when IsOrder(message) && _isCshBBrain => "an existing CshBBrain server may send reports and receive commands, but may not send commands",
        ClusterQuery or InventoryRequest.Stopping or RoomsRequest or JobsRequest or ProjectionsRequest or ActivityRequest when !context.IsClusterPort =>
            "send this query to the cluster port of a server",
        RegisterRequest when !context.IsClusterPort || _isCshBBrain => NoRegisters,
        ExchangeRequest when !context.IsClusterPort => "handler data is exchanged only over the cluster port",
        BackupStreamRequest when _isCshBBrain => "an existing CshBBrain server has no backups",
        _ => null,
    };

    /// <returns>Why the proof is not accepted, or null.</returns>
    private string? Verify(AuthenticateRequest proof)
    {
        if (_hasTried)
            return "this link has already sent a proof";
        if (Challenge is null || _request!.Auth != proof.Scope)
            return "the handshake did not request this scope (Auth), or this server has no secret for it";
        if (AccessProof.Verify(proof, _policy.SecretsOf(proof.Scope), _request.Key, Challenge.Nonce, Binding) is not { } proofs)
            return "the proof does not match the secret";
        Proven = new ProvenLink(proofs, proof.Scope, _policy);
        return null;
    }

    private void Audit(Message order, string reason)
    {
        var (what, node, by) = order is CommandRequest command
            ? (command.Command.ToWords(), command.Node, command.By)
            : (order.GetType().Name, null, null);
        throttle.Log(log, LogLevel.InfoLevel, $"order {connection.Remote.Address} {order.GetType().Name} {FailureCode.NotAuthorized}",
            "audit: {Command} for {Node} by {By} from {From}: not done, {Code}: {Reason}",
            what, Wording.Name(node ?? "none"), Wording.Name(by ?? Anonymous), connection.Remote.Address, FailureCode.NotAuthorized, reason);
    }
}
