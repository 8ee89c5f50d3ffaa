using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Diagnostics;
using Akka.Actor;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Types;

/// <summary>What a worker has done with one room type since it started.</summary>
/// <param name="Type">The room type.</param>
/// <param name="Live">The rooms that are in memory now.</param>
/// <param name="Calls">The calls that have run here.</param>
/// <param name="Failures">The calls, alarms, timers, starts, saves and published messages that have failed here.</param>
/// <param name="Duration">The total time of the calls, from their start to their reply.</param>
internal sealed record RoomTypeCounts(string Type, int Live, long Calls, long Failures, TimeSpan Duration);

/// <summary>A room in this worker's memory. Its actor writes the fields, and any thread reads them.</summary>
internal sealed class LiveRoom(IActorRef actor, RoomClock clock)
{
    private long _lastUsed = clock.Uptime;
    private long _nextDue = long.MaxValue;

    // A torn read only distorts one estimate.
    private RecentRate _calls;

    public IActorRef Actor => actor;

    /// <summary>Its right to write its record; <see langword="null"/> until it is loaded.</summary>
    public RoomStorage? Storage { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The time since the last call or alarm.</summary>
    public TimeSpan IdleFor => TimeSpan.FromMilliseconds(clock.Uptime - Volatile.Read(ref _lastUsed));

    /// <summary>When the next alarm or timer is due, as in <see cref="Dispatch.LoadedRoom.NextDue"/>.</summary>
    public long NextDue
    {
        get => Volatile.Read(ref _nextDue);
        set => Volatile.Write(ref _nextDue, value);
    }

    /// <summary>Whether it is loading, or must stay in memory although no call arrives.</summary>
    public bool HasWork { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

    /// <summary>Whether its actor receives no more messages.</summary>
    public bool HasStopped { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Whether it has been used since its load. Only its actor reads this.</summary>
    public bool WasUsed { get; private set; }

    /// <summary>Returns the recent rate of its calls at a value of <see cref="RoomClock.Uptime"/>.</summary>
    public double CallsPerSecond(long now) => _calls.PerSecond(now);

    public void CountCall() => _calls = _calls.Add(clock.Uptime);

    public void NoteUse()
    {
        WasUsed = true;
        Volatile.Write(ref _lastUsed, clock.Uptime);
    }
}

/// <summary>A room type on one worker: how to create and call its rooms, which of them are live, and their counters. Thread-safe.</summary>
internal sealed class RoomType
{
    private long _ticks;

    public RoomType(RoomClass room, RoomCode code)
    {
        Name = room.Name;
        Class = room.Type;
        Code = code;
    }

    /// <summary>Stands for a type whose code this worker does not have. Its rooms can only be deleted.</summary>
    public RoomType(string name) => Name = name;

    public string Name { get; }

    public Type Class { get; } = typeof(Room);

    /// <summary>What is derived from the code of the class. Do not keep its parts, because a <see cref="Hosting.HotReload"/> replaces them.</summary>
    public RoomCode Code { get; set; } = RoomCode.None;

    /// <summary>Reads and writes the states; <see langword="null"/> if the type is not registered.</summary>
    public StateFormat? State => Code.State;

    /// <summary>Computes the views; <see langword="null"/> if its rooms have none.</summary>
    public ViewMethod? View => Code.View;

    /// <inheritdoc cref="RoomAttribute.WatchOnlyIfExists"/>
    public bool WatchOnlyIfExists => Code.WatchOnlyIfExists;

    /// <summary>Whether the constructor has parameters, so that an object needs a scope.</summary>
    public bool NeedsServices => Code.NeedsServices;

    /// <summary>Whether its rooms implement <see cref="IRoomAccess"/>.</summary>
    public bool HasRules => Code.HasRules;

    /// <summary>Whether its rooms are told of their subscribers, and save them.</summary>
    public bool KnowsSubscribers => Code.KnowsSubscribers;

    /// <summary>Whether its rooms have timers, and so must run while they have subscribers. See <see cref="Subscribers.SubscribedRooms"/>.</summary>
    public bool IsStartedBySubscribers => Code.IsStartedBySubscribers;

    public FrozenDictionary<string, RoomMethod> MethodsByName => Code.MethodsByName;

    public FrozenDictionary<Type, RoomMethod> MethodsByCall => Code.MethodsByCall;

    /// <summary>The live rooms by id.</summary>
    public ConcurrentDictionary<string, LiveRoom> Live { get; } = new(StringComparer.Ordinal);

    /// <summary>The rooms that this worker has found in the store. It is created on first use.</summary>
    public FoundRooms Found => field ??= new();

    /// <summary>Counts each call that has run as a success, and each failure apart from the calls.</summary>
    public CallWindow Calls { get; } = new();

    public RoomTypeCounts Counts =>
        new(Name, Live.Count, Calls.Total(CallResult.Success), Calls.Total(CallResult.Error), TimeSpan.FromTicks(Volatile.Read(ref _ticks)));

    /// <summary>Whether this worker's version of the type can handle a request.</summary>
    public bool Handles(RequestBody body) =>
        body is HandlerRequest call ? MethodsByName.ContainsKey(call.Name) : body is not (KeepAliveRequest or UnknownRequest);

    /// <summary>Whether a request is an <see cref="IRoomQuery{TReply}"/> in this worker's version of the type.</summary>
    public bool IsQuery(RequestBody? body) => body is HandlerRequest call && MethodsByName.TryGetValue(call.Name, out var method) && method.IsQuery;

    /// <summary>Returns whether access rules decide about a reader.</summary>
    /// <exception cref="RoomException">The type has rules, and there is no caller.</exception>
    public bool MustCheck(Caller caller) =>
        HasRules && (caller.Kind == CallerKind.None ? throw NoCaller() : caller.Kind == CallerKind.User);

    /// <summary>Returns the refusal of a request that names no caller, although the type has access rules.</summary>
    public RoomException NoCaller() => new(
        RoomError.Refused,
        $"The room {Class.Name} has access rules, and the reference names no caller. Add .As(user) to it, or .AsServer() for the application itself. "
            + "To pass a user on from room to room, add .AsCaller() in each room on the way.")
    {
        Code = RoomException.ForbiddenCode,
        IsDenial = true,
    };

    public Room Create(IServiceProvider services)
    {
        var code = Code;
        var room = (Room)code.Factory!(services, null);
        for (var index = 0; index < code.Tables.Count; index++)
            code.Tables[index].Bind(room, index);
        return room;
    }

    /// <summary>Counts a call between two values of <see cref="RoomClock.Timestamp"/>, and returns its duration.</summary>
    public TimeSpan CountCall(long started, long now)
    {
        var duration = Stopwatch.GetElapsedTime(started, now);
        Calls.Add(now, CallResult.Success, duration);
        Interlocked.Add(ref _ticks, duration.Ticks);
        return duration;
    }

    public void CountFailure(long now) => Calls.AddError(now);
}
