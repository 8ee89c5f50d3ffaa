using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Context;

/// <summary>Serializes the calls to one room, and counts those that cannot be sent.</summary>
internal readonly struct CallWriter(RoomContext context, RoomType type, string id)
{
    private RoomKey Key => new(type.Name, id);

    public RoomMethod MethodOf(object call)
    {
        ArgumentNullException.ThrowIfNull(call);
        return type.MethodsByCall.TryGetValue(call.GetType(), out var method)
            ? method
            : throw Failure(
                RoomError.Unknown,
                $"The room {type.Class.Name} does not handle {call.GetType().Name}. Add a public method Handle that takes that call and returns its reply.");
    }

    public byte[] Write(RoomMethod method, object call)
    {
        try
        {
            var json = method.Call.Write(call);
            return json.Length > context.Options.MaxCallBytes
                ? throw Failure(
                    RoomError.TooLarge,
                    $"The call {method.Name} to {Key} has {json.Length} bytes; RoomOptions.MaxCallBytes is {context.Options.MaxCallBytes}.")
                : json;
        }
        catch (RefusedException refusal)
        {
            throw Failure(RoomError.Failed, $"The call {method.Name} to {Key} was not sent. {refusal.Message}");
        }
    }

    public RoomException Failure(RoomError error, string message)
    {
        var failure = new RoomException(error, message);
        context.Monitor?.CallFailed(type.Name, id, failure);
        return failure;
    }
}
