using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Checks the guarantees that must hold at every moment. It compares what callers and readers are told with what the store has written.</summary>
internal sealed class Ledger(World world)
{
    private readonly Dictionary<RoomKey, Timeline> _timelines = world.Settings.Rooms.ToDictionary(room => room, _ => new Timeline());
    private readonly List<Run> _runs = [];

    public IReadOnlyList<Run> Runs => _runs;

    private long Step => world.Scheduler.Steps;

    public Timeline this[RoomKey room] => _timelines[room];

    public Run this[int id] => _runs[id - 1];

    /// <summary>Whether a plan has taken effect, as far as the store can show that.</summary>
    public bool MayHaveHappened(Plan plan) => plan.Runs.Exists(run => run.IsDurable || this[plan.Room].MayHaveHidden(run));

    public void NoteBegun(Instance instance, Plan plan, string? caller, Verdict verdict)
    {
        if (instance.IsDead)
            return;
        world.Journal.Note($"{instance} runs {plan}: {verdict}");
        if (caller != plan.User)
            Fail($"A command runs for the wrong user: {plan.User} has given {plan}, and it runs for {caller}.");
        if (plan.Way == Way.Send && !MayHaveHappened(plan.Parent!))
            Fail($"A one-way call leaves before its commit: {plan}.");
        if (!world.Cluster.IsOwner(instance, plan.Room))
            world.Paths.Add(RarePath.TwoObjectsOfARoom);
    }

    public void NoteAlarm(Instance instance, Plan plan, long now)
    {
        // The clock can be set back between the room's look at it and the handler's.
        var latest = now + world.Clocks.LargestStep;
        if (!instance.IsDead && !world.Clocks.WereWrong && !plan.HasFailed && plan.Parent!.Runs.TrueForAll(run => latest < run.Time + plan.Delay))
            Fail($"An alarm fires early: {plan}.");
    }

    public Run NewRun(Instance instance, Plan plan, Tally before, string[] banned, long time, long lastEntry, bool saves)
    {
        var previous = before.Runs is [.., var last] ? this[last] : null;
        var run = new Run(_runs.Count + 1, plan, previous, Step) { Time = time, Banned = banned, LastEntry = lastEntry };
        _runs.Add(run);
        if (!saves || instance.IsDead)
            return run;
        world.Journal.Note($"{instance} saves {run}");
        if (plan.Deletes && (plan.Runs.Count == 0 || IsRenewed(plan)))
            this[plan.Room].DeletionsAsked++;
        plan.Runs.Add(run);
        return run;
    }

    /// <summary>Checks the reply of a call that has succeeded.</summary>
    /// <param name="instance">The instance that has got it; <see langword="null"/> for a page.</param>
    /// <param name="plan">The call.</param>
    /// <param name="reply">The reply.</param>
    public void NoteReply(Instance? instance, Plan plan, Answer reply)
    {
        if (instance is { IsDead: true })
            return;
        if (reply == Answer.Declined)
        {
            plan.WasDeclined = true;
            plan.Runs.Where(each => each.IsDurable).ToList().ForEach(CheckDenial);
            return;
        }

        var run = this[reply.Run];
        if (run.Plan != plan)
            Fail($"A caller gets another call's reply: {plan} returns {run}.");
        NoteSeen(instance, run.Id, "A caller");
        world.Messages.CheckReply(run);
    }

    /// <summary>Checks the reply of a call that has only read.</summary>
    /// <param name="instance">The instance that has got it.</param>
    /// <param name="room">The room.</param>
    /// <param name="durable">The <see cref="Timeline.Length"/> when the call began.</param>
    /// <param name="reply">The id of a run, or 0 for the initial state.</param>
    public void NoteRead(Instance instance, RoomKey room, int durable, int reply)
    {
        if (instance.IsDead)
            return;
        var run = reply == 0 ? null : this[reply];
        if (run is not null)
            NoteSeen(instance, reply, "A read");
        if (this[room].WasReplaced(run, durable) && !world.Cluster.HasOverrun)
            Fail($"A read is stale: {instance} gets {(object?)run ?? "no state"} from {room}, which had a later state before the read began.");
    }

    /// <summary>Checks a <c>Retry</c> for an attempt that has run. It claims that the run is not durable, and never will be (R3).</summary>
    public void NoteDropped(Run run)
    {
        world.Paths.Add(RarePath.DroppedRun);
        run.WasDropped = true;
        if (run.IsDurable)
            Fail($"A caller gets Retry for a run that is durable: {run}.");
    }

