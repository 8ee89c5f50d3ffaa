using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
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

    /// <summary>Returns a call as an object if it may pass by reference, and otherwise as JSON.</summary>
    public SerializedCall Serialize(object call)
    {
        var method = MethodOf(call);
        return method.Call.TryShare(call, context.Options.MaxCallBytes) is { } shared
            ? new SerializedCall(method.Name, shared) { Carrier = method.Call }
            : Write(method, call);
    }

    public SerializedCall Write(RoomMethod method, object call)
    {
        try
        {
            var (json, escaped) = method.Call.WriteCall(call);
            return json.Length > context.Options.MaxCallBytes
                ? throw TooLarge(method, json.Length)
                : new SerializedCall(method.Name, json) { Carrier = method.Call, Escaped = escaped };
        }
        catch (RefusedException refusal)
        {
            throw Failure(RoomError.Failed, $"The call {method.Name} to {Key} was not sent. {refusal.Message}");
        }
        catch (Exception failure) when (OutOfMemory.HasCaused(failure))
        {
            throw Failure(RoomError.Overloaded, $"The call {method.Name} to {Key} was not sent. {OutOfMemory.Problem}");
        }
    }

    public RoomException Failure(RoomError error, string message)
    {
        var failure = new RoomException(error, message);
        context.MonitorOrNull?.CallFailed(type.Name, id, failure);
        return failure;
    }

    private RoomException TooLarge(RoomMethod method, int bytes)
    {
        var limit = context.Options.MaxCallBytes;
        return new InvalidInput(InvalidInput.TooLarge, $"The call has {bytes} bytes; the limit is {limit}.")
            .Mark(Failure(RoomError.TooLarge, $"The call {method.Name} to {Key} has {bytes} bytes; RoomOptions.MaxCallBytes is {limit}."));
    }
}
