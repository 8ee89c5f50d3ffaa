using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>What the application's users do: they give commands, call endpoints, read and delete rooms, and change their login.</summary>
internal sealed class Users(World world)
{
    private const int MaxRepeats = 3;

    private readonly Moderator _moderator = new(world);
    private readonly double _calls = world.Dice.Rate(0.5);
    private readonly double _keyedCalls = world.Dice.Rate(0.3);
    private readonly double _deletions = world.Dice.Rate(0.1);
    private readonly double _reads = world.Dice.Rate(0.8);
    private readonly double _queries = world.Dice.Pick(0, 0.5, 1);
    private readonly double _logins = world.Dice.Rate(0.3);

    public List<Page> Pages { get; } = [];

    public IEnumerable<Reader> Readers => Pages.SelectMany(page => page.Readers);

    public void Arrive() =>
        Pages.AddRange(Enumerable.Range(1, world.Settings.IsAboutAccess ? 3 : world.Dice.Between(1, 3)).Select(number => new Page(world, number)));

    public void Act()
    {
        var dice = world.Dice;
        if (world.Settings.IsAboutAccess && dice.Chance(0.7))
        {
            _moderator.Act();
            return;
        }

        var page = dice.Pick(Pages);
        if (dice.Chance(_logins))
            world.Scheduler.After(dice.Spread(1, 300), machine: null, page.ChangeLogin);
        if (dice.Chance(_reads))
            world.Scheduler.After(dice.Spread(1, 300), machine: null, () => world.Scheduler.Spawn(() => ReadAsync(dice.Pick(world.Settings.Rooms))));
        world.Scheduler.Spawn(
            dice.Chance(_deletions) ? () => DeleteAsync(dice.Pick(world.Settings.Rooms))
            : dice.Chance(_calls) ? () => CallAsync(world.Plans.New(Way.Call))
            : dice.Chance(_keyedCalls) ? () => CallOnceAsync(world.Plans.New(Way.KeyedCall))
            : () => page.CommandAsync(world.Plans.New(Way.Command)));
    }

    /// <returns>Whether the call has succeeded.</returns>
    public Task<bool> CallAsync(Plan plan, Instance? on = null) => RunAsync(on, async instance =>
    {
        world.Journal.Note($"{instance} calls {plan.Describe()}");
        try
        {
            world.Ledger.NoteReply(instance, plan, await instance.Room(plan.Room).AsServer().CallAsync(PlanRoom.CallOf(plan)));
        }
        catch (RoomException failure) when (!failure.MayHaveHappened && !instance.IsDead)
        {
            world.Ledger.NoteDenial(plan);
            throw;
        }
    });

    /// <summary>Reads a room, and checks that it shows all that was durable when the read began.</summary>
    public Task<bool> ReadAsync(RoomKey room, Instance? on = null) => RunAsync(on, async instance =>
    {
        if (!instance.Member!.MayAct && instance.Runtime.Types.FindLive(room) is not null)
            world.Paths.Add(RarePath.ReadWithoutLease);
        var durable = world.Ledger[room].Length;
        var (isQuery, target) = (world.Dice.Chance(_queries), instance.Room(room).AsServer());
        world.Journal.Note($"{instance} {(isQuery ? "queries" : "reads")} {room}");
        try
        {
            world.Ledger.NoteRead(instance, room, durable, isQuery ? (await target.CallAsync(new Query())).Run : await target.CallAsync(new Peek()));
        }
        catch (RoomException failure) when (isQuery && failure.MayHaveHappened && !instance.IsDead)
        {
            world.Scheduler.Fail($"A query may have happened: {failure.Message}");
            throw;
        }
    });

    public Task<bool> DeleteAsync(RoomKey room, Instance? on = null) => RunAsync(on, instance =>
    {
        world.Journal.Note($"{instance} deletes {room}");
        world.Ledger[room].DeletionsAsked++;
        return instance.Room(room).AsServer().DeleteAsync();
    });

    /// <summary>Repeats a request with its key, also after a success, as a client does whose response was lost.</summary>
    private async Task CallOnceAsync(Plan plan)
    {
        world.Journal.Note($"a client requests {plan.Describe()}");
        for (var repeats = world.Dice.Between(1, MaxRepeats); repeats > 0 && world.Weather.IsStormy; repeats--)
        {
            var request = RunAsync(on: null, async instance =>
                world.Ledger.NoteReply(instance, plan, await instance.Room(plan.Room).AsServer().CallOnceAsync(PlanRoom.CallOf(plan), $"key-{plan.Id}")));
            await Task.WhenAny(request, world.Scheduler.DelayAsync(world.Dice.Spread(5, 5000)));
        }
    }

    /// <summary>Runs code on an instance, or on any one if that is missing or dead.</summary>
    private Task<bool> RunAsync(Instance? on, Func<Instance, Task> code) =>
        (on is { IsDead: false } ? on : world.Cluster.AnyInstance()) is { } instance ? instance.TryRunAsync(() => code(instance)) : Task.FromResult(false);
}
