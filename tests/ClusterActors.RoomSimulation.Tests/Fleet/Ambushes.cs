using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>An operation at which a fault is aimed.</summary>
internal enum Moment
{
    // The two steps of a load (R1), when another instance has written last.
    ReadAfterMove,
    FenceAfterMove,

    // The steps of a commit (R6).
    WriteOfKeys,
    AdditionOfEntry,
    AdditionOfProjectionMarker,
    WriteOfRecord,
    RemovalOfEntry,
    Publication,

    // The writes of a history's segment (R4).
    ClaimOfSegment,
    WriteOfSegment,

    // The steps of a load, a flush, a merge and a removal of rows (R22).
    ReadOfRows,
    ClaimOfRows,
    WriteOfRows,
    RemovalOfRows,

    // The first attempt of a call that may change nothing, and the large reply to a resend (R8).
    FirstAttemptOfCall,
    FirstAttemptOfQuery,
    ReplyOfMarkedCall,

    // The commit that removes a user's access, and the reply that reports it to the instance of the user's watches.
    RemovalOfAccess,
    DenialOfWatch,
}

/// <summary>
/// Holds one operation of a room back, takes the room from its instance, and uses the room elsewhere. It then releases the operation, and reads
/// the room. Random faults would rarely take all of these steps in a row.
/// </summary>
internal sealed class Ambushes(World world)
{
    // In milliseconds. The first outlasts the tombstone of a removed segment.
    private const int LongPause = 1500;
    private const int LongestWait = 3000;

    private const int MaxAtOnce = 2;

    // Each but a denial and those of rows is ambushed once. Few runs write segments or marks at all, so those are always among them.
    private readonly HashSet<Moment> _moments = world.Settings.IsAboutAccess
        ? [.. Enum.GetValues<Moment>().Where(IsOfAccess)]
        : [.. Enum.GetValues<Moment>().Where(moment => !IsOfAccess(moment) && (IsOfSegment(moment) || IsOfReceipt(moment) || world.Dice.Chance(0.4)))];

    private readonly bool _overrunsLeases = world.Dice.Chance(0.2);
    private int _running;

    /// <summary>Whether an ambush is in progress.</summary>
    public bool IsBusy => _running > 0;

    private Dice Dice => world.Dice;

    /// <summary>Decides whether an operation is ambushed. If so, the caller must call <see cref="Begin"/> or <see cref="DelayPastMove"/>.</summary>
    public bool Chooses(Moment moment)
    {
        var isRare = (IsOfSegment(moment) && !IsOfRows(moment)) || IsOfReceipt(moment);
        if (!world.Weather.IsStormy || !_moments.Contains(moment) || (_running >= MaxAtOnce && !isRare) || !Dice.Chance(ChanceOf(moment)))
            return false;
        if (moment != Moment.DenialOfWatch && !IsOfRows(moment))
            _moments.Remove(moment);
        _running++;
        world.Paths.Add(moment);
        return true;
    }

    /// <param name="moment">The operation.</param>
    /// <param name="instance">The instance that waits for it.</param>
    /// <param name="room">Its room.</param>
    /// <param name="release">Lets the operation continue.</param>
    public void Begin(Moment moment, Instance instance, RoomKey room, Action release) =>
        world.Scheduler.After(0, machine: null, () => world.Scheduler.Spawn(async () =>
        {
            world.Journal.Note($"fault: the {moment} of {room} by {instance} is held back");

            if (IsOfRows(moment) && Dice.Chance(0.3))
                world.Operator.BackUp();

            // Only a room that runs on can overtake its own denial.
            if (moment != Moment.DenialOfWatch || Dice.Chance(0.4))
                Strike(instance, room);
            List<Task> calls = [];
            await UseElsewhereAsync(moment, instance, room, calls);
            calls.Add(world.Users.ReadAsync(room, instance));
            await world.Scheduler.DelayAsync(Dice.Spread(1, 50));
            world.Journal.Note($"the {moment} of {room} by {instance} continues");
            release();
            await world.Scheduler.DelayAsync(Dice.Spread(1, 50));
            await Task.WhenAll([.. calls, world.Users.ReadAsync(room, Other(instance))]);
            _running--;
        }));

