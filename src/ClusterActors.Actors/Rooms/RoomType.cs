using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Akka.Actor;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Rooms;

/// <summary>What a worker has done with one room type since it started.</summary>
/// <param name="Type">The room type.</param>
/// <param name="Live">The rooms that are in memory now.</param>
/// <param name="Calls">The calls that have run here.</param>
/// <param name="Failures">The calls, alarms, timers, starts, saves and published messages that have failed here.</param>
/// <param name="Duration">The total time of the calls, from their start to their reply.</param>
internal sealed record RoomTypeCounts(string Type, int Live, long Calls, long Failures, TimeSpan Duration);

/// <summary>A room in this worker's memory. Its actor writes the fields, and any thread reads them.</summary>
internal sealed class LiveRoom(IActorRef actor)
{
    private long _lastUsed = Environment.TickCount64;
    private long _nextDue = long.MaxValue;

    public IActorRef Actor => actor;

    /// <summary>The time since the last call or alarm.</summary>
    public TimeSpan IdleFor => TimeSpan.FromMilliseconds(Environment.TickCount64 - Volatile.Read(ref _lastUsed));

    /// <summary>When the next alarm or timer is due, in Unix milliseconds; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDue
    {
        get => Volatile.Read(ref _nextDue);
        set => Volatile.Write(ref _nextDue, value);
    }

    public void NoteUse() => Volatile.Write(ref _lastUsed, Environment.TickCount64);
}

/// <summary>A room type on one worker: how to create and call its rooms, which of them are live, and their counters. Thread-safe.</summary>
internal sealed class RoomType
{
    private readonly ObjectFactory _factory;
    private readonly JsonTypeInfo _state;
    private long _calls;
    private long _failures;
    private long _ticks;
    private volatile bool _stateReadsBack;

    public RoomType(RoomClass room, JsonSerializerOptions json)
    {
        Name = room.Name;
        Class = room.Type;
        NeedsServices = room.Type.GetConstructors().Any(constructor => constructor.GetParameters().Length > 0);
        MethodsByName = room.Calls.ToFrozenDictionary(call => call.Key, call => RoomMethod.Create(call.Key, call.Value, json), StringComparer.Ordinal);
        MethodsByCall = MethodsByName.Values.ToFrozenDictionary(method => method.Call.Type);
        _factory = ActivatorUtilities.CreateFactory(room.Type, []);
        _state = json.GetTypeInfo(room.State);
    }

    public string Name { get; }

    public Type Class { get; }

    /// <summary>Whether the constructor has parameters, so that an object needs a scope.</summary>
    public bool NeedsServices { get; }

    public FrozenDictionary<string, RoomMethod> MethodsByName { get; }

    public FrozenDictionary<Type, RoomMethod> MethodsByCall { get; }

    /// <summary>The live rooms by id.</summary>
    public ConcurrentDictionary<string, LiveRoom> Live { get; } = new(StringComparer.Ordinal);

    public RoomTypeCounts Counts =>
        new(Name, Live.Count, Volatile.Read(ref _calls), Volatile.Read(ref _failures), TimeSpan.FromTicks(Volatile.Read(ref _ticks)));

    public Room Create(IServiceProvider services) => (Room)_factory(services, null);

    /// <summary>Deserializes a state. Returns <see langword="null"/>, which stands for the initial state, if there is no JSON.</summary>
    public object? ReadState(byte[]? json) =>
        json is null ? null : JsonSerializer.Deserialize(json, _state) ?? throw new JsonException("The state is null.");

    /// <summary>Serializes a state. The first one is also read back, so that a type that JSON cannot create is never stored.</summary>
    public byte[] WriteState(object state)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(state, _state);
        if (!_stateReadsBack)
            _stateReadsBack = ReadState(json) is not null;
        return json;
    }

    public void CountCall(TimeSpan duration)
    {
        Interlocked.Increment(ref _calls);
        Interlocked.Add(ref _ticks, duration.Ticks);
    }

    public void CountFailure() => Interlocked.Increment(ref _failures);
}
