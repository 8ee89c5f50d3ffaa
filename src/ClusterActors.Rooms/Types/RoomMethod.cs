using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Types;

/// <summary>Serializes one type of call and runs its handler.</summary>
internal abstract class RoomMethod(string name, JsonCarrier call)
{
    private sealed class WithReply<TReply>(string name, RoomHandler handler, RoomJson json) : RoomMethod(name, new JsonCarrier(json, handler.Call, "call"))
    {
        private readonly JsonCarrier _reply = new(json, typeof(TReply), "reply");
        private readonly Func<Room, object, CancellationToken, ValueTask<TReply>> _handle = handler.Compile<ValueTask<TReply>>();
        private Func<Room, object, CancellationToken, TReply>? _run;

        private RoomHandler Handler { get; } = handler;

        public override async ValueTask<RoomReply> InvokeAsync(
            Room room, RoomRequest request, SerializedCall serialized, int? maxShared, CancellationToken cancel)
        {
            object? result = await _handle(room, CallOf(serialized), cancel).ConfigureAwait(false);
            var shared = maxShared is { } limit ? _reply.TryShare(result, limit) : null;
            return new RoomReply(request.Id, RoomStatus.Done, shared is null ? _reply.Write(result) : []) { Shared = shared };
        }

        public override byte[] WriteResult(Room room, byte[] arguments, PublishedJson published, CancellationToken cancel) =>
            published.WriteView((_run ??= Handler.Compile<TReply>())(room, Parse(arguments), cancel));
    }

    private sealed class WithoutReply(string name, RoomHandler handler, RoomJson json) : RoomMethod(name, new JsonCarrier(json, handler.Call, "call"))
    {
        private readonly Func<Room, object, CancellationToken, ValueTask> _handle = handler.Compile<ValueTask>();

        public override async ValueTask<RoomReply> InvokeAsync(
            Room room, RoomRequest request, SerializedCall serialized, int? maxShared, CancellationToken cancel)
        {
            await _handle(room, CallOf(serialized), cancel).ConfigureAwait(false);
            return RoomReply.Of(request, RoomStatus.Done);
        }
    }

    public string Name => name;

    public JsonCarrier Call => call;

    /// <summary>Whether the handler returns a task.</summary>
    public bool CanAwait { get; private set; }

    /// <summary>Whether the call is an <see cref="IRoomQuery{TReply}"/>.</summary>
    public bool IsQuery { get; private set; }

    public bool CanBeWatched => IsQuery && !CanAwait;

    public static RoomMethod Create(string name, RoomHandler handler, RoomJson json)
    {
        var method = handler.Reply is null ? typeof(WithoutReply) : typeof(WithReply<>).MakeGenericType(handler.Reply);
        var created = (RoomMethod)Activator.CreateInstance(
            method, BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions, null, [name, handler, json], null)!;
        created.CanAwait = handler.CanAwait;
        created.IsQuery = handler.IsQuery;
        return created;
    }

    /// <summary>Runs the handler and returns its reply. It is JSON if it may exceed <paramref name="maxShared"/>, or if that is not given.</summary>
    public abstract ValueTask<RoomReply> InvokeAsync(Room room, RoomRequest request, SerializedCall serialized, int? maxShared, CancellationToken cancel);

    /// <summary>Runs a query that <see cref="CanBeWatched"/>, and writes its result as a view is written.</summary>
    public virtual byte[] WriteResult(Room room, byte[] arguments, PublishedJson published, CancellationToken cancel) => throw new UnreachableException();

    private object CallOf(SerializedCall serialized) => serialized.Shared?.Value ?? Parse(serialized.Json);

    // An unknown argument that is null has no value to lose, so an optional argument can be deployed in one step.
    private object Parse(byte[] bytes)
    {
        var value = call.Read(bytes, out var unknown) ?? throw new JsonException($"The call {name} is null.");
        return unknown.FirstOrDefault(member => member.Value is not null).Path is { } path
            ? throw new RefusedException(
                RoomStatus.Unknown,
                $"The call has the argument {path}, which the room's worker does not know. Deploy the new argument to all workers before you set it.")
            : value;
    }
}
