using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using ClusterActors.Membership;
using ClusterActors.Rooms.Storage;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Compares this worker's store with those of the other workers. While the store cannot be used or is not the fleet's, it has the
/// worker's shards moved, as those of a stopping worker are. It has no children and one behavior.
/// </summary>
/// <remarks>The query is the text <c>store?</c>. The reply is <c>+</c> if accepted or else <c>-</c>, and then the store's identity.</remarks>
internal sealed class StoreAgreementActor(RoomHosting hosting, StoppingHosts stopping) : UntypedActor, IWithTimers
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Settled(ClusterEvent.CurrentClusterState Cluster, HostingState Hosting);

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "room-store-agreement";

    /// <summary>The Akka.Cluster role of the workers that run this actor. Version 0.17 looks for it.</summary>
    public const string Role = "fleet:room-store";

    private const string Query = "store?";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Cluster.State follows the events of the cluster through an actor of its own.
    private static readonly TimeSpan StateLag = TimeSpan.FromMilliseconds(20);

    // A worker that has just joined gets this long for the comparison, before its shards move on.
    private static readonly TimeSpan JoinTolerance = TimeSpan.FromSeconds(2);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<UniqueAddress, StoreClaim> _claims = [];
    private long? _upSince;
    private int _ticks;

    // The states in which the last tick had nothing to ask or announce. Null after a reply.
    private Settled? _settled;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RoomHosting hosting, StoppingHosts stopping) => Akka.Actor.Props.Create(() => new StoreAgreementActor(hosting, stopping));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberUp), typeof(ClusterEvent.MemberRemoved));
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Query:
                var own = hosting.State.Claim;
                Sender.Tell($"{(own.IsAccepted ? '+' : '-')}{own.StoreId}");
                break;
            case string and ['+' or '-', .. var id] reply:
                if (WorkersOf(_cluster.State).Find(worker => worker.Address.Equals(Sender.Path.Address)) is { } sender)
                    _claims[sender.UniqueAddress] = new StoreClaim(id.Length == 0 ? null : id, reply[0] == '+');
                _settled = null;
                Decide(asks: false);
                break;
            case ClusterEvent.MemberRemoved removed:
                _claims.Remove(removed.Member.UniqueAddress);
                break;
            case ClusterEvent.MemberUp:
                Timers.StartSingleTimer(nameof(StateLag), new Tick(), StateLag);
                break;
            case Tick when _settled is { } settled && ReferenceEquals(settled.Cluster, _cluster.State) && settled.Hosting == hosting.State:
                break;
            case Tick:
                Decide(asks: true);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static List<Member> WorkersOf(ClusterEvent.CurrentClusterState cluster) =>
        [.. cluster.Members.Where(member => member.HasRole(Role) && member.Status is MemberStatus.Up or MemberStatus.Leaving).Order(Member.AgeOrdering)];

    private void Decide(bool asks)
    {
        var before = new Settled(_cluster.State, hosting.State);
        var workers = WorkersOf(before.Cluster);
        var self = workers.FindIndex(worker => worker.UniqueAddress.Equals(_cluster.SelfUniqueAddress));
        if (self < 0)
            return;
        _upSince ??= Stopwatch.GetTimestamp();
        List<Member> older = workers[..self], younger = workers[(self + 1)..];
        hosting.Change(state => state.Compare(older.Select(ClaimOf), younger.Select(ClaimOf)));
        if (!asks)
            return;

        // Only an older worker can displace an accepted one, so it is enough to ask those in turn. The fleet store keeps its identity.
        var state = hosting.State;
        var unsettled = older.FindAll(worker => state.StoreId != RoomHosting.FleetStore || ClaimOf(worker).Claim != state.Claim);
        foreach (var worker in state.IsAccepted ? unsettled.Skip(_ticks++ % Math.Max(unsettled.Count, 1)).Take(1) : older.Concat(younger))
            Context.ActorSelection(new RootActorPath(worker.Address) / "user" / Name).Tell(Query, Self);
        if (state.Problem is not null || (!state.IsAccepted && Stopwatch.GetElapsedTime(_upSince.Value) > JoinTolerance))
            RoomDepartureActor.Announce(Context, stopping);
        else if (state.IsAccepted && unsettled.Count == 0 && state == before.Hosting)
            _settled = before;
    }

    private (string Node, StoreClaim? Claim) ClaimOf(Member worker) =>
        (AkkaClusterConfig.NodeOf(worker.Roles) ?? worker.Address.ToString(), _claims.GetValueOrDefault(worker.UniqueAddress));
}
