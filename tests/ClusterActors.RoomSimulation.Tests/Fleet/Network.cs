using System.Buffers;
using System.Text.Json;
using Akka.Actor;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.RoomSimulation.Tests.Application;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>Carries requests and replies between instances in their wire format. It loses, delays, reorders and repeats them.</summary>
internal sealed class Network(World world)
{
    /// <summary>The way of a reply from the instance that has the request to its caller.</summary>
    public sealed record Return(World World, Instance From, Instance Caller, IRoomReplyTarget? Target) : IRoomReplyTarget
    {
        /// <summary>What this attempt has saved, if it has run.</summary>
        public Run? Run { get; set; }

        /// <summary>The room, if the request is the poll of a watch.</summary>
        public RoomKey? Watched { get; init; }

        /// <summary>The room, if it may store only a mark for this attempt.</summary>
        public RoomKey? Marking { get; init; }

        public void OnReply(RoomReply reply)
        {
            if (Target is null || From.IsDead)
                return;
            if (reply.Status == RoomStatus.Retry && Run is not null)
                World.Ledger.NoteDropped(Run);
            if (Marking is { } marking && reply is { IsRecorded: true, Json.Length: > 1024 } && World.Ambushes.Chooses(Moment.ReplyOfMarkedCall))
                World.Ambushes.DelayPastMove(Moment.ReplyOfMarkedCall, marking, Carry);
            else if (From == Caller)
                Deliver(reply);
            else if (Watched is { } room && reply.Json.AsSpan().IndexOf("forbidden"u8) >= 0 && World.Ambushes.Chooses(Moment.DenialOfWatch))
                World.Ambushes.Begin(Moment.DenialOfWatch, From, room, Carry);
            else
                Carry();

            void Carry() => World.Network.Carry(From, Caller, World.Network.Copy(reply), Deliver);
        }

        private void Deliver(RoomReply reply)
        {
            World.Journal.Note($"call: {Caller} gets {reply.Status}{(reply.IsRecorded ? ", recorded," : "")} for #{reply.Id.Sequence}");
            Target!.OnReply(reply);
        }
    }

    private readonly ArrayBufferWriter<byte> _wire = new();

    public void Send(Instance caller, RoomRequest request)
    {
        if (caller.IsDead)
            return;

        world.Journal.Note($"call: {caller} {(request.IsResend ? "resends" : "sends")} #{request.Id.Sequence}, {request.Body.Name} to {request.Room}");

        // Some feeds use up their credit quickly, and some with their first reply.
        if (request.Body is WatchRequest { Poll: var poll } watch && (poll.Feed & 3) is < 2 and var kind)
            request = request with { Body = new WatchRequest(poll with { Credit = (int)kind * 3 * WatchPoll.MinPushBytes }).In(watch.Envelope) };
        if (caller.Member is not { MayAct: true })
        {
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "This worker has no lease."));
        }
        else if (request.ReplyTo is not null && world.Weather.RepeatsMessage())
        {
            // A router replies at most once for each attempt, and a reply speaks for all that became of that attempt. So neither copy gets one.
            var lost = new Return(world, caller, caller, Target: null);
            Route(caller, request with { ReplyTo = lost });
            Route(caller, request with { ReplyTo = lost, IsResend = true });
        }
        else if (world.Cluster.OwnerOf(request.Room)?.Scanners.Contains(request.Room) != true)
        {
            var back = new Return(world, caller, caller, request.ReplyTo)
            {
                Watched = request.Body is WatchRequest ? request.Room : null,
                Marking = request.CanRestart ? request.Room : null,
            };
            if (MomentOf(request) is { } moment && world.Ambushes.Chooses(moment))
                world.Ambushes.DelayPastMove(moment, request.Room, () => Route(caller, request with { ReplyTo = back }));
            else
                Route(caller, request with { ReplyTo = back });
        }
    }

    /// <summary>Passes on a request that has reached an instance without its room, or tells its caller to try again.</summary>
    public void Forward(Instance from, RoomRequest request)
    {
        if (world.Dice.Chance(0.5))
            request.ReplyTo!.OnReply(RoomReply.Of(request, RoomStatus.Retry, "The room is moving."));
        else
            world.Scheduler.After(world.Dice.Spread(5, 500), from.Machine, () => Route(from, request));
    }

    private static void Arrive(Member owner, RoomRequest request)
    {
        if (!owner.Instance.Runtime.Caller.TryDeliver(request))
            owner.Region.Tell(request, ActorRefs.NoSender);
    }

    private Moment? MomentOf(RoomRequest request) => request switch
    {
        { IsResend: true } => null,
        { Body: CallRequest { Name: nameof(Query) } } => Moment.FirstAttemptOfQuery,
        { Body: CallRequest { Name: nameof(Do) or nameof(DoAwaiting), Call.Json: var json } }
            when world.Plans[JsonSerializer.Deserialize<Do>(json, JsonSerializerOptions.Web)!.Plan].Verdicts.TryPeek(out var next) && next == Verdict.Declines
            => Moment.FirstAttemptOfCall,
        _ => null,
    };

    private void Route(Instance from, RoomRequest request)
    {
        if (world.Cluster.OwnerOf(request.Room) is not { } owner)
            Forward(from, request);
        else if (owner.Instance == from)
            Arrive(owner, request);
        else
            Carry(from, owner.Instance, Copy(request) with { ReplyTo = (Return)request.ReplyTo! with { From = owner.Instance } }, copy => Arrive(owner, copy));
    }

    private void Carry<T>(Instance from, Instance to, T message, Action<T> arrive)
    {
        if (world.Scheduler.Now >= Math.Max(from.CutOffUntil, to.CutOffUntil) && !world.Weather.LosesMessage())
            world.Scheduler.After(world.Weather.MessageDelay(), to.Machine, () => arrive(message));
    }

    private RoomRequest Copy(RoomRequest request)
    {
        _wire.ResetWrittenCount();
        RoomCodec.Write(_wire, request, wantsReply: true);
        return ((RoutedRequest)RoomCodec.Read(_wire.WrittenSpan, sender: null)[0]).Request;
    }

    private RoomReply Copy(RoomReply reply)
    {
        _wire.ResetWrittenCount();
        RoomCodec.Write(_wire, shard: 0, reply);
        return ((RoomCodec.ShardReply)RoomCodec.Read(_wire.WrittenSpan, sender: null)[0]).Reply;
    }
}
