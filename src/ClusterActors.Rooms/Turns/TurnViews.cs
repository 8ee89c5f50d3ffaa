using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Turns;

/// <summary>Computes the views of a turn of the kind <see cref="TurnKind.View"/>.</summary>
/// <remarks>Viewers who see the same get the same <see cref="TopicValue"/>, so they share its bytes and everything that is made of them.</remarks>
internal sealed class TurnViews(RoomContext context, RoomType roomType, RoomTurn turn)
{
    private readonly List<TopicValue> _distinct = new(1);

    /// <summary>Returns the failures for the topics of a turn that has not ended in time.</summary>
    public static Dictionary<string, TopicValue> Abandoned(RoomTurn turn) =>
        Failed(turn, $"The view of {turn.Key} has not returned within RoomOptions.CallTimeout.");

    /// <summary>Returns the same failure for all topics of a turn.</summary>
    public static Dictionary<string, TopicValue> Failed(RoomTurn turn, string problem) =>
        turn.Topics.ToDictionary(topic => topic, _ => TopicValue.Of(new RoomException(RoomError.Failed, problem)), StringComparer.Ordinal);

    /// <summary>Returns the value of each topic, or the failure that ends its watches.</summary>
    public Dictionary<string, TopicValue> Compute()
    {
        Dictionary<string, TopicValue> values = new(turn.Topics.Length, StringComparer.Ordinal);
        foreach (var topic in turn.Topics)
            values[topic] = turn.Access?.Check(topic) ?? ViewOf(topic);
        return values;
    }

    private TopicValue ViewOf(string topic)
    {
        if (roomType.View!.IgnoresViewer && _distinct is [var only])
            return only;
        var value = Run(topic);
        for (var index = _distinct.Count - 1; index >= Math.Max(0, _distinct.Count - TopicValue.MaxShared); index--)
        {
            if (value.IsSameAs(_distinct[index]) && value.IsDenial == _distinct[index].IsDenial)
                return _distinct[index];
        }

        _distinct.Add(value);
        return value;
    }

    private TopicValue Run(string topic)
    {
        try
        {
            var json = roomType.View!.Write(turn.Room!, Topics.ViewerOf(topic), context.Types.Published);
            var maxBytes = Math.Max(context.Options.MaxStateBytes, context.Options.MaxCallBytes);
            if (json.Length <= maxBytes)
                return new TopicValue(json);
            var problem = $"The view of {turn.Key} has {json.Length} bytes; the limit is {maxBytes} (RoomOptions.MaxStateBytes). "
                + "Show less, or keep a growing list in the history.";
            context.Monitor.Failed(roomType, turn.Key.Id, "view", problem);
            return TopicValue.Of(new RoomException(RoomError.Refused, problem) { Code = "too-large" });
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            return TopicValue.Of(refusal);
        }
        catch (Exception thrown)
        {
            var failure = ThrownExceptions.Readable(thrown, "The view");
            context.Monitor.Failed(roomType, turn.Key.Id, "view", failure);
            var error = OutOfMemory.HasCaused(thrown) ? RoomError.Overloaded : RoomError.Failed;
            return TopicValue.Of(new RoomException(error, $"The view of {turn.Key} threw {failure.GetType().Name}: {failure.Message}"));
        }
    }
}
