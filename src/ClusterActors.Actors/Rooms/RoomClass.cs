using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Protocol;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>What reflection finds in a registered room class. Only the types listed here are ever deserialized.</summary>
/// <param name="Name">The stored name.</param>
/// <param name="Type">The class.</param>
/// <param name="State">The type of its state.</param>
/// <param name="Calls">The <c>IHandle</c> interfaces that it implements, by the name of their call.</param>
internal sealed record RoomClass(string Name, Type Type, Type State, IReadOnlyDictionary<string, Type> Calls)
{
    private const int MaxNameLength = 64;

    /// <exception cref="ArgumentException">The class is not a valid room.</exception>
    public static RoomClass Of(Type type)
    {
        if (type.IsAbstract)
            throw new ArgumentException($"The room {type.FullName} is abstract. Register a class that can be created.");
        var name = type.GetCustomAttribute<RoomAttribute>()?.Name
            ?? throw new ArgumentException($"The room {type.FullName} has no name. Add an attribute such as [Room(\"auction\")].");
        if (name.Length is 0 or > MaxNameLength || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_'))
        {
            throw new ArgumentException(
                $"The name {Wording.Quote(name)} of the room {type.FullName} must have 1-{MaxNameLength} ASCII letters, digits, dots, hyphens or underscores.");
        }

        var room = type;
        while (room.BaseType != typeof(Room))
            room = room.BaseType!;
        return new RoomClass(name, type, room.GenericTypeArguments[0], CallsOf(type));
    }

    private static Dictionary<string, Type> CallsOf(Type room)
    {
        var calls = new Dictionary<string, Type>(StringComparer.Ordinal);
        foreach (var handle in room.GetInterfaces().Where(IsHandle))
        {
            var call = handle.GenericTypeArguments[0];
            var name = call.GetCustomAttribute<RoomCallAttribute>()?.Name ?? call.Name;
            if (call.IsAbstract)
                throw new ArgumentException($"The call {call.FullName} of the room {room.FullName} is abstract. Implement IHandle for each concrete call.");
            if (name.Length is 0 or > MaxNameLength)
                throw new ArgumentException($"The name {Wording.Quote(name)} of the call {call.FullName} must have 1-{MaxNameLength} characters. Set it with [RoomCall].");
            if (!calls.TryAdd(name, handle))
            {
                throw new ArgumentException(
                    $"The calls {calls[name].GenericTypeArguments[0]} and {call} of the room {room.FullName} are both named \"{name}\". Rename one with [RoomCall].");
            }
        }

        return calls;
    }

    private static bool IsHandle(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() is var open && (open == typeof(IHandle<>) || open == typeof(IHandle<,>));
}

/// <summary>Serializes one type of call and runs its handler.</summary>
internal abstract class RoomMethod(string name, JsonTypeInfo call)
{
    private sealed class WithReply<TCall, TReply>(string name, JsonSerializerOptions options) : RoomMethod(name, options.GetTypeInfo(typeof(TCall)))
        where TCall : IRoomCall<TReply>
    {
        private readonly JsonTypeInfo<TReply> _reply = (JsonTypeInfo<TReply>)options.GetTypeInfo(typeof(TReply));

        public override async ValueTask<byte[]> InvokeAsync(Room room, byte[] json, CancellationToken cancel) => JsonSerializer.SerializeToUtf8Bytes(
            await ((IHandle<TCall, TReply>)room).HandleAsync(Parse<TCall>(json), cancel).ConfigureAwait(false), _reply);
    }

    private sealed class WithoutReply<TCall>(string name, JsonSerializerOptions options) : RoomMethod(name, options.GetTypeInfo(typeof(TCall)))
        where TCall : IRoomCall
    {
        public override async ValueTask<byte[]> InvokeAsync(Room room, byte[] json, CancellationToken cancel)
        {
            await ((IHandle<TCall>)room).HandleAsync(Parse<TCall>(json), cancel).ConfigureAwait(false);
            return [];
        }
    }

    public string Name => name;

    public JsonTypeInfo Call => call;

    /// <summary>Creates the method for an <c>IHandle</c> interface.</summary>
    public static RoomMethod Create(string name, Type handle, JsonSerializerOptions options)
    {
        var types = handle.GenericTypeArguments;
        var method = (types.Length == 1 ? typeof(WithoutReply<>) : typeof(WithReply<,>)).MakeGenericType(types);
        return (RoomMethod)Activator.CreateInstance(method, BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions, null, [name, options], null)!;
    }

    /// <summary>Runs the handler and returns its reply as JSON.</summary>
    public abstract ValueTask<byte[]> InvokeAsync(Room room, byte[] json, CancellationToken cancel);

    private TCall Parse<TCall>(byte[] json) =>
        JsonSerializer.Deserialize(json, (JsonTypeInfo<TCall>)call) ?? throw new JsonException($"The call {name} is null.");
}
