using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>What all objects of one room on one connection share. Thread-safe.</summary>
internal sealed class SharedRoom
{
    private readonly Lock _gate = new();
    private readonly HashSet<ViewProgress> _watches = [];

    public SharedRoom() => Lane = new(this);

    public RoomLane Lane { get; }

    public ViewProgress[] GetWatches()
    {
        lock (_gate)
            return [.. _watches];
    }

    public void Add(ViewProgress watch)
    {
        lock (_gate)
            _watches.Add(watch);
    }

    public void Remove(ViewProgress watch)
    {
        lock (_gate)
            _watches.Remove(watch);
    }
}

/// <summary>The rooms of one connection. It forgets a room that has no object, call or watch any more. Thread-safe.</summary>
internal sealed class RoomClient
{
    private const int MinSweepCount = 64;

    private static readonly ConditionalWeakTable<HubConnection, RoomClient> Clients = [];

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Type, string? Id), WeakReference<SharedRoom>> _rooms = [];
    private int _sweepCount = MinSweepCount;

    private RoomClient(HubConnection connection)
    {
        Connection = connection;
        Channel = new(connection);
        Calls = new(Channel, TimeProvider.System);
    }

    public HubConnection Connection { get; }

    public RoomChannel Channel { get; }

    public CommandQueue Calls { get; }

    public static RoomClient Of(HubConnection connection)
    {
        RoomWire.UseRoomObjects(connection);
        return Clients.GetValue(connection, key => new(key));
    }

    public SharedRoom GetRoom(string type, string? id)
    {
        lock (_gate)
        {
            if (_rooms.TryGetValue((type, id), out var known) && known.TryGetTarget(out var room))
                return room;
            if (_rooms.Count >= _sweepCount)
                Sweep();
            _rooms[(type, id)] = new(room = new());
            return room;
        }
    }

    private void Sweep()
    {
        foreach (var (key, room) in _rooms)
        {
            if (!room.TryGetTarget(out _))
                _rooms.Remove(key);
        }

        _sweepCount = Math.Max(MinSweepCount, 2 * _rooms.Count);
    }
}
