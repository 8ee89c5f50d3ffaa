using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Turns;

/// <summary>Computes the views of a turn of the kind <see cref="TurnKind.View"/>.</summary>
internal static class TurnViews
{
    /// <summary>Returns the failures for the topics of a turn that has not ended in time.</summary>
    public static Dictionary<string, TopicValue> Abandoned(RoomTurn turn) => turn.Topics.ToDictionary(
        topic => topic,
        _ => TopicValue.Of(new RoomException(RoomError.Failed, $"The view of {turn.Key} has not returned within RoomOptions.CallTimeout.")),
        StringComparer.Ordinal);

    /// <summary>Returns the view of a topic, or the failure that ends its watches.</summary>
    public static TopicValue Compute(RoomContext context, RoomType roomType, RoomTurn turn, string topic)
    {
        try
        {
            var json = roomType.View!.Write(turn.Room!, Topics.ViewerOf(topic), context.Types.Published);
            var maxBytes = Math.Max(context.Options.MaxStateBytes, context.Options.MaxCallBytes);
            if (json.Length <= maxBytes)
                return new TopicValue(json);
            var problem = $"The view of {turn.Key} has {json.Length} bytes; the limit is {maxBytes} (RoomOptions.MaxStateBytes). "
                + "Show less, or keep a growing list in the history.";
            context.Monitor!.Failed(roomType, turn.Key.Id, "view", problem);
            return TopicValue.Of(new RoomException(RoomError.Refused, problem) { Code = "too-large" });
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            return TopicValue.Of(refusal);
        }
        catch (Exception thrown)
        {
            var failure = ThrownExceptions.Readable(thrown, "The view");
            context.Monitor!.Failed(roomType, turn.Key.Id, "view", failure);
            return TopicValue.Of(new RoomException(RoomError.Failed, $"The view of {turn.Key} threw {failure.GetType().Name}: {failure.Message}"));
        }
    }
}
