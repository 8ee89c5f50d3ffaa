using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Replicas;

namespace ClusterActors.FleetStore.Links;

/// <summary>
/// Keeps one link to each other worker, which carries the replication of all partitions and the forwarded requests in both
/// directions (PROTOCOL.md section 4.19). It answers <see cref="PeerLinkCommands.Dial"/> as the gateway does, but with a channel
/// of that link. The actor has one behavior.
/// </summary>
/// <param name="node">This worker.</param>
/// <param name="gateway">Opens links.</param>
/// <param name="lease">Must know the lease of a worker before its primaries use a link, whichever side has dialed (rule B5).</param>
internal sealed class SharedLinksActor(string node, IActorRef gateway, ReplicaLease lease) : UntypedActor, IWithTimers
{
    /// <summary>Names the actors that are offered the channels which other workers open.</summary>
    public sealed record Begin(IActorRef Partitions, IActorRef Router) : INoSerializationVerificationNeeded;

    private sealed record AcceptHeld(string Node) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed class Peer
    {
        /// <summary>The newest link. An older one keeps its channels until it ends.</summary>
        public SharedLink? Link { get; set; }

        public HostAndPort? Dialing { get; set; }

        /// <summary>The link that the peer has dialed at the same time, while this worker's own may still open.</summary>
        public IActorRef? Held { get; set; }

        public List<(PeerLinkCommands.Dial Dial, IActorRef Owner)> Waiting { get; } = [];
    }

    // A channel for each partition in each direction, and some that are closing.
    private const int MaxChannels = 4 * FleetPartitions.MaxCount;

    private static readonly TimeSpan HoldFor = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, Peer> _peers = [];
    private readonly Dictionary<IActorRef, SharedLink> _links = [];
    private Begin _targets = new(ActorRefs.Nobody, ActorRefs.Nobody);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(string node, IActorRef gateway, ReplicaLease lease) =>
        Akka.Actor.Props.Create(() => new SharedLinksActor(node, gateway, lease)).WithDispatcher(StoreLoopDispatcher.Name);

