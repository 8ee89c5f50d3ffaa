using System.Diagnostics;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Hubs;

public sealed record Board(long Count, string Draft);

/// <summary>Changes the view without a save, and publishes the same change if that is asked for.</summary>
public sealed record Change(string More, bool Replaces, bool Publishes) : IRoomCall;

public sealed record Append(int Count) : IRoomCall;

[Room("board")]
public sealed class BoardRoom : Room<Board>, IRoomView<Board>
{
    private Board _shown = new(0, "");

    public Board View(string? viewer) => _shown;

    public void Handle(Change change)
    {
        _shown = change.Replaces ? new(_shown.Count + 1, change.More) : _shown with { Draft = _shown.Draft + change.More };
        if (change.Publishes)
            Publish(_shown);
    }

    public void Handle(Append append)
    {
        for (var index = 0; index < append.Count; index++)
            History.Append(new Board(History.Last, "a line of a chat that has about fifty characters"));
    }

    protected override Board Initial() => new(0, "");
}

/// <summary>The hub of <see cref="LiveScenarios"/>.</summary>
public sealed class LiveHub(IRooms rooms, IFleetStore store) : BenchHub
{
    public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) => rooms.Get<BoardRoom>(id).WatchChangesAsync(null, cancel);

    public async Task<int> Subscribe(string id)
    {
        await rooms.Get<BoardRoom>(id).SubscribeAsync(Context);
        return 0;
    }

    /// <returns>The milliseconds that it took.</returns>
    public Task<double> Change(string id, Change change) => TimeAsync(id, change);

    /// <inheritdoc cref="Change"/>
    public Task<double> Append(string id, int count) => TimeAsync(id, new Append(count));

    /// <returns>A number that changes with each write of the room's record.</returns>
    public async Task<int> Version(string id) => (await store.WithReservedKeys().GetAsync($"$rooms/state/board/{id}"))!.Version.GetHashCode();

    /// <returns>The bytes of the managed heap after a full collection.</returns>
    public long Heap() => GC.GetTotalMemory(forceFullCollection: true);

    private async Task<double> TimeAsync(string id, IRoomCall call)
    {
        var started = Stopwatch.GetTimestamp();
        await rooms.Get<BoardRoom>(id).CallAsync(call);
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }
}
