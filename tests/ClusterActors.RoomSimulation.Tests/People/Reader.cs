using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Checks;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>A stream of a page. It opens again after each failure and each reconnect.</summary>
internal abstract class Reader(World world, Page page, RoomKey room)
{
    private int _opened;

    protected World World => world;

    protected RoomKey Room => room;

    protected Timeline Timeline => world.Ledger[room];

    /// <summary>Whether the manual allows that it does not catch up by itself.</summary>
    protected virtual bool NeedsReload => false;

    /// <summary>Returns how it differs from its room; <see langword="null"/> if it has caught up, or its user may not read.</summary>
    public string? Lag()
    {
        if (Timeline.Bans(page.User) || Difference() is not { } difference)
            return null;
        if (NeedsReload)
            Reload();
        return $"A page stays behind: {this} {difference}.";
    }

    /// <summary>Forgets what it has, as a page does that is loaded again.</summary>
    public void Reload()
    {
        Clear();
        Open();
    }

    public void Open()
    {
        var opened = ++_opened;
        if (page.Connection is not { } connection)
            return;
        world.Scheduler.After(world.Weather.Latency(), connection.Instance.Machine, () => world.Scheduler.Spawn(async () =>
        {
            bool IsOpen() => opened == _opened && page.Connection == connection && !connection.Instance.IsDead;
            try
            {
                if (IsOpen())
                    await ReadAsync(connection.Instance.Room(room).As(connection.UserIdentifier), connection, IsOpen);
            }
            catch (RoomException failure) when (IsOpen())
            {
                world.Journal.Note($"{this} ends: {failure.Message}");
                if (failure.Code == "trimmed")
                    Clear();
                world.Scheduler.After(world.Dice.Between(500, 3000), machine: null, Open, isStale: () => !IsOpen());
            }
            catch (Exception failure) when (failure is RoomException or OperationCanceledException && !IsOpen())
            {
                // The page has left this stream.
            }
        }));
    }

    public override string ToString() => $"{page}'s {GetType().Name} of {room}";

    protected abstract Task ReadAsync(IRoomRef source, Connection connection, Func<bool> isOpen);

    protected abstract void Clear();

    protected abstract string? Difference();
}
