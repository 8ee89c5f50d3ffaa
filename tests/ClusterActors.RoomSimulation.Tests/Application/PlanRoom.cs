using System.Globalization;
using System.Text.Json.Nodes;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Turns;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>The state of every room.</summary>
/// <param name="Runs">The last few runs that have saved it, oldest first.</param>
/// <param name="Banned">The users without access.</param>
internal sealed record Tally(int[] Runs, string[] Banned);

/// <summary>An entry of a history, or a row.</summary>
internal sealed record Line(int Run, string Text);

/// <summary>The reply of a plan, with the id of its run.</summary>
internal sealed record Answer(int Run, string Text)
{
    /// <summary>The text of the reply to a <see cref="Query"/>.</summary>
    public const string OfQuery = "the reply to a query";

    /// <summary>The reply of a run with <see cref="Verdict.Declines"/>.</summary>
    public static Answer Declined { get; } = new(Run: 0, new string('x', 1500));
}

/// <summary>Only reads. The reply is the id of the run that has saved the state, or 0 for the initial state.</summary>
internal sealed record Peek : IRoomCall<int>;

/// <summary>The same as a declared read.</summary>
internal sealed record Query : IRoomQuery<Answer>;

/// <summary>Runs a plan in a handler that cannot await.</summary>
internal sealed record Do(int Plan, int? Stamp = null) : IRoomCall<Answer>;

internal sealed record DoAwaiting(int Plan, int? Stamp = null) : IRoomCall<Answer>;

internal sealed record Tell(int Plan) : IRoomCall;

internal sealed record TellAwaiting(int Plan) : IRoomCall;

/// <summary>A room that does what each <see cref="Plan"/> says, and reports its runs to the ledger.</summary>
internal abstract class PlanRoom(World world, Instance instance) : Room<Tally>, IRoomView<Sight>
{
    [RoomTable("lines")]
    private readonly RoomTable<Line> _lines = new();

    public static IRoomCall<Answer> CallOf(Plan plan, int? stamp = null) => plan.Awaits ? new DoAwaiting(plan.Id, stamp) : new Do(plan.Id, stamp);

    public Sight View(string? viewer) => Sight.Of(State.Runs, viewer);

    public int Handle(Peek call) => State.Runs.LastOrDefault();

    public Answer Handle(Query call) => new(State.Runs.LastOrDefault(), Answer.OfQuery);

    public Answer Handle(Do call)
    {
        var plan = world.Plans[call.Plan];
        return Begin(plan) is var verdict and not Verdict.Declines ? Finish(plan, verdict) : Answer.Declined;
    }

    public async Task<Answer> HandleAsync(DoAwaiting call, CancellationToken cancel)
    {
        var plan = world.Plans[call.Plan];
        var verdict = Begin(plan);
        if (verdict == Verdict.Declines)
            return Answer.Declined;
        await CallChildrenAsync(plan, verdict, cancel);

        // The wait can outlast the call, so it ends with the faults.
        if (world.Weather.IsStormy)
            await Task.Delay(TimeSpan.FromMilliseconds(plan.Delay), instance.Clock, cancel);
        return Finish(plan, verdict);
    }

    public void Handle(Tell call) => Handle(new Do(call.Plan));

    public Task HandleAsync(TellAwaiting call, CancellationToken cancel) => HandleAsync(new DoAwaiting(call.Plan), cancel);

