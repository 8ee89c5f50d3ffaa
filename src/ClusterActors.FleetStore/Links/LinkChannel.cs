using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;

namespace ClusterActors.FleetStore.Links;

/// <summary>
/// One stream on a shared link. Its owner uses it like a link of its own. Messages to send go straight to the link, and other
/// commands to the <see cref="SharedLinksActor"/>, which alone uses the properties.
/// </summary>
/// <param name="links">That actor.</param>
/// <param name="link">The shared link.</param>
/// <param name="number">The number of the channel on that link.</param>
internal sealed class LinkChannel(IInternalActorRef links, SharedLink link, long number) : MinimalActorRef
{
    /// <summary>An owner's command for a channel.</summary>
    public sealed record Command(LinkChannel Channel, object Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public override ActorPath Path { get; } = links.Path / FormattableString.Invariant($"{link.Actor.Path.Uid}-{number}");

    public override IActorRefProvider Provider => links.Provider;

    public SharedLink Link => link;

    public long Number => number;

    /// <summary>Receives its events; null until an offered channel is accepted.</summary>
    public IActorRef? Owner { get; set; }

    /// <summary>The address that the owner has dialed, until the peer has replied.</summary>
    public HostAndPort? Dialing { get; set; }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is PeerLinkCommands.Send send)
            link.Actor.Tell(send with { Channel = number }, ActorRefs.NoSender);
        else
            links.Tell(new Command(this, message), ActorRefs.NoSender);
    }
}

/// <summary>An open link to another worker, and its channels. The dialer numbers those that it opens 1, 3, 5, and the other side 2, 4, 6.</summary>
/// <param name="actor">The link's actor.</param>
/// <param name="node">The other worker.</param>
/// <param name="dialed">The address that this worker has dialed; null if it has accepted the link.</param>
internal sealed class SharedLink(IActorRef actor, string node, HostAndPort? dialed)
{
    private long _last = dialed is null ? 0 : -1;

    public IActorRef Actor => actor;

    public string Node => node;

    public HostAndPort? Dialed => dialed;

    public Dictionary<long, LinkChannel> Channels { get; } = [];

    public long NextNumber() => _last += 2;

    /// <summary>Whether the other side may open a channel with this number.</summary>
    public bool MayPeerOpen(long number) => number > 0 && (number - _last) % 2 != 0 && !Channels.ContainsKey(number);
}