    /// <summary>Checks a failure that claims that nothing has happened. The claim must also hold for the rest of the run.</summary>
    public void NoteDenial(Plan plan)
    {
        plan.WasDenied = true;
        if (plan.WithDescendants().SelectMany(each => each.Runs).FirstOrDefault(run => run.IsDurable) is { } run)
            CheckDenial(run);
    }

    /// <summary>Checks that an inner call of a plan has been taken for another one only if it is one.</summary>
    public void NoteDiverged(Plan plan, RoomException failure)
    {
        world.Paths.Add(RarePath.DivergedRetry);
        var root = plan;
        while (root.Way == Way.InnerCall)
            root = root.Parent!;
        if (!failure.MayHaveHappened || !(root.WithDescendants().Any(each => each.Diverges) || world.Clocks.WereWrong))
            Fail($"A retry fails although it makes the same calls, or hides its first run: {plan}. {failure.Message}");
    }

    /// <summary>Checks the refusal of a command whose room does not exist, and that had taken effect before its attempt began.</summary>
    public void NoteLateNotFound(Plan plan)
    {
        if (!MayRepeat(plan) && !world.Cluster.HasOverrun)
            Fail($"A retry does not find its room, and so gets no reply: {plan}.");
    }

    /// <summary>Checks that something that has left a room is durable.</summary>
    public void NoteSeen(Instance? instance, int id, string by)
    {
        var run = this[id];
        if (run.IsDurable || instance is { IsDead: true })
            return;
        if (this[run.Plan.Room].MayHaveHidden(run))
            NoteDurable(run);
        else
            Fail($"{by} sees what is not durable: {run}.");
    }

    /// <summary>Checks that what a run has saved is durable, and that a user may read it.</summary>
    public void NoteShown(Instance instance, int id, string user)
    {
        var run = this[id];
        NoteSeen(instance, id, "A page");
        if (!instance.IsDead && !this[run.Plan.Room].HasAllowedSince(run, user))
            Fail($"A reader sees what it may not: {instance} shows {run} to {user}.");
    }

    /// <summary>Whether a record bans a user who has access in the stored state.</summary>
    public bool RemovesAccess(RoomKey room, RoomRecord record) =>
        _timelines.TryGetValue(room, out var timeline) && HeadOf(record)?.Banned.Any(user => !timeline.Bans(user)) == true;

    public void NoteWritten(RoomKey room, RoomRecord record)
    {
        if (!_timelines.TryGetValue(room, out var timeline))
            return;
        foreach (var call in record.Relations.Outgoing.Where(call => call.IsSetAside))
        {
            world.Paths.Add(RarePath.SetAsideCall);
            var plan = world.Plans[JsonSerializer.Deserialize<Tell>(call.Json, JsonSerializerOptions.Web)!.Plan];
            plan.HasFailed = true;
            plan.WasRenewed |= call.EffectsSince == OneWayCall.LongAgo;
        }

        foreach (var (name, _) in record.Alarms.Where(alarm => alarm.Value is { IsSetAside: true, SafeUntil: not 0 }))
            world.Plans[int.Parse(name, CultureInfo.InvariantCulture)].WasRenewed = true;
        var head = HeadOf(record);
        world.Journal.Note($"store: {room} is written with {(object?)head ?? "no state"}{RecordText.Of(record)}");
        if (head is null || head != timeline.Head)
            NoteState(room, timeline, head);
        world.Messages.CheckWritten(room, record);
        world.Starts.NoteWritten(record);
    }

    /// <summary>Takes back all that has become durable after a backup.</summary>
    public void NoteRestored(long backupStep)
    {
        foreach (var timeline in _timelines.Values)
            timeline.TakeBack(backupStep);
        foreach (var run in _runs.Where(run => run.DurableSince > backupStep))
            run.DurableSince = 0;
    }

    /// <summary>Whether a plan comes from an inner call of an alarm or a one-way call that an operator may have retried with new keys.</summary>
    private static bool IsRenewed(Plan plan) => plan is { Way: Way.InnerCall, Parent.WasRenewed: true } || (plan.Parent is { } parent && IsRenewed(parent));

    private void Fail(string violation) => world.Scheduler.Fail(violation);

    private Run? HeadOf(RoomRecord record) =>
        record.State is { } state ? this[JsonSerializer.Deserialize<Tally>(state, JsonSerializerOptions.Web)!.Runs[^1]] : null;

