using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.SignalR.Client;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>Watches a view, and applies its patches with the code of the .NET client.</summary>
internal sealed class ViewReader(World world, Page page, RoomKey room) : Reader(world, page, room)
{
    private Tally? _view;

    protected override async Task ReadAsync(IRoomRef source, Connection connection, Func<bool> isOpen)
    {
        var document = new ViewDocument();
        await foreach (var change in source.WatchChangesAsync(cancellation: connection.ConnectionAborted))
        {
            if (!isOpen())
                return;
            document.Apply(JsonElement.Parse(change.Json));
            _view = document.Read<Tally>(JsonSerializerOptions.Web);
            World.Journal.Note($"{this} shows the runs [{string.Join(", ", _view.Runs)}]");
            if (_view.Runs is [.., var last])
                CheckSeen(last, connection);
            if (_view.Banned.Contains(connection.UserIdentifier))
                World.Scheduler.Fail($"A reader sees what it may not: {this} shows a state that bans {connection.UserIdentifier}.");
        }
    }

    protected override void Clear() => _view = null;

    protected override string? Difference() => _view?.Runs.SequenceEqual(Timeline.Current.TakeLast(4).Select(run => run.Id)) == true
        ? null
        : $"shows [{string.Join(", ", _view?.Runs ?? [])}], and the room has {(object?)Timeline.Head ?? "no state"}";
}