    /// <summary>Holds a message back until its call has been sent again, and its room has moved. The next actor knows only the record.</summary>
    public void DelayPastMove(Moment moment, RoomKey room, Action release) =>
        world.Scheduler.After(0, machine: null, () => world.Scheduler.Spawn(async () =>
        {
            world.Journal.Note($"fault: the {moment} of {room} is held back");
            if (moment != Moment.ReplyOfMarkedCall)
                await world.Scheduler.DelayAsync(Dice.Between(500, 1200));
            world.Cluster.Move(room);
            await world.Scheduler.DelayAsync(moment == Moment.ReplyOfMarkedCall ? LongestWait : Dice.Between(50, 300));
            world.Journal.Note($"the {moment} of {room} continues");
            release();
            _running--;
        }));

    private static bool IsOfReceipt(Moment moment) => moment is Moment.FirstAttemptOfCall or Moment.ReplyOfMarkedCall;

    private static bool IsOfSegment(Moment moment) => moment is Moment.ClaimOfSegment or Moment.WriteOfSegment || IsOfRows(moment);

    private static bool IsOfRows(Moment moment) => moment is >= Moment.ReadOfRows and <= Moment.RemovalOfRows;

    private static bool IsOfAccess(Moment moment) => moment is Moment.RemovalOfAccess or Moment.DenialOfWatch;

    // A frequent operation has a lower chance, so that its ambush is not always at the beginning of a run.
    private static double ChanceOf(Moment moment) => moment switch
    {
        Moment.ReadOfRows => 0.03,
        Moment.WriteOfRecord or Moment.ClaimOfRows or Moment.WriteOfRows or Moment.RemovalOfRows => 0.1,
        Moment.AdditionOfEntry or Moment.RemovalOfEntry or Moment.Publication or Moment.ClaimOfSegment or Moment.RemovalOfAccess => 0.3,
        Moment.DenialOfWatch or Moment.FirstAttemptOfCall or Moment.ReplyOfMarkedCall => 0.9,
        _ => 0.6,
    };

    private void Strike(Instance instance, RoomKey room)
    {
        switch (Dice.Between(1, 8))
        {
            case 1:
                world.Cluster.Kill(instance);
                break;
            case 2:
                world.Cluster.Move(room);
                break;
            case 3 or 4:
                // The operation is only slow, so the room's next turns run before it has ended.
                break;
            default:
                world.Cluster.Evict(instance, Dice.Spread(500, 5000), overruns: _overrunsLeases);
                break;
        }
    }

    private async Task UseElsewhereAsync(Moment moment, Instance instance, RoomKey room, List<Task> calls)
    {
        await WaitForAsync(Dice.Chance(0.5) ? world.Users.ReadAsync(room, Other(instance)) : CallAsync());

        // A late write of a segment does harm only if its entries are gone by then.
        if (IsOfSegment(moment) && Dice.Chance(IsOfRows(moment) ? 0.2 : 0.7))
        {
            await WaitForAsync(world.Users.DeleteAsync(room, Other(instance)));
            await world.Scheduler.DelayAsync(Dice.Pick(300, LongPause, LongPause));
        }
        else if (Dice.Chance(0.3))
        {
            await WaitForAsync(CallAsync());
        }

        Task CallAsync() => world.Users.CallAsync(world.Plans.New(Way.Call, room), Other(instance));

        Task WaitForAsync(Task call)
        {
            calls.Add(call);
            return Task.WhenAny(call, world.Scheduler.DelayAsync(Dice.Spread(LongestWait / 10, LongestWait)));
        }
    }

    private Instance? Other(Instance instance) =>
        world.Cluster.Instances.Find(other => other != instance && !other.IsStopping && other.SilentUntil <= world.Scheduler.Now);
}
