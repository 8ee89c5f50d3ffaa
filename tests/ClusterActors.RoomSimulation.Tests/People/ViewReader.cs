using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.SignalR.Client;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>Watches the view of its user or of a shared viewer, and applies its patches with the code of the .NET client.</summary>
internal sealed class ViewReader(World world, Page page, RoomKey room, string? viewer) : Reader(world, page, room)
{
    private Sight? _view;

    protected override async Task ReadAsync(IRoomRef source, Connection connection, Func<bool> isOpen)
    {
        var document = new ViewDocument();
        await foreach (var change in source.WatchChangesAsync(viewer, connection.ConnectionAborted))
        {
            if (!isOpen())
                return;
            document.Apply(JsonElement.Parse(change.Json));
            _view = document.Read<Sight>(JsonSerializerOptions.Web);
            World.Journal.Note($"{this} shows the runs [{string.Join(", ", _view.Runs)}]");
            Check(_view, connection);

            // A slow page skips versions, so it needs other patches than the pages beside it.
            if (World.Settings.IsAboutAccess && World.Weather.IsStormy && World.Dice.Chance(0.3))
                await Task.Delay(TimeSpan.FromMilliseconds(World.Dice.Spread(10, 1000)), connection.Instance.Clock);
        }
    }

    protected override void Clear() => _view = null;

    protected override string? Difference() => _view?.Runs.SequenceEqual(Timeline.Current.TakeLast(4).Select(run => run.Id)) == true
        ? null
        : $"shows [{string.Join(", ", _view?.Runs ?? [])}], and the room has {(object?)Timeline.Head ?? "no state"}";

    private void Check(Sight view, Connection connection)
    {
        var user = connection.UserIdentifier;
        if (!view.Secrets.SequenceEqual(Sight.Of(view.Runs, viewer ?? user).Secrets))
            World.Scheduler.Fail($"A viewer gets a view that is not its own: {this} shows {{{string.Concat(view.Secrets)}}} to {viewer ?? user}.");
        if (view.Runs is not [.., var last])
            return;
        World.Ledger.NoteShown(connection.Instance, last, user);
        if (World.Ledger[last].Banned.Contains(user))
            World.Scheduler.Fail($"A reader sees what it may not: {this} shows a state that bans {user}.");
    }
}
