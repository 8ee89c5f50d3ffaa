using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Serialization;
using Akka.Configuration;
using ClusterActors.ActorTestKit;
using Microsoft.Extensions.Time.Testing;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership.Tests;

public sealed class GossipLimitingSerializerSpecs() : ActorKit(MembershipKit.ConfigOf("limited"), "fleet")
{
    /// <summary>Akka's own serializer, which keeps the last message of each type that it has read.</summary>
    public sealed class RecordingSerializer(ExtendedActorSystem system) : ClusterMessageSerializer(system)
    {
        public ConcurrentDictionary<string, (byte[] Bytes, string Manifest)> Read { get; } = new();

        public override int Identifier { get; } = new ClusterMessageSerializer(system).Identifier;

        public override object FromBinary(byte[] bytes, string manifest)
        {
            var message = base.FromBinary(bytes, manifest);
            Read[message.GetType().Name] = (bytes, manifest);
            return message;
        }
    }

    private const string Gossip = "GossipEnvelope";
    private const string Heartbeat = "Heartbeat";

    private ExtendedActorSystem Extended => (ExtendedActorSystem)Sys;

    [Fact]
    public void A_member_reads_the_messages_of_the_cluster_with_it() =>
        Assert.IsType<GossipLimitingSerializer>(Extended.Serialization.FindSerializerForType(typeof(Akka.Cluster.Routing.ClusterRouterPool)));

    [Fact]
    public async Task Gossip_above_the_limit_is_dropped_and_heartbeats_are_not()
    {
        var sent = await JoinAndRecordAsync();
        var time = new FakeTimeProvider();
        var serializer = new GossipLimitingSerializer(Extended, time);

        Assert.Equal(40, CountRead(Gossip));
        Assert.Equal(100, CountRead(Heartbeat));
        time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal(10, CountRead(Gossip));

        int CountRead(string type) => Enumerable.Range(0, 100).Count(_ => serializer.FromBinary(sent[type].Bytes, sent[type].Manifest).GetType().Name == type);
    }

    /// <summary>Returns what this member has sent to one that has Akka's own serializer.</summary>
    private async Task<IReadOnlyDictionary<string, (byte[] Bytes, string Manifest)>> JoinAndRecordAsync()
    {
        var recording = ConfigurationFactory.ParseString($"akka.actor.serializers.akka-cluster = \"{typeof(RecordingSerializer).AssemblyQualifiedName}\"");
        var other = ActorSystem.Create("fleet", recording.WithFallback(MembershipKit.ConfigOf("recording")));
        try
        {
            var read = ((RecordingSerializer)other.Serialization.FindSerializerForType(typeof(Akka.Cluster.Routing.ClusterRouterPool))).Read;
            foreach (var system in new[] { Sys, other })
                await Cluster.Get(system).JoinAsync(Cluster.Get(Sys).SelfAddress).WaitAsync(Eventually.Limit);
            await Eventually.HoldsAsync(() => read.ContainsKey(Gossip) && read.ContainsKey(Heartbeat), "gossip and a heartbeat have arrived");
            return read;
        }
        finally
        {
            await other.Terminate();
        }
    }
}
