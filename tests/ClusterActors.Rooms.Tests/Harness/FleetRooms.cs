using ClusterActors.Rooms.Hosting;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

internal static class FleetRooms
{
    /// <summary>For a test whose rooms must keep running. The lease of a <see cref="TestFleet"/> lapses in a stall of under two seconds.</summary>
    public const string LongLease = "authority.lease=5s";

    /// <summary>Returns the worker of a room. A room that is moving for balance, or whose lease has lapsed, is started again first.</summary>
    public static async Task<TestFleetWorker> HostOfAsync(this TestFleet fleet, RoomKey room)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var workers = fleet.Workers.Where(worker => worker.IsRunning).ToList();
        while (true)
        {
            if (workers.Find(worker => ((RoomRuntime)worker.Rooms).Types.IsLive(room)) is { } host)
                return host;
            await ((RoomRuntime)workers[0].Rooms).Caller.WakeAsync(room, token: 0).WaitAsync(limit.Token);
        }
    }
}
