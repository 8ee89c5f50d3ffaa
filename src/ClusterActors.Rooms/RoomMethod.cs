using System.Reflection;
using System.Text.Json;
using ClusterActors.Actors.Rooms.Json;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>Serializes one type of call and runs its handler.</summary>
internal abstract class RoomMethod(string name, JsonCarrier call)
{
    private sealed class WithReply<TCall, TReply>(string name, RoomJson json) : RoomMethod(name, new JsonCarrier(json, typeof(TCall), "call"))
        where TCall : IRoomCall<TReply>
    {
        private readonly JsonCarrier _reply = new(json, typeof(TReply), "reply");

        public override async ValueTask<byte[]> InvokeAsync(Room room, byte[] bytes, CancellationToken cancel) =>
            _reply.Write(await ((IHandle<TCall, TReply>)room).HandleAsync((TCall)Parse(bytes), cancel).ConfigureAwait(false));
    }

    private sealed class WithoutReply<TCall>(string name, RoomJson json) : RoomMethod(name, new JsonCarrier(json, typeof(TCall), "call"))
        where TCall : IRoomCall
    {
        public override async ValueTask<byte[]> InvokeAsync(Room room, byte[] bytes, CancellationToken cancel)
        {
            await ((IHandle<TCall>)room).HandleAsync((TCall)Parse(bytes), cancel).ConfigureAwait(false);
            return [];
        }
    }

    public string Name => name;

    public JsonCarrier Call => call;

    /// <summary>Creates the method for an <c>IHandle</c> interface.</summary>
    public static RoomMethod Create(string name, Type handle, RoomJson json)
    {
        var types = handle.GenericTypeArguments;
        var method = (types.Length == 1 ? typeof(WithoutReply<>) : typeof(WithReply<,>)).MakeGenericType(types);
        return (RoomMethod)Activator.CreateInstance(method, BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions, null, [name, json], null)!;
    }

    /// <summary>Runs the handler and returns its reply as JSON.</summary>
    public abstract ValueTask<byte[]> InvokeAsync(Room room, byte[] bytes, CancellationToken cancel);

    // An unknown argument that is null has no value to lose, so an optional argument can be deployed in one step.
    private object Parse(byte[] bytes)
    {
        var value = call.Read(bytes, out var unknown) ?? throw new JsonException($"The call {name} is null.");
        return unknown?.FirstOrDefault(member => member.Value is not null).Path is { } path
            ? throw new RefusedException(
                RoomStatus.Unknown,
                $"The call has the argument {path}, which the room's worker does not know. Deploy the new argument to all workers before you set it.")
            : value;
    }
}
