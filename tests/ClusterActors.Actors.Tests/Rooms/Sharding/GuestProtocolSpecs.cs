using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using Microsoft.Extensions.Time.Testing;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

/// <summary>Each test runs one side of the protocol in a cluster of one member, and plays the other side.</summary>
public sealed class GuestProtocolSpecs() : ActorKit(Member, "fleet"), IAsyncLifetime, IRoomReplyTarget, IRoomParent
{
    /// <summary>Passes all messages to a probe.</summary>
    private sealed class Relay(IActorRef probe) : UntypedActor
    {
        public static Props Props(IActorRef probe) => Akka.Actor.Props.Create(() => new Relay(probe));

        protected override void OnReceive(object message) => probe.Tell(message);
    }

    private static readonly Config Member = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster { roles = ["{{RoomTypeRoles.Of("counter")}}"], leader-actions-interval = 50ms, periodic-tasks-initial-delay = 10ms }
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
        }
        """).WithFallback(ShardedRooms.Serializers());

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly List<IRoomParent> _parents = [];
    private TestProbe _peer = null!;

    bool IRoomParent.MayAct => true;

    object IRoomParent.Passivate => this;

    private long Uid => Cluster.Get(Sys).SelfUniqueAddress.Uid;

    private RoomRequest Request => new(new RoomKey("counter", "1"), new CallRequest(new SerializedCall("add", [])), new RoomCallId(1, 0, 1), 0, 0)
    {
        ReplyTo = this,
    };

    public async Task InitializeAsync()
    {
        _peer = CreateTestProbe();
        var cluster = Cluster.Get(Sys);
        cluster.Join(cluster.SelfAddress);
        await Eventually.HoldsAsync(() => cluster.State.Members.Any(member => member.Status == Akka.Cluster.MemberStatus.Up), "the member is up");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    void IRoomReplyTarget.OnReply(RoomReply reply) => TestActor.Tell(reply);

    [Fact]
    public async Task A_stand_in_stops_only_after_its_guest_and_each_grant_repeats_the_recall()
    {
        var owner = StartOwner(restOfLease: Second);
        var standIn = await WatchAsync(Sys.ActorOf(StandInActor.Props(owner)));
        standIn.Tell(Request);
        var guest = (await NextAsync<GuestMessage.Call>()).Guest;

        standIn.Tell(StopRoom.Instance);

        Assert.Equal(guest, (await NextAsync<GuestMessage.Recall>()).Guest);
        Send(owner, new GuestMessage.Renew(Second));
        var granted = await NextAsync<GuestMessage.Granted>();
        Assert.Equal((2 * Second, guest), (granted.Until, Assert.Single(granted.Recalled)));
        standIn.Tell(Request);
        await ExpectMsgAsync<RoomReply>(reply => reply.Status == RoomStatus.Retry);
        Send(owner, new GuestMessage.Ended(guest));
        await ExpectTerminatedAsync(standIn);
    }

    [Fact]
    public async Task A_stand_in_passivates_when_its_guest_has_ended()
    {
        var owner = StartOwner(restOfLease: Second);
        var shard = CreateTestProbe();
        (await shard.ChildActorOfAsync(StandInActor.Props(owner))).Tell(Request);

        Send(owner, new GuestMessage.Ended((await NextAsync<GuestMessage.Call>()).Guest));

        await shard.ExpectMsgAsync<Passivate>();
    }

    [Fact]
    public async Task A_sublease_is_short_and_is_not_granted_for_another_incarnation_or_by_a_leaving_owner()
    {
        var owner = StartOwner(restOfLease: 8 * Second);
        owner.Tell(new GuestEnvelope(Uid, Uid + 1, new GuestMessage.Renew(Second)), _peer);
        Send(owner, new GuestMessage.Renew(TimeSpan.Zero));
        Assert.Equal(RoomDelegationActor.MaxSublease, (await NextAsync<GuestMessage.Granted>()).Until);

        owner.Tell(new RoomDelegationActor.Leaving());
        Send(owner, new GuestMessage.Renew(TimeSpan.Zero));
        owner.Tell(Request);

        Assert.IsType<GuestMessage.Call>((await _peer.ExpectMsgAsync<GuestEnvelope>()).Message);
    }

    [Fact]
    public async Task A_guest_acts_only_under_a_sublease_and_a_later_grant_does_not_revive_it()
    {
        var host = await StartHostWithGuestAsync();
        var parent = Assert.Single(_parents);
        Assert.True(parent.MayAct);

        _clock.Advance(Second);

        Assert.False(parent.MayAct);
        Send(host, Grant());
        await ExpectMsgAsync<StopRoom>();
        Send(host, new GuestMessage.Call(2, new RoutedRequest(Request, null)));
        await ExpectMsgAsync<RoomReply>(reply => reply.Status == RoomStatus.Retry);
        Assert.False(parent.MayAct);
    }

    [Fact]
    public async Task A_grant_stops_the_guests_that_it_recalls_and_a_late_call_does_not_start_them_again()
    {
        var host = await StartHostWithGuestAsync();

        Send(host, Grant(2));

        await ExpectMsgAsync<StopRoom>();
        LastSender.Tell(PoisonPill.Instance);
        await _peer.FishForMessageAsync<GuestEnvelope>(envelope => envelope.Message == new GuestMessage.Ended(2));
        Send(host, new GuestMessage.Call(2, new RoutedRequest(Request, null)));
        await ExpectMsgAsync<RoomReply>(reply => reply.Status == RoomStatus.Retry);
    }

    [Fact]
    public void Each_message_survives_the_wire()
    {
        var origin = Cluster.Get(Sys).SelfAddress;
        GuestMessage[] plain = [new GuestMessage.Recall(7), new GuestMessage.Ended(7), new GuestMessage.Renew(Second)];

        Assert.Equal(plain, plain.Select(Copy));
        Assert.Equal([7, 8], Assert.IsType<GuestMessage.Granted>(Copy(Grant(7, 8))).Recalled);
        var call = Assert.IsType<GuestMessage.Call>(Copy(new GuestMessage.Call(7, new RoutedRequest(Request, origin))));
        Assert.Equal((7, Request.Room, origin), (call.Guest, call.Request.Request.Room, call.Request.Origin));

        static GuestMessage Copy(GuestMessage message) => GuestEnvelope.Read(new GuestEnvelope(1, 2, message).ToBytes()).Message;
    }

    private IActorRef StartOwner(TimeSpan restOfLease)
    {
        Sys.ActorOf(Relay.Props(_peer), GuestRoomsActor.Name);
        var self = Cluster.Get(Sys).SelfAddress;
        return Sys.ActorOf(RoomDelegationActor.Props(() => restOfLease, () => new RoomHosts(self, [self], [], AreReachable: true)));
    }

    /// <summary>Starts the guest with the number 2. The first one is refused, because the host has no sublease yet.</summary>
    private async Task<IActorRef> StartHostWithGuestAsync()
    {
        Sys.ActorOf(Relay.Props(_peer), RoomDelegationActor.Name);
        var host = Sys.ActorOf(GuestRoomsActor.Props(new GuestRoomsActor.Worker(_clock, this, RoomOf, Link: null!, _ => false)));
        Send(host, new GuestMessage.Call(1, new RoutedRequest(Request, null)));
        await ExpectMsgAsync<RoomReply>(reply => reply.Status == RoomStatus.Retry);
        await NextAsync<GuestMessage.Renew>();
        Send(host, Grant());
        Send(host, new GuestMessage.Call(2, new RoutedRequest(Request, null)));
        await ExpectMsgAsync<RoomRequest>();
        return host;

        Props RoomOf(IRoomParent parent)
        {
            _parents.Add(parent);
            return Relay.Props(TestActor);
        }
    }

    private GuestMessage.Granted Grant(params long[] recalled) => new(_clock.GetElapsedTime(0) + Second, recalled);

    private void Send(IActorRef actor, GuestMessage message) => actor.Tell(new GuestEnvelope(Uid, Uid, message), _peer);

    private async Task<T> NextAsync<T>() => Assert.IsType<T>((await _peer.ExpectMsgAsync<GuestEnvelope>()).Message);
}
