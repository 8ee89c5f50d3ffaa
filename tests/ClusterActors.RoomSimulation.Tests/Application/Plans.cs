using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>Invents the plans of a run. Each run has its own mix of features.</summary>
internal sealed class Plans(Dice dice, Scheduler scheduler, Settings settings)
{
    private const int MaxDepth = 2;

    private readonly List<Plan> _all = [];
    private readonly double _innerCalls = dice.Rate(0.8);
    private readonly double _sends = dice.Rate(0.8);
    private readonly double _alarms = dice.Rate(0.4);
    private readonly double _jobs = dice.Rate(0.4);
    private readonly double _refusals = dice.Rate(0.5);
    private readonly double _failures = dice.Rate(0.5);
    private readonly double _waits = dice.Rate(0.3);
    private readonly double _appends = dice.Chance(0.6) ? 0.7 : 0;
    private readonly double _edits = dice.Rate(0.6);
    private readonly double _toggles = dice.Rate(0.4);
    private readonly double _deletions = dice.Rate(0.08);
    private readonly double _messages = dice.Rate(0.8);
    private readonly double _largeReplies = dice.Rate(0.3);
    private readonly double _declines = dice.Rate(0.8);
    private readonly double _varying = dice.Rate(0.5);
    private readonly double _undoing = dice.Rate(0.5);
    private readonly double _choices = dice.Rate(0.8);
    private readonly double _existing = dice.Pick(0, 0.2, 0.5);
    private readonly double _overflows = dice.Rate(0.1);
    private readonly int _padding = dice.Pick(0, 2000, 4500);
    private readonly int _rowPadding = settings.IsAboutTables ? dice.Pick(3000, 9000, 60_000) : 0;

    public IReadOnlyList<Plan> All => _all;

    public Plan this[int id] => _all[id - 1];

    /// <summary>Returns a plan that only saves.</summary>
    public Plan NewPlain(Way way, RoomKey room) => Add(way, room, parent: null);

    public Plan New(Way way) => New(way, dice.Between(0, settings.Rooms.Count - 1), parent: null, depth: 0);

    public Plan New(Way way, RoomKey room) => New(way, settings.Rooms.Index().First(each => each.Item == room).Index, parent: null, depth: 0);

    private Plan Add(Way way, RoomKey room, Plan? parent)
    {
        _all.Add(new Plan(_all.Count + 1, way, room, parent, scheduler.Now));
        return _all[^1];
    }

    private Plan New(Way way, int room, Plan? parent, int depth)
    {
        var plan = Add(way, settings.Rooms[room], parent);
        var isBackground = way is Way.Alarm or Way.Job;
        plan.Delay = isBackground || dice.Chance(_waits) ? dice.Spread(1, isBackground ? 8000 : 2500) : 0;
        plan.Appends = !dice.Chance(_appends) ? 0 : _padding == 0 && dice.Chance(0.15) ? 40 : dice.Between(1, 2);
        plan.Padding = _padding;
        plan.Edits = dice.Chance(_edits) ? dice.Between(1, 1000) : 0;
        plan.Erases = dice.Chance(0.5);
        plan.Toggles = plan.Room.Type == ClubRoom.Type && dice.Chance(_toggles) ? dice.Pick(Settings.Users) : null;
        plan.Deletes = dice.Chance(_deletions);
        plan.Publishes = plan.Room.Type == AccountRoom.Type && dice.Chance(_messages);
        plan.Varies = way == Way.InnerCall && dice.Chance(_varying);
        plan.MustExist = way == Way.Command && dice.Chance(_existing);
        plan.Deletes |= plan.MustExist && dice.Chance(0.3);

        // Keys move to a segment in the background from 2 KiB on, and within the commit from 16 KiB on.
        plan.ReplyPadding = way is Way.Command or Way.KeyedCall or Way.InnerCall && dice.Chance(_largeReplies) ? dice.Pick(2100, 2100, 2100, 16_500) : 0;
        if (settings.IsAboutTables)
            plan.RowChanges = [.. Enumerable.Range(0, dice.Between(1, 3)).Select(_ => NewRowChange())];
        if (depth < MaxDepth)
            AddChildren(plan, room, depth + 1, mayAwait: way != Way.Job);

        // The keys of such inner calls matter only in a second run.
        var needsRetry = plan.Children.Exists(child => child.Varies || child.Occasion != Occasion.Always || (way == Way.Alarm && child.Way == Way.InnerCall));
        if (needsRetry && dice.Chance(0.5))
            plan.Verdicts.Enqueue(Verdict.ThrowsLate);
        AddVerdicts(plan, mayRefuse: !isBackground);
        return plan;
    }

    private (string, int) NewRowChange() =>
        dice.Chance(0.02) ? ("", 0) : ($"k{dice.Between(1, 12)}", dice.Chance(0.25) ? 0 : dice.Pick(1, _rowPadding, _rowPadding));

    // A run that would save can be lost in a crash, and the next one can then decide otherwise, as if the goods had sold out meanwhile.
    private void AddVerdicts(Plan plan, bool mayRefuse)
    {
        for (var run = 0; run < 3; run++)
        {
            plan.Verdicts.Enqueue(
                plan.Way == Way.Call && dice.Chance(_declines) ? Verdict.Declines
                : plan.Way == Way.Command && dice.Chance(_overflows) ? Verdict.Overflows
                : mayRefuse && dice.Chance(_refusals) ? dice.Pick(Verdict.RefusesEarly, Verdict.RefusesLate)
                : dice.Chance(_failures) ? dice.Pick(Verdict.ThrowsEarly, Verdict.ThrowsLate)
                : Verdict.Saves);
        }

        if (plan.Verdicts.All(verdict => verdict == Verdict.Saves))
            plan.Verdicts.Clear();
    }

    // Jobs give no keys to the calls that they await, so the manual promises nothing about those.
    private void AddChildren(Plan plan, int room, int depth, bool mayAwait)
    {
        var last = settings.Rooms.Count - 1;
        for (var count = 0; count < 2; count++)
        {
            if (mayAwait && room < last && dice.Chance((plan.Way == Way.Alarm ? 0.6 : _innerCalls) / (count + 1)))
                AddInnerCall(plan, room, depth);
            if (dice.Chance(_sends / (count + 1) / depth))
                plan.Children.Add(New(Way.Send, dice.Between(0, last), plan, depth));
        }

        if (dice.Chance(_alarms))
            plan.Children.Add(New(Way.Alarm, room, plan, depth));
        if (dice.Chance(_jobs))
            plan.Children.Add(New(Way.Job, room, plan, depth));
    }

    private void AddInnerCall(Plan plan, int room, int depth)
    {
        var call = AddCall(dice.Chance(_choices) ? dice.Pick(Occasion.ByRead, Occasion.ByRead, Occasion.ByRun) : Occasion.Always, depth);
        if (call.Occasion != Occasion.Always)
        {
            call.Alternative = AddCall(Occasion.Instead, MaxDepth);
            call.Alternative.Alternative = call;
        }

        if (dice.Chance(_undoing))
            AddCall(Occasion.ToUndo, MaxDepth);

        Plan AddCall(Occasion occasion, int itsDepth)
        {
            var child = New(Way.InnerCall, dice.Between(room + 1, settings.Rooms.Count - 1), plan, itsDepth);
            child.Occasion = occasion;
            plan.Children.Add(child);
            return child;
        }
    }
}
