using ClusterActors.Actors.Worker;

namespace ClusterActors.Rooms.Api;

/// <summary>What the members of a <see cref="Rooms.Room"/> need from the turn that runs its code.</summary>
internal interface IRoomTurn : IRoomAlarms, IRoomTimers
{
    /// <summary>The turn that the calling code belongs to.</summary>
    static AsyncLocal<IRoomTurn?> Running { get; } = new();

    RoomKey Key { get; }

    /// <summary>The user's object, once it has been created.</summary>
    Room? Room { get; }

    bool IsOver { get; }

    /// <summary>The user who has made the turn's request, if there is one.</summary>
    string? User { get; }

    DateTimeOffset Now { get; }

    IRoomHistory History { get; }

    IRoomJobs JobsApi { get; }

    ITurnTables Tables { get; }

    IReadOnlyList<Subscriber> Subscribers { get; }

    /// <summary>The services of a scope that is created on first use, and ends with the turn.</summary>
    IServiceProvider Services { get; }

    /// <summary>Has the state saved when the turn completes.</summary>
    void Save();

    /// <summary>Has the room deleted when the turn completes.</summary>
    void Delete();

    /// <summary>Publishes a value of a declared type, for all subscribers or for one connection.</summary>
    void PublishValue(object? value, Type declared, string? recipient);

    void Publish(MessageKind messageKind, byte[] payload, string? recipient = null);

    void RemoveSubscriber(string connectionId);

    /// <summary>Sends a one-way call when the turn is durable.</summary>
    void Send(Type room, string id, IRoomCall call);
}
