using System.Reflection;
using System.Text.Json;
using ClusterActors.Actors.Rooms.Json;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>Serializes one type of call and runs its handler.</summary>
internal abstract class RoomMethod(string name, JsonCarrier call)
{
    private sealed class WithReply<TReply>(string name, RoomHandler handler, RoomJson json) : RoomMethod(name, new JsonCarrier(json, handler.Call, "call"))
    {
        private readonly JsonCarrier _reply = new(json, typeof(TReply), "reply");
        private readonly Func<Room, object, CancellationToken, ValueTask<TReply>> _handle = handler.Compile<ValueTask<TReply>>();

        public override async ValueTask<byte[]> InvokeAsync(Room room, byte[] bytes, CancellationToken cancel) =>
            _reply.Write(await _handle(room, Parse(bytes), cancel).ConfigureAwait(false));
    }

    private sealed class WithoutReply(string name, RoomHandler handler, RoomJson json) : RoomMethod(name, new JsonCarrier(json, handler.Call, "call"))
    {
        private readonly Func<Room, object, CancellationToken, ValueTask> _handle = handler.Compile<ValueTask>();

        public override async ValueTask<byte[]> InvokeAsync(Room room, byte[] bytes, CancellationToken cancel)
        {
            await _handle(room, Parse(bytes), cancel).ConfigureAwait(false);
            return [];
        }
    }

    public string Name => name;

    public JsonCarrier Call => call;

    public static RoomMethod Create(string name, RoomHandler handler, RoomJson json)
    {
        var method = handler.Reply is null ? typeof(WithoutReply) : typeof(WithReply<>).MakeGenericType(handler.Reply);
        return (RoomMethod)Activator.CreateInstance(method, BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions, null, [name, handler, json], null)!;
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
