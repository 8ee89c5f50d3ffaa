using System.Buffers;
using Akka.Actor;
using Akka.Dispatch;
using ClusterActors.Actors.Gateway;
using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Primaries;
using ClusterActors.TestHarness;

namespace ClusterActors.FleetStore.Tests.Routing;

/// <summary>The test plays the store loop.</summary>
public sealed class RoundPacerSpecs : ActorKit
{
    private sealed class Loop : IRoundScheduler
    {
        private IRunnable? _next;

        public bool HasRounds { get; set; } = true;

        public TimeSpan Timeout { get; private set; }

        public void Run(IRunnable run) => Assert.Null(Interlocked.Exchange(ref _next, run));

        public bool TryRunAfterNextRound(IRunnable run, TimeSpan timeout)
        {
            Timeout = timeout;
            if (HasRounds)
                Run(run);
            return HasRounds;
        }

        public void RunRound() => Interlocked.Exchange(ref _next, null)?.Run();
    }

    private sealed class Requester : MinimalActorRef
    {
        public int Rounds { get; private set; }

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / Guid.NewGuid().ToString();

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender)
        {
            Assert.IsType<RoundPacer.Due>(message);
            Rounds++;
        }
    }

    private readonly SetClock _clock = new();
    private readonly Loop _loop = new();
    private readonly Requester _router = new();
    private readonly Requester _link = new();
    private readonly RoundPacer _pacer;
    private TimeSpan _interval = TimeSpan.FromMilliseconds(8);

    public RoundPacerSpecs() => _pacer = new RoundPacer(new Beat(_clock, () => _interval), _loop, () => 0);

    [Fact]
    public void With_spare_CPU_every_request_starts_in_its_own_round()
    {
        _interval = TimeSpan.Zero;

        Forward();
        Forward();

        Assert.Equal(2, _link.Rounds);
    }

    [Fact]
    public void Own_and_forwarded_requests_start_together_at_the_next_beat()
    {
        Forward();
        _clock.Now += TimeSpan.FromMilliseconds(3);
        _pacer.Request(_router);
        Forward();
        Forward();
        Assert.Equal((0, 1, TimeSpan.FromMilliseconds(5)), (_router.Rounds, _link.Rounds, _loop.Timeout));

        _clock.Now += _loop.Timeout;
        _loop.RunRound();

        Assert.Equal((1, 2), (_router.Rounds, _link.Rounds));
    }

    [Fact]
    public void Nothing_waits_for_a_loop_that_has_stopped()
    {
        Forward();
        Forward();

        _loop.HasRounds = false;
        _loop.RunRound();

        Assert.Equal(2, _link.Rounds);
    }

    [Fact]
    public async Task A_link_that_ends_before_the_beat_leaves_no_write_behind()
    {
        StoreLoopDispatcher.Register(Sys);
        var (link, primary) = (CreateTestProbe(), CreateTestProbe());
        var partitions = new PartitionStores("self", _clock)
        {
            Table = new PlacementTable { Store = new StoreIdentity("store", 1), Rows = [new PartitionRow { Primary = "self" }] },
        };
        partitions[0].Bind(primary);
        partitions[0].Serve(null!);
        partitions[0].ServeUntil(TimeSpan.MaxValue);
        var offer = new PeerLinkEvents.Offered(link, FleetPartitions.Origin, StreamUse.Forward, "caller");
        var actor = Sys.ActorOf(ForwardedLinkActor.Props(new StoreRouter(partitions, TimeSpan.FromHours(1), _clock), _pacer, offer));
        var items = new ArrayBufferWriter<byte>();
        StoreCodec.Write(items, new StoreRequest(1, StoreOperation.Put, 0, "key"u8.ToArray()));

        actor.Tell(new PeerLinkEvents.Came(link, new BackupMessage.Forwarded(0, items.WrittenMemory), 0));
        actor.Tell(new PeerLinkEvents.Ended(link, "the connection was lost"));

        await primary.ExpectMsgAsync<PrimaryCommands.WritesQueued>();
        Assert.Equal(1, partitions[0].Waiting);
    }

    private void Forward()
    {
        _pacer.Request(_link, forwarded: 2);
        _loop.RunRound();
    }
}
