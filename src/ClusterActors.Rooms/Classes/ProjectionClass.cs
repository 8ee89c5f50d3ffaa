using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Classes;

/// <summary>A registered projection, with the calls to the user's class.</summary>
internal abstract class ProjectionClass(string roomType, Type type)
{
    private sealed class For<TState>(string roomType, Type type) : ProjectionClass(roomType, type)
    {
        public override bool RemovesMissing =>
            !Type.GetInterfaceMap(typeof(IRoomProjection<TState>)).TargetMethods.Any(method => method.DeclaringType == typeof(IRoomProjection<TState>));

        public override Task ApplyAsync(IServiceProvider scope, IEnumerable<(string Id, long Version, object? State)> rooms, CancellationToken cancel) =>
            In(scope).ApplyAsync([.. rooms.Select(room => Saved(room.Id, room.Version, room.State))], cancel);

        public override Task RemoveMissingAsync(IServiceProvider scope, long version, CancellationToken cancel) =>
            In(scope).RemoveMissingAsync(version, cancel);

        private static SavedRoom<TState> Saved(string id, long version, object? state) =>
            new(id, version, IsDeleted: state is null, state is null ? default : (TState)state);

        private IRoomProjection<TState> In(IServiceProvider scope) => (IRoomProjection<TState>)scope.GetRequiredService(Type);
    }

    public string RoomType { get; } = roomType;

    public Type Type { get; } = type;

    /// <summary>The name under which it is stored and shown, such as <c>account/AccountRows</c>.</summary>
    public string Name => $"{RoomType}/{Type.Name}";

    /// <summary>A positive number that stands for the name in the alarm index and in the cluster. It is part of the stored format.</summary>
    public long Hash { get; } = (BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{roomType}/{type.Name}"))) & long.MaxValue) | 1;

    /// <summary>Whether the class implements <see cref="IRoomProjection{TState}.RemoveMissingAsync"/>.</summary>
    public abstract bool RemovesMissing { get; }

    /// <exception cref="ArgumentException">The room is invalid, or the class is not a projection of its state.</exception>
    public static ProjectionClass Of(Type roomClass, Type type)
    {
        var room = RoomClass.Of(roomClass);
        var needed = $"IRoomProjection<{room.State.Name}>";
        var states = type.GetInterfaces()
            .Where(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IRoomProjection<>))
            .Select(each => each.GenericTypeArguments[0])
            .ToList();
        if (states.Count == 0)
            throw new ArgumentException($"{type.FullName} is not a projection. For the room {roomClass.Name}, implement {needed}.");
        if (!states.Contains(room.State))
        {
            throw new ArgumentException(
                $"The projection {type.FullName} takes the state {string.Join(" or ", states)}, but the room {roomClass.Name} has the state {room.State}. "
                + $"Implement {needed}, or register the projection for another room.");
        }

        return type.IsAbstract
            ? throw new ArgumentException($"The projection {type.FullName} is abstract. Register a class that can be created.")
            : (ProjectionClass)Activator.CreateInstance(typeof(For<>).MakeGenericType(room.State), room.Name, type)!;
    }

    /// <summary>Calls <see cref="IRoomProjection{TState}.ApplyAsync"/>. The state of a deleted room is <see langword="null"/>.</summary>
    public abstract Task ApplyAsync(IServiceProvider scope, IEnumerable<(string Id, long Version, object? State)> rooms, CancellationToken cancel);

    /// <summary>Calls <see cref="IRoomProjection{TState}.RemoveMissingAsync"/>.</summary>
    public abstract Task RemoveMissingAsync(IServiceProvider scope, long version, CancellationToken cancel);
}
