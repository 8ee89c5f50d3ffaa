using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Operations;

/// <summary>Runs only the <c>Initial</c> of a room, for a list. That can read the room's id, the time and services, and change nothing.</summary>
internal sealed class InitialState(RoomContext context, RoomKey key, Room room, IServiceProvider services) : IRoomTurn
{
    public RoomKey Key => key;

    public Room Room => room;

    public bool IsOver => false;

    public string? User => null;

    public DateTimeOffset Now => context.Node.Clock.GetUtcNow();

    public IServiceProvider Services => services;

    public IRoomHistory History => throw Unavailable;

    public IRoomJobs JobsApi => throw Unavailable;

    public ITurnTables Tables => throw Unavailable;

    public IReadOnlyList<Subscriber> Subscribers => [];

    private static InvalidOperationException Unavailable =>
        new("For a list, Initial can use only Id, Now and services. Move the rest to OnStartAsync.");

    /// <summary>Returns a room that has saved no state with its initial one, or with the reason why it has none.</summary>
    public static async Task<InspectedRoom> AddAsync(RoomContext context, RoomType type, InspectedRoom stored)
    {
        var holder = new RoomObject(context, type, stored.Id);
        try
        {
            await using var scope = context.Services.CreateAsyncScope();
            var created = holder.Create();
            IRoomTurn.Running.Value = new InitialState(context, new RoomKey(type.Name, stored.Id), created, scope.ServiceProvider);
            created.Restore(state: null);
            return stored with { State = created.BoxedState };
        }
        catch (Exception failure)
        {
            return stored with { Problem = $"It has saved no state, and its constructor or Initial threw {failure.GetType().Name}: {failure.Message}" };
        }
        finally
        {
            IRoomTurn.Running.Value = null;
            if (holder.NeedsEnd)
                await holder.EndAsync().ConfigureAwait(false);
        }
    }

    public void Save() => throw Unavailable;

    public void Delete() => throw Unavailable;

    public void PublishValue(object? value, Type declared, string? recipient) => throw Unavailable;

    public void Publish(MessageKind messageKind, byte[] payload, string? recipient = null) => throw Unavailable;

    public void RemoveSubscriber(string connectionId) => throw Unavailable;

    public void Send(Type room, string id, IRoomCall call) => throw Unavailable;

    public void Set(string name, TimeSpan delay) => throw Unavailable;

    public void Set(string name, DateTimeOffset due) => throw Unavailable;

    public bool Cancel(string name) => throw Unavailable;

    public DateTimeOffset? Get(string name) => throw Unavailable;

    public void Start(string name, TimeSpan delay, TimeSpan? period = null) => throw Unavailable;

    public bool Stop(string name) => throw Unavailable;
}
