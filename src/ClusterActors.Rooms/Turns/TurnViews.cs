using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Turns;

/// <summary>Computes the views and the watched queries of a turn of the kind <see cref="TurnKind.View"/>.</summary>
/// <remarks>Viewers who see the same get the same <see cref="TopicValue"/>, so they share its bytes and everything that is made of them.</remarks>
internal sealed class TurnViews(RoomContext context, RoomType roomType, RoomTurn turn)
{
    private readonly List<TopicValue> _distinct = new(1);

    /// <summary>Returns the failures for the topics of a turn that has not ended in time.</summary>
    public static Dictionary<string, TopicValue> Abandoned(RoomTurn turn) =>
        Failed(turn, $"The view {(turn.Queries is null ? "" : "or a watched query ")}of {turn.Key} has not returned within RoomOptions.CallTimeout.");

    /// <summary>Returns the same failure for all topics of a turn.</summary>
    public static Dictionary<string, TopicValue> Failed(RoomTurn turn, string problem) => turn.Topics
        .Concat(turn.Queries?.Topics.Keys ?? [])
        .ToDictionary(topic => topic, _ => TopicValue.Of(new RoomException(RoomError.Failed, problem)), StringComparer.Ordinal);

    /// <summary>Returns the value of each topic, or the failure that ends its watches. It leaves out the queries whose results are the same.</summary>
    public Dictionary<string, TopicValue> Compute()
    {
        Dictionary<string, TopicValue> values = new(turn.Topics.Length, StringComparer.Ordinal);
        foreach (var topic in turn.Topics)
            values[topic] = turn.Access?.Check(topic) ?? ViewOf(topic);
        if (turn.Queries is { Topics.IsEmpty: true })
            turn.Object.Queries = null;
        else if (turn.Queries is { } update)
            (turn.Object.Queries ??= new(context, roomType)).Update(turn, update, values);
        return values;
    }

    /// <summary>Runs a watched query.</summary>
    public TopicValue ResultOf(QueryTopic query)
    {
        return roomType.MethodsByName.GetValueOrDefault(query.Name) is { CanBeWatched: true } method
            ? Run($"query {method.Name}", Compute)
            : TopicValue.Of(QueryTopic.Unknown(query.Name));

        TopicValue Compute() => new(method.WriteResult(turn.Room!, query.Arguments, context.Types.Published, turn.Cancellation), Code: QueryTopic.ResultMark);
    }

    private TopicValue ViewOf(string topic)
    {
        if (roomType.View!.IgnoresViewer && _distinct is [var only])
            return only;
        var value = Run("view", () => new(roomType.View.Write(turn.Room!, Topics.ViewerOf(topic), context.Types.Published)));
        for (var index = _distinct.Count - 1; index >= Math.Max(0, _distinct.Count - TopicValue.MaxShared); index--)
        {
            if (value.IsSameAs(_distinct[index]) && value.IsDenial == _distinct[index].IsDenial)
                return _distinct[index];
        }

        _distinct.Add(value);
        return value;
    }

    private TopicValue Run(string what, Func<TopicValue> compute)
    {
        try
        {
            var value = compute();
            var maxBytes = Math.Max(context.Options.MaxStateBytes, context.Options.MaxCallBytes);
            if (value.Bytes.Length <= maxBytes)
                return value;
            var problem = $"The {what} of {turn.Key} has {value.Bytes.Length} bytes; the limit is {maxBytes} (RoomOptions.MaxStateBytes). "
                + "Show less, or page through a growing list in a table or the history.";
            context.Monitor.Failed(roomType, turn.Key.Id, "view", problem);
            return TopicValue.Of(new RoomException(RoomError.Refused, problem) { Code = "too-large" });
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            return TopicValue.Of(refusal);
        }
        catch (RefusedException unknown) when (unknown.Status == RoomStatus.Unknown)
        {
            return TopicValue.Of(new RoomException(RoomError.Unknown, unknown.Message));
        }
        catch (Exception thrown)
        {
            var failure = ThrownExceptions.Readable(thrown, $"The {what}");
            context.Monitor.Failed(roomType, turn.Key.Id, "view", failure);
            var error = OutOfMemory.HasCaused(thrown) ? RoomError.Overloaded : RoomError.Failed;
            return TopicValue.Of(new RoomException(error, $"The {what} of {turn.Key} threw {failure.GetType().Name}: {failure.Message}"));
        }
    }
}
