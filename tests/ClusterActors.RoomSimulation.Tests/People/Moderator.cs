using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>Removes a user's access while that user reads the history, and later gives it back.</summary>
internal sealed class Moderator(World world)
{
    public void Act()
    {
        var (dice, room) = (world.Dice, world.Settings.Rooms[0]);
        var plan = world.Plans.NewPlain(Way.Call, room);
        var user = world.Ledger[room].Head?.Banned is [var banned, ..] ? banned : dice.Pick(Settings.Users);
        plan.Toggles = user;

        // The change that removes the access is the first that the user must not see.
        if (dice.Chance(0.6))
            plan.Appends = 1;
        else
            plan.Edits = dice.Between(1, 1000);
        world.Scheduler.Spawn(() => ReadHistoryAsync(room, user));
        world.Scheduler.Spawn(() => world.Users.CallAsync(plan));
    }

    private Task ReadHistoryAsync(RoomKey room, string user) => world.Cluster.AnyInstance() is not { } instance
        ? Task.CompletedTask
        : instance.TryRunAsync(async () =>
        {
            world.Journal.Note($"{instance} reads the history of {room} for {user}");
            var entries = await instance.Room(room).As(user).ReadHistoryAsync<Line>();
            if (world.Ledger[room].Bans(user))
                world.Paths.Add(RarePath.RemovalDuringRead);
            foreach (var entry in entries)
                world.Ledger.NoteShown(instance, entry.Value.Run, user);
        });
}
