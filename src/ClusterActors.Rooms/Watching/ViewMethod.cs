using System.Reflection;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Watching;

/// <summary>Runs the <see cref="IRoomView{TView}.View"/> of a room type.</summary>
/// <param name="type">The type of the view.</param>
internal sealed class ViewMethod(Type type)
{
    private readonly Func<Room, string?, PublishedJson, byte[]> _write = typeof(ViewMethod)
        .GetMethod(nameof(Write), BindingFlags.NonPublic | BindingFlags.Static)!
        .MakeGenericMethod(type)
        .CreateDelegate<Func<Room, string?, PublishedJson, byte[]>>();

    public Type Type => type;

    /// <summary>Returns the failures for the topics of a turn that has not ended in time.</summary>
    public static Dictionary<string, TopicValue> Abandoned(RoomTurn turn) => turn.Topics.ToDictionary(
        topic => topic,
        _ => TopicValue.Of(new RoomException(RoomError.Failed, $"The view of {turn.Key} has not returned within RoomOptions.CallTimeout.")),
        StringComparer.Ordinal);

    /// <summary>Returns the view of a topic, or the failure that ends its watches.</summary>
    public TopicValue Compute(RoomRuntime runtime, RoomType roomType, RoomTurn turn, string topic)
    {
        try
        {
            var json = _write(turn.Room!, Topics.ViewerOf(topic), runtime.Published);
            var maxBytes = Math.Max(runtime.Options.MaxStateBytes, runtime.Options.MaxCallBytes);
            if (json.Length <= maxBytes)
                return new TopicValue(json);
            var problem = $"The view of {turn.Key} has {json.Length} bytes; the limit is {maxBytes} (RoomOptions.MaxStateBytes). "
                + "Show less, or keep a growing list in the history.";
            runtime.Monitor!.Failed(roomType, turn.Key.Id, "view", problem);
            return TopicValue.Of(new RoomException(RoomError.Refused, problem) { Code = "too-large" });
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            return TopicValue.Of(refusal);
        }
        catch (Exception thrown)
        {
            var failure = ThrownExceptions.Readable(thrown, "The view");
            runtime.Monitor!.Failed(roomType, turn.Key.Id, "view", failure);
            return TopicValue.Of(new RoomException(RoomError.Failed, $"The view of {turn.Key} threw {failure.GetType().Name}: {failure.Message}"));
        }
    }

    private static byte[] Write<TView>(Room room, string? viewer, PublishedJson json) => json.WriteView(((IRoomView<TView>)room).View(viewer));
}