    protected override void PostStop()
    {
        foreach (var link in _links.Values)
        {
            link.Actor.Tell(new PeerLinkCommands.Close("this server is leaving"));
            EndChannels(link, "this server is leaving");
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came received:
                // The owners run on this loop, and their windows limit what is sent to them.
                received.Taken();
                if (_links.TryGetValue(received.Link, out var source))
                    Deliver(source, received);
                break;
            case LinkChannel.Command command:
                Execute(command.Channel, command.Message);
                break;
            case PeerLinkCommands.Dial dial:
                Open(dial, Sender);
                break;
            case PeerLinkEvents.Offered offered:
                HandleOffer(offered);
                break;
            case Begin begin:
                _targets = begin;
                break;
            case AcceptHeld due:
                AnswerHeld(PeerOf(due.Node), accepts: true);
                break;
            case PeerLinkEvents.Opened opened:
                HandleOpened(opened);
                break;
            case PeerLinkEvents.Failed failed:
                foreach (var (_, peer) in _peers.Where(peer => failed.Ends(peer.Key, peer.Value.Dialing)))
                    HandleDialFailure(peer, failed.Reason);
                break;
            case PeerLinkEvents.Ended ended:
                if (_links.Remove(ended.Link, out var lost))
                    HandleEnded(lost, ended.Reason);
                break;
            case Terminated owner:
                foreach (var channel in _links.Values.SelectMany(link => link.Channels.Values).Where(channel => owner.ActorRef.Equals(channel.Owner)).ToArray())
                    Execute(channel, new PeerLinkCommands.Close("this server no longer uses the link"));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private Peer PeerOf(string name) => _peers.GetValueOrDefault(name) ?? (_peers[name] = new Peer());

    private void Open(PeerLinkCommands.Dial dial, IActorRef owner)
    {
        var peer = PeerOf(dial.Peer!);
        if (peer.Link is { } link && (link.Dialed is null || link.Dialed == dial.Address))
        {
            var channel = new LinkChannel((IInternalActorRef)Self, link, link.NextNumber()) { Owner = Context.Watch(owner), Dialing = dial.Address };
            link.Channels[channel.Number] = channel;
            channel.Tell(new PeerLinkCommands.Send(new BackupMessage.OpenChannel(dial.Origin, dial.Use)));
            return;
        }

        peer.Waiting.Add((dial, owner));
        if (peer.Dialing is not null)
            return;
        peer.Dialing = dial.Address;
        gateway.Tell(dial with { Origin = FleetPartitions.Origin, Use = StreamUse.Forward, Node = node, IsForReserved = true, IsShared = true });
    }

    private void OpenWaiting(Peer peer)
    {
        var waiting = peer.Waiting.ToArray();
        peer.Waiting.Clear();
        foreach (var (dial, owner) in waiting)
            Open(dial, owner);
    }

    // If two workers dial each other at once, the link of the one with the lower id stays.
    private void HandleOffer(PeerLinkEvents.Offered offered)
    {
        var peer = PeerOf(offered.Node);
        AnswerHeld(peer, accepts: false);
        peer.Held = offered.Link;
        if (peer.Dialing is not null && string.CompareOrdinal(node, offered.Node) < 0)
            Timers.StartSingleTimer(offered.Node, new AcceptHeld(offered.Node), HoldFor);
        else
            AnswerHeld(peer, accepts: true);
    }

    private void AnswerHeld(Peer peer, bool accepts)
    {
        peer.Held?.Tell(
            accepts
                ? new PeerLinkCommands.Accept(Self, node) { IsShared = true, Lease = lease.Own }
                : new PeerLinkCommands.Refuse(FailureCode.Unreachable, $"{node} has another link to this worker"));
        peer.Held = null;
    }

    private void HandleOpened(PeerLinkEvents.Opened opened)
    {
        if (opened.Lease is { } named)
            lease.Note(opened.Node, named);
        var peer = PeerOf(opened.Node);
        foreach (var other in _peers.Values.Where(other => other != peer && opened.IsDialed && other.Dialing == opened.Address))
            HandleDialFailure(other, $"{opened.Node} has its address");
        if (opened.IsDialed && peer.Dialing == opened.Address)
            peer.Dialing = null;
        if (opened.IsDialed && peer.Link is { Dialed: null } && peer.Waiting.Count == 0 && string.CompareOrdinal(node, opened.Node) > 0)
        {
            opened.Link.Tell(new PeerLinkCommands.Close("there is another link to this worker"));
        }
        else
        {
            _links[opened.Link] = peer.Link = new SharedLink(opened.Link, opened.Node, opened.Address);
            AnswerHeld(peer, accepts: false);
        }

        OpenWaiting(peer);
    }

    private void HandleDialFailure(Peer peer, string reason)
    {
        peer.Dialing = null;
        AnswerHeld(peer, accepts: true);
        foreach (var (dial, owner) in peer.Waiting)
            owner.Tell(new PeerLinkEvents.Failed(dial.Address, reason) { Peer = dial.Peer });
        peer.Waiting.Clear();
    }

    private void HandleEnded(SharedLink link, string reason)
    {
        EndChannels(link, reason);
        if (_peers.GetValueOrDefault(link.Node) is not { } peer || peer.Link != link)
            return;
        peer.Link = _links.Values.FirstOrDefault(other => other.Node == link.Node);
        if (peer is { Link: null, Dialing: null, Held: null })
            _peers.Remove(link.Node);
    }

    private void Deliver(SharedLink link, PeerLinkEvents.Came received)
    {
        var channel = link.Channels.GetValueOrDefault(received.Channel);
        switch (received.Message)
        {
            case BackupMessage.OpenChannel open:
                HandleOpenChannel(link, received.Channel, open);
                break;
            case var _ when channel is null:
                // This side has closed the channel, and has told its owner and the peer.
                break;
            case BackupMessage.ChannelOpened when channel.Dialing is not null:
                channel.Dialing = null;
                channel.Owner!.Tell(new PeerLinkEvents.Opened(channel, link.Node) { IsDialed = true, IsShared = true });
                break;
            case BackupMessage.CloseChannel close:
                End(channel, close.Why ?? "closed by the peer");
                break;
            case var forOwner:
                channel.Owner?.Tell(new PeerLinkEvents.Came(channel, forOwner, received.Bytes));
                break;
        }
    }

    private void HandleOpenChannel(SharedLink link, long number, BackupMessage.OpenChannel open)
    {
        if (!link.MayPeerOpen(number) || link.Channels.Count >= MaxChannels)
        {
            link.Actor.Tell(
                new PeerLinkCommands.Close($"channel {number} must be a new number of the sender's parity, and a link has at most {MaxChannels} channels"));
            return;
        }

        var channel = link.Channels[number] = new LinkChannel((IInternalActorRef)Self, link, number);
        (open.Use == StreamUse.Forward ? _targets.Router : _targets.Partitions).Tell(
            new PeerLinkEvents.Offered(channel, open.Origin, open.Use, link.Node), channel);
    }

    private static void Execute(LinkChannel channel, object command)
    {
        var isOpen = channel.Link.Channels.ContainsKey(channel.Number);
        switch (command)
        {
            case PeerLinkCommands.Accept accept when isOpen:
                channel.Owner = Context.Watch(accept.Owner);
                channel.Tell(new PeerLinkCommands.Send(new BackupMessage.ChannelOpened()));
                accept.Owner.Tell(new PeerLinkEvents.Opened(channel, channel.Link.Node) { IsShared = true });
                break;
            case PeerLinkCommands.Accept accept:
                accept.Owner.Tell(new PeerLinkEvents.Ended(channel, "the link has ended"));
                break;
            case PeerLinkCommands.Refuse refuse when isOpen:
                Close(channel, $"{refuse.Code}: {refuse.Msg}");
                break;
            case PeerLinkCommands.Close close when isOpen:
                Close(channel, close.Reason);
                break;
        }
    }

    private static void Close(LinkChannel channel, string reason)
    {
        channel.Tell(new PeerLinkCommands.Send(new BackupMessage.CloseChannel(reason)));
        End(channel, reason);
    }

    private static void EndChannels(SharedLink link, string reason)
    {
        foreach (var channel in link.Channels.Values.ToArray())
            End(channel, reason);
    }

    private static void End(LinkChannel channel, string reason)
    {
        channel.Link.Channels.Remove(channel.Number);
        channel.Owner?.Tell(channel.Dialing is { } address
            ? new PeerLinkEvents.Failed(address, reason) { Peer = channel.Link.Node }
            : new PeerLinkEvents.Ended(channel, reason));
    }
}
