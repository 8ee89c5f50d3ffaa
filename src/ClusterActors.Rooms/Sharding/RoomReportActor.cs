using System.Buffers;
using System.Text;
using Akka.Actor;
using ClusterActors.Membership.Leases;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Reports this worker's rooms and activity to a <see cref="RoomSurveyActor"/> on any member. It has no children and no state.</summary>
/// <remarks>
/// Managers have no serializer for rooms, so both directions use byte arrays. A query is one byte that asks for the stored
/// state, followed by an action from 80 to 83. The report is JSON in parts of <see cref="PartBytes"/>, of which the last is shorter.
/// </remarks>
internal sealed class RoomReportActor : UntypedActor
{
    private sealed record Ready(IActorRef To, string Json) : INoSerializationVerificationNeeded;

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "room-reports";

    /// <summary>Fits into a frame of Akka.Remote.</summary>
    public const int PartBytes = 100_000;

    private readonly RoomOperations? _operations;
    private readonly ActivityReports _activity;
    private readonly string _node;

    public RoomReportActor(RoomOperations? operations, ActivityReports activity, string node)
    {
        _operations = operations;
        _activity = activity;
        _node = node;
    }

    public static Props Props(RoomOperations? operations, ActivityReports activity, string node) =>
        Akka.Actor.Props.Create(() => new RoomReportActor(operations, activity, node));

    /// <summary>Encodes a query.</summary>
    public static byte[] Query(Message request, bool readsStore)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([readsStore ? (byte)1 : (byte)0]);
        MessageWriter.Write(output, request);
        return output.WrittenSpan.ToArray();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case byte[] { Length: > 1 } query when MessageReader.TryRead(query.AsSpan(1), out var read, out _):
                if (read is ActivityRequest activity)
                    Self.Tell(new Ready(Sender, _activity.Create(activity).ToJson()));
                else if (_operations is not null)
                    Report(_operations, read, readsStore: query[0] == 1, Sender);
                break;
            case Ready ready:
                var json = Encoding.UTF8.GetBytes(ready.Json);
                for (var start = 0; start <= json.Length; start += PartBytes)
                    ready.To.Tell(json[start..Math.Min(start + PartBytes, json.Length)]);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Report(RoomOperations operations, Message? request, bool readsStore, IActorRef survey)
    {
        var hasLease = MemberLease.Of(Context.System).IsHeld;
        switch (request)
        {
            case RoomsRequest rooms:
                RoomReports.OfAsync(operations, _node, hasLease, rooms, readsStore).PipeTo(Self, success: view => new Ready(survey, view.ToJson()));
                break;
            case JobsRequest when !hasLease:
                Self.Tell(new Ready(survey, JobsView.Failed(FailureCode.Unreachable, $"The worker {_node} has no lease from the leader. Try again.").ToJson()));
                break;
            case JobsRequest jobs:
                JobOperations.RunAsync(operations, jobs).PipeTo(Self, success: view => new Ready(survey, view.ToJson()));
                break;
            case ProjectionsRequest projections:
                ProjectionOperations.RunAsync(operations.Context, operations.Features.Projections, projections)
                    .PipeTo(Self, success: view => new Ready(survey, view.ToJson()));
                break;
            default:
                Unhandled(request);
                break;
        }
    }
}
