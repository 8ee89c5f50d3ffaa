using Akka.Actor;
using Akka.Cluster.Serialization;
using Akka.Event;
using ClusterActors.Gateway;

namespace ClusterActors.Membership;

/// <summary>Akka's serializer for the cluster, except that it drops gossip that arrives too fast. The format is the same.</summary>
/// <remarks>
/// A member replies to each gossip that differs from its own. While the CPU is short, the reply is outdated when it arrives, and gets a reply
/// too. Each tick starts another such exchange, until they delay the heartbeats, which changes the gossip again. Akka.NET does not apply its
/// <c>gossip-time-to-live</c>, so nothing else ends them. The ticks repeat dropped gossip until all members have seen it.
/// </remarks>
internal sealed class GossipLimitingSerializer : ClusterMessageSerializer
{
    /// <summary>Takes the place of dropped gossip. The cluster ignores it.</summary>
    public sealed record Dropped : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>About what the ticks and their replies bring a host while its cluster changes.</summary>
    public const int MaxPerSecond = 20;

    /// <summary>The limit is an average over this time.</summary>
    public static readonly TimeSpan Burst = TimeSpan.FromSeconds(2);

    // These are part of Akka's wire format.
    private const int ClusterIdentifier = 5;
    private const string Gossip = "Akka.Cluster.GossipEnvelope, Akka.Cluster";

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly RateLimit _limit;
    private long _fullAt;

    /// <summary>Called by Akka.</summary>
    public GossipLimitingSerializer(ExtendedActorSystem system)
        : this(system, TimeProvider.System)
    {
    }

    internal GossipLimitingSerializer(ExtendedActorSystem system, TimeProvider time)
        : base(system) => (_time, _limit) = (time, new RateLimit(MaxPerSecond, Burst, time.TimestampFrequency));

    /// <inheritdoc/>
    public override int Identifier => ClusterIdentifier;

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) => manifest == Gossip && !TryTake() ? new Dropped() : base.FromBinary(bytes, manifest);

    private bool TryTake()
    {
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            if (!_limit.HasToken(_fullAt, now))
                return false;
            _fullAt = _limit.Take(_fullAt, 1, now);
            return true;
        }
    }
}