    private void NoteState(RoomKey room, Timeline timeline, Run? head)
    {
        // Several runs can share a write, and a deletion can be among them.
        Stack<Run> added = [];
        for (; head is not null && head != timeline.Head; head = head.Previous)
            added.Push(head);
        if (head is null)
            NoteReset(room, timeline);
        if (added.Count > 1)
            world.Paths.Add(RarePath.SeveralRunsInOneWrite);
        foreach (var run in added)
        {
            if (timeline.Runs.Contains(run))
                Fail($"The state of {room} has two histories: it has returned to {run}.");
            timeline.Add(Step, run);
            NoteDurable(run);
        }
    }

    private void NoteReset(RoomKey room, Timeline timeline)
    {
        timeline.LastResetAt = Step;
        if (timeline.Head is null)
            return;
        timeline.Add(Step, run: null);
        if (timeline.Deletions > timeline.DeletionsAsked && (timeline.DeletionsAsked == 0 || !world.Clocks.WereWrong))
            Fail($"The state of {room} is lost: it was deleted {timeline.Deletions} times, and {timeline.DeletionsAsked} deletions were asked for.");
    }

    private void NoteDurable(Run run)
    {
        if (run.IsDurable)
            return;
        run.DurableSince = Step;
        var plan = run.Plan;
        if (!plan.Runs.Contains(run))
            Fail($"A run that has failed is saved: {run}.");
        if (run.WasDropped)
            Fail($"A run is saved after its caller has got Retry: {run}.");
        if (plan.Runs.Count(each => each.IsDurable) > 1 && !MayRepeat(plan))
            Fail($"An effect happens twice: {plan}.");
        if (plan.Alternative is { } other && other.Runs.Exists(each => each.IsDurable) && !MayRepeat(plan) && !MayRepeat(other))
            Fail($"Two runs have taken different branches: {plan} and {other} have both happened.");
        if (plan.Children.Find(child => child.Occasion == Occasion.ToUndo && child.Runs.Exists(each => each.IsDurable) && !MayRepeat(child)) is { } undo)
            Fail($"A run is saved after an earlier one has undone its calls: {run}, after {undo}.");
        if (plan.Way is Way.Send or Way.Alarm or Way.Job && !MayHaveHappened(plan.Parent!))
            Fail($"An effect has no durable cause: {run}, but not {plan.Parent}.");
        if (plan.MustExist && run.Previous is null)
            Fail($"A command has created its room: {run}.");
        if (run.LastEntry != (run.Previous is { } previous ? previous.LastEntry + previous.Plan.Appends : 0))
            Fail($"The history and the state disagree: {run} finds {run.LastEntry} entries.");
        if (plan.Way == Way.Send)
            CheckOrder(plan);
        CheckDenial(run);
    }

    private void CheckDenial(Run run)
    {
        if (run.Plan.WasDeclined && !MayRepeat(run.Plan))
            Fail($"An outcome is false: the caller of {run.Plan} has got the reply of a run that changed nothing, but {run} is durable.");
        var root = run.Plan;
        while (root.Parent is not null)
            root = root.Parent;
        if (root.WasDenied && !MayRepeat(root))
            Fail($"An outcome is false: the caller of {root} was told that nothing has happened, but {run} is durable.");
    }

    private void CheckOrder(Plan send)
    {
        var sender = this[send.Parent!.Room];
        var sent = sender.Runs.SelectMany(run => run.Plan.Children).Where(child => child.Way == Way.Send && child.Room == send.Room).ToList();
        var overtaken = sent.Take(sent.IndexOf(send)).FirstOrDefault(earlier =>
            earlier is { HasFailed: false, WasRefused: false, Awaits: false } && !MayHaveHappened(earlier));
        if (overtaken is not null && !sender.MayHaveDroppedWork && !MayRepeat(send))
            Fail($"One-way calls arrive out of order: {send} has overtaken {overtaken}.");
    }

    /// <summary>Whether the manual permits a repeat: a wrong clock lets keys expire early, and one that swings makes a room forget any call.</summary>
    private bool MayRepeat(Plan plan) =>
        (plan.Way is Way.Command or Way.KeyedCall or Way.InnerCall && world.Clocks.WereWrongSince(plan.IssuedAt))
        || world.Clocks.WereAheadThenBehindSince(plan.IssuedAt)
        || IsRenewed(plan)
        || (plan.Parent is { } parent && MayRepeat(parent));
}