    protected override Tally Initial() => new([], []);

    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        History.Keep(world.Settings.KeptEntries);
        CheckRows();
        return default;
    }

    protected override async ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        var plan = world.Plans[int.Parse(name, CultureInfo.InvariantCulture)];
        world.Ledger.NoteAlarm(instance, plan, Now.ToUnixTimeMilliseconds());

        // A clock that steps makes the alarm later than it was when the room looked.
        var late = Now.ToUnixTimeMilliseconds() - RoomTurn.Current!.Record.Alarms[name].Due;
        if (late > Starts.SuspectAfter + world.Clocks.LargestStep)
            world.Starts.CheckSuspect(instance, plan.Room, UnfinishedTurn.KeyOfAlarm(name), RarePath.SuspectAlarm);
        var verdict = Begin(plan);
        await CallChildrenAsync(plan, verdict, cancel);
        Finish(plan, verdict);
    }

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        world.Starts.CheckSuspect(instance, RoomTurn.Current!.Key, "job:", RarePath.FailedJob);
        return default;
    }

    private static string NameOf(Plan plan) => plan.Id.ToString(CultureInfo.InvariantCulture);

    private async Task CallChildrenAsync(Plan plan, Verdict verdict, CancellationToken cancel)
    {
        try
        {
            var undoes = verdict is Verdict.ThrowsLate or Verdict.RefusesLate;
            var calls = plan.Children.Where(child => child is { Way: Way.InnerCall, Occasion: not (Occasion.Instead or Occasion.ToUndo) });
            foreach (var planned in calls.Concat(plan.Children.Where(child => undoes && child.Occasion == Occasion.ToUndo)))
            {
                var inner = await ChooseAsync(planned, cancel);
                if (plan.Way == Way.Alarm && inner.Runs.Exists(run => run.IsDurable))
                    world.Paths.Add(RarePath.RepeatedCallOfAlarm);
                var call = CallOf(inner, inner.Varies ? ++inner.Calls : null);
                var reply = instance.Room(inner.Room).AsServer().CallAsync(call, cancel);
                var isFromJournal = reply.IsCompleted;
                world.Ledger.NoteReply(instance, inner, await reply);
                if (!isFromJournal && State.Runs is [.., var earlier])
                    world.Ledger.NoteSeen(instance, earlier, "A nested call");
            }
        }
        catch (RoomException failure)
        {
            plan.WasRefused |= failure.Error == RoomError.Refused;
            if (failure.ExceptionType == RoomReply.DivergedType && !instance.IsDead)
                world.Ledger.NoteDiverged(plan, failure);
            throw;
        }
    }

    private async ValueTask<Plan> ChooseAsync(Plan call, CancellationToken cancel)
    {
        if (call.Occasion == Occasion.ToUndo)
            world.Paths.Add(RarePath.UndoneCall);
        if (call.Alternative is not { } other)
            return call;
        if (call.Runs.Concat(other.Runs).Any(run => run.IsDurable))
            world.Paths.Add(call.Occasion == Occasion.ByRead ? RarePath.RepeatedBranch : RarePath.OtherTarget);
        var number = call.Occasion == Occasion.ByRun ? ++call.Choices : (await instance.Room(call.Room).AsServer().CallAsync(new Query(), cancel)).Run;
        return number % 2 == 0 ? call : other;
    }

    private Verdict Begin(Plan plan)
    {
        var verdict = !instance.IsDead && plan.Verdicts.TryDequeue(out var next) ? next : Verdict.Saves;
        world.Ledger.NoteBegun(instance, plan, Caller, verdict);
        if (State.Banned.Contains(Caller))
            world.Scheduler.Fail($"A call runs for a user without access: {plan} for {Caller}.");
        if (plan.Way == Way.Send && RoomTurn.Current!.Request!.IsResend)
            world.Starts.CheckSuspect(instance, plan.Room, "call:", RarePath.SuspectCall);
        if (plan.Way == Way.Call && RoomTurn.Current!.Request!.Body.Envelope?.Key is not null)
            world.Paths.Add(RarePath.RestartedCall);
        if (verdict is Verdict.RefusesEarly or Verdict.ThrowsEarly)
            End(plan, verdict);
        return verdict;
    }

    private static void End(Plan plan, Verdict verdict)
    {
        plan.WasRefused |= verdict is Verdict.RefusesEarly or Verdict.RefusesLate;
        plan.HasFailed |= verdict is Verdict.ThrowsEarly or Verdict.ThrowsLate;
        throw verdict is Verdict.RefusesEarly or Verdict.RefusesLate
            ? Refuse("The plan refuses.", "planned")
            : new InvalidOperationException("The plan fails.");
    }

    // A late verdict comes after all changes, which the room must then drop.
    private Answer Finish(Plan plan, Verdict verdict)
    {
        string[] banned = plan.Toggles is not { } user ? State.Banned
            : State.Banned.Contains(user) ? [.. State.Banned.Where(other => other != user)]
            : [.. State.Banned, user];
        var run = world.Ledger.NewRun(instance, plan, State, banned, Now.ToUnixTimeMilliseconds(), History.Last, saves: verdict == Verdict.Saves);
        (RoomTurn.Current!.Request?.ReplyTo as Network.Return)?.Run = run;
        CheckRows();
        Save(new Tally([.. State.Runs.TakeLast(3), run.Id], banned));
        ChangeHistory(run);
        ChangeRows(run);
        plan.Children.ForEach(BeginChild);
        if (plan.Way == Way.Job)
            Jobs.Stop(NameOf(plan));
        if (plan.Publishes)
            Publish(run.Id);
        if (plan.Deletes)
            Delete();
        if (verdict == Verdict.Overflows)
            return new Answer(run.Id, new string('x', 70_000));
        if (verdict != Verdict.Saves)
            End(plan, verdict);
        return new Answer(run.Id, new string('x', plan.ReplyPadding));
    }

    private void ChangeHistory(Run run)
    {
        var line = new Line(run.Id, new string('x', run.Plan.Padding));
        if (run.Edited > 0 && run.Plan.Erases)
            History.Erase(run.Edited);
        else if (run.Edited > 0)
            History.Replace(run.Edited, line);
        for (var count = 0; count < run.Plan.Appends; count++)
            History.Append(line);
    }

    private void CheckRows()
    {
        if (Run.Differences(_lines.ToDictionary(row => row.Key, row => row.Value.Run), State.Runs is [.., var last] ? world.Ledger[last] : null) is { } text)
            world.Scheduler.Fail($"The rows of a running room are not those of its state: {text}.");
    }

    private void ChangeRows(Run run)
    {
        foreach (var (key, padding) in run.Plan.RowChanges)
        {
            if (key.Length == 0)
                _lines.Clear();
            else if (padding == 0)
                _lines.Remove(key);
            else
                _lines.Put(key, new Line(run.Id, new string('x', padding)));
        }
    }

    private void BeginChild(Plan child)
    {
        IRoomCall call = child.Awaits ? new TellAwaiting(child.Id) : new Tell(child.Id);
        switch (child.Way)
        {
            case Way.Alarm:
                Alarms.Set(NameOf(child), TimeSpan.FromMilliseconds(child.Delay));
                break;
            case Way.Job:
                Jobs.Start(NameOf(child), new Work(child.Id));
                break;
            case Way.Send when child.Room.Type == ClubRoom.Type:
                Send<ClubRoom>(child.Room.Id, call);
                break;
            case Way.Send when instance.Release.MigratesState:
                Send<MigratedAccountRoom>(child.Room.Id, call);
                break;
            case Way.Send:
                Send<AccountRoom>(child.Room.Id, call);
                break;
        }
    }
}

/// <summary>A room without rules. Some releases give it a projection.</summary>
[Room(Type)]
internal sealed class AccountRoom(World world, Instance instance) : PlanRoom(world, instance)
{
    public const string Type = "account";
}

/// <summary>The same room in a release that has changed its state, so that earlier releases cannot read what it saves.</summary>
[Room(AccountRoom.Type)]
internal sealed class MigratedAccountRoom(World world, Instance instance) : PlanRoom(world, instance), IMigrateState
{
    public static int StateVersion => 2;

    public static JsonNode Migrate(JsonNode state, int version) => state;
}

/// <summary>A room with access rules.</summary>
[Room(Type)]
internal sealed class ClubRoom(World world, Instance instance) : PlanRoom(world, instance), IRoomAccess
{
    public const string Type = "club";

    public bool Allows(string? user, RoomAccess access) => !State.Banned.Contains(user);
}
