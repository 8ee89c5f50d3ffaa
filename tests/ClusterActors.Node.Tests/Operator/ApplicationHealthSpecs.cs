using ClusterActors.Client;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Tests.Operator;

public sealed class ApplicationHealthSpecs
{
    private static readonly ActivityView Quiet = ActivityView.Merge([], []) with { Workers = ["a"] };
    private static readonly RoomsView Rooms = new([new("a", HasLease: true, OverdueAlarms: 0, [])], [], []) { SetAside = [] };

    [Fact]
    public void A_few_failing_calls_are_a_warning_and_many_are_an_error_with_their_cause()
    {
        var activity = Quiet with
        {
            Hubs = [new("Shop", 0, [new("Bid", 0, Calls(errors: 50)), new("Find", 0, Calls(errors: 5))])],
            Rooms = [new("lot", "a", Calls(errors: 1))],
            Errors = [Error("hub", "Shop", "Bid", agoMs: 10), Error("caller", "lot", "call", agoMs: 59_000)],
        };

        Assert.Equal(
            [
                "Error: Shop.Bid: 50 of 100 calls failed in the last minute (IOException)",
                "Warning: Shop.Find: 5 of 100 calls failed in the last minute",
                "Warning: Rooms of lot: 1 error in the last minute",
                "Warning: Calls to rooms of lot failed in the last minute (IOException)",
            ],
            Lines(new(Rooms, activity)));
    }

    [Fact]
    public void Refusals_and_old_errors_leave_all_well_and_a_slow_method_is_only_noted()
    {
        var slow = Calls(errors: 0) with { Refused = 100, MaxMs = 2300, Durations = new Dictionary<int, long> { [DurationBuckets.Count - 1] = 100 } };
        var activity = Quiet with { Hubs = [new("Shop", 0, [new("Find", 0, slow)])], Errors = [Error("caller", "lot", "call", agoMs: 60_000)] };

        Assert.Equal(["Info: The slowest calls to Shop.Find take 2.3 s"], Lines(new(Rooms, activity)));
    }

    [Fact]
    public void A_failing_or_late_projection_is_a_warning_and_a_rebuild_is_noted()
    {
        ProjectionActivity[] projections = [new("lot/A", 1, 2000, 1), new("lot/B", 1, 180_000, 0), new("lot/C", 1, 2000, 0), new("lot/D", 0, 0, 0, true)];

        Assert.Equal(
            [
                "Warning: The projection lot/A is 2 s behind, and fails for 1 room",
                "Warning: The projection lot/B is 3 min behind",
                "Info: The projection lot/D is being rebuilt",
            ],
            Lines(new(Rooms, Quiet with { Projections = projections })));
    }

    [Fact]
    public void Work_and_schedules_that_need_an_operator_are_named()
    {
        var due = new RoomSchedule("Due", "* * * * *", "UTC", IsRunning: false, HasFailed: false, LateMs: 900);
        var rooms = Rooms with
        {
            Schedules =
            [
                due,
                due with { Name = "Late", LateMs = 180_000 },
                due with { Name = "Hung", State = "overrunning", IsRunning = true, LateMs = 180_000 },
                due with { Name = "Paused", IsPaused = true, HasFailed = true },
                due with { Name = "Failed", HasFailed = true },
                due with { Name = "Again", HasFailed = true, IsRunning = true },
                due with { Name = "Gone", State = "unregistered", LateMs = 180_000 },
            ],
            SetAside = [new("invoice", Jobs: 1200, Calls: 1, Alarms: 0)],
            Failing = new(new() { ["invoice"] = 2 }, IsPartial: true),
        };

        Assert.Equal(
            [
                "Warning: The schedule Late is late by 3 min",
                "Warning: The schedule Hung is running too long",
                "Warning: The schedule Failed is waiting after a failed run",
                "Warning: The schedule Gone is not registered on any worker",
                "Warning: 1,200 jobs of invoice are set aside",
                "Warning: 1 one-way call of invoice is set aside",
                "Warning: At least 2 jobs of invoice are failing",
                "Info: The schedule Paused is paused",
                "Info: Too many rooms have jobs to check them all for failures. Run 'jobs list --state failing'",
            ],
            Lines(new(rooms, Quiet)));
    }

    [Fact]
    public void Rooms_that_cannot_run_are_named()
    {
        var rooms = Rooms with { Workers = [new("a", HasLease: false, OverdueAlarms: 3, []) { Held = "an import runs" }], UnregisteredTypes = ["auction"] };

        Assert.Equal(
            [
                "Error: a has no lease from the leader and runs no rooms",
                "Warning: Rooms of the type auction are stored, but no instance has that type",
                "Warning: 3 alarms of rooms are overdue",
                "Warning: a holds jobs, schedules and alarms, because an import runs",
            ],
            Lines(new(rooms, Quiet)));
    }

    [Fact]
    public async Task A_failed_or_missing_reply_is_reported_as_a_problem()
    {
        var failed = await ApplicationHealth.ReadAsync(Task.FromException<RoomsView>(new PushException("timeout", "No reply.")), Task.FromResult(Quiet));
        var restarted = new ApplicationHealth(Rooms with { Silent = ["a"] }, Quiet with { Silent = ["a", "b"] });

        Assert.Equal(["Warning: The state of hubs and rooms is unknown: No reply"], Lines(failed));
        Assert.StartsWith(
            "Warning: The state of the jobs is unknown", Assert.Single(Lines(new(Rooms with { SetAside = null }, Quiet))), StringComparison.Ordinal);
        Assert.Equal(
            [
                "Warning: b does not reply to requests about its hubs and rooms",
                "Info: c reports no figures of hubs and rooms, because it or the manager is not in the Akka.Cluster",
            ],
            Lines(restarted, "b", "c"));
    }

    private static CallFigures Calls(long errors) => new(PerSecond: 1, Calls: 100, Refused: 0, errors, MaxMs: 5, new Dictionary<int, long>());

    private static RecentError Error(string source, string name, string operation, long agoMs) =>
        new(source, name, operation, Count: 1, agoMs, agoMs, ["a"], "IOException");

    private static string[] Lines(ApplicationHealth application, params string[] others)
    {
        ServerView[] instances =
            [.. others.Prepend("a").Select(node => new ServerView(node, ServerState.Up, "10.0.0.1", 9292, 1, 300, new() { Release = "1" }))];
        var health = FleetHealth.Of(new ViewReply(instances.Length, "a", 1, "a", instances), application: application);
        return [.. health.Problems.Select(problem => $"{problem.Level}: {problem.Sentence}")];
    }
}
