using System.Diagnostics;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Activity;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Tests;

/// <summary>The windows, percentiles and error lists behind the dashboard's first screen.</summary>
public class ActivityFiguresSpecs
{
    private static readonly ErrorKind Kind = new("room", "cart", "call", nameof(IOException));

    [Fact]
    public void A_call_leaves_the_figures_after_a_minute_and_the_timeline_after_five_but_stays_in_the_total()
    {
        var window = new CallWindow();
        window.Add(At(0), CallResult.Error, TimeSpan.FromSeconds(1));
        window.Add(At(30), CallResult.Refused, TimeSpan.FromMilliseconds(1));

        Assert.Equal((2, 1, 1, 1000), Summary(window.Read(At(59))));
        Assert.Equal((1, 1, 0, 1), Summary(window.Read(At(60))));
        Assert.Equal(1, window.ReadTimeline(At(300)).Errors[0]);
        window.Add(At(305), CallResult.Success);
        Assert.Equal((1, 0, 0, 0), Summary(window.Read(At(305))));
        Assert.Equal((1, 0), (window.ReadTimeline(At(305)).Calls.Sum(), window.ReadTimeline(At(305)).Errors.Sum()));
        Assert.Equal(1, window.Total(CallResult.Error));

        static (long, long, long, double) Summary(CallFigures figures) => (figures.Calls, figures.Refused, figures.Errors, figures.MaxMs);
    }

    [Fact]
    public void Steady_calls_give_their_rate_at_any_moment_and_none_soon_after_they_stop()
    {
        var window = new CallWindow();
        var room = default(RecentRate);
        for (var call = 0; call < 1000; call++)
        {
            var seconds = call / 25.0;
            window.Add(At(seconds), CallResult.Success);
            room = room.Add((long)(seconds * 1000));
            if (seconds < 15)
                continue;
            Assert.Equal(25, window.Read(At(seconds)).PerSecond, tolerance: 0.3);
            Assert.Equal(25, room.PerSecond((long)(seconds * 1000)), tolerance: 0.3);
        }

        Assert.Equal((0, 0), (window.Read(At(55)).PerSecond, room.PerSecond(55_000)));
    }

    [Fact]
    public void Percentiles_of_several_workers_are_within_13_percent_of_the_true_ones()
    {
        var random = new Random(1);
        CallWindow[] workers = [new(), new(), new()];
        var durations = Enumerable.Range(0, 3000).Select(_ => TimeSpan.FromMicroseconds(Math.Pow(10, 1 + (7 * random.NextDouble())))).Order().ToList();
        foreach (var (index, duration) in durations.Index())
            workers[index / 1000].Add(At(0), CallResult.Success, duration);

        var sum = CallFigures.Sum([.. workers.Select(worker => worker.Read(At(0)))]);

        for (var percent = 1; percent <= 100; percent++)
            Assert.InRange(sum.PercentileMs(percent / 100.0)!.Value / durations[(30 * percent) - 1].TotalMilliseconds, 0.86, 1.14);
        Assert.Null(CallFigures.Sum([]).PercentileMs(0.5));
    }

    [Fact]
    public void Errors_of_one_kind_share_an_entry_whose_texts_and_room_are_details()
    {
        var log = new ErrorLog();
        log.Add(At(0), Kind, new IOException("first"), "ann");
        log.Add(At(10), Kind, new IOException("Cannot pay.", new TimeoutException(new string('x', 10_000))), "bo");

        var forViewers = Assert.Single(log.Read(At(15), "app-1", withDetails: false));
        var forOperators = Assert.Single(log.Read(At(15), "app-1", withDetails: true));

        Assert.Equal(new RecentError("room", "cart", "call", 2, 15_000, 5000, forViewers.Nodes, "IOException"), forViewers);
        Assert.Equal("bo", forOperators.RoomId);
        Assert.StartsWith("Cannot pay. xxx", forOperators.Message, StringComparison.Ordinal);
        Assert.InRange(forOperators.Message!.Length + forOperators.Trace!.Length, 0, 5000);
        Assert.Empty(log.Read(At(3610), "app-1", withDetails: true));
    }

    [Fact]
    public void A_full_log_drops_the_kind_that_has_been_absent_longest()
    {
        var log = new ErrorLog();
        for (var kind = 0; kind < 100; kind++)
        {
            log.Add(At(kind), Kind, "frequent");
            log.Add(At(kind + 0.5), Kind with { Operation = $"{kind}" }, "rare");
        }

        var errors = log.Read(At(100), "app-1", withDetails: true);

        Assert.Equal(ActivityView.MaxErrors, errors.Length);
        Assert.Equal([("99", 1), ("call", 100), ("98", 1)], errors.Take(3).Select(error => (error.Operation, error.Count)));
    }

    [Fact]
    public void A_survey_adds_up_the_reports_and_names_the_workers_without_one()
    {
        var survey = Survey.Of(new ActivityRequest(WithDetails: true), [new("a"), new("b"), new("slow"), new("away", IsReachable: false)]);
        Assert.Equal([0, 1, 2], survey.Open.Select(query => query.Worker));

        var view = ActivityView.Read(survey.With(0, Report("a", agoMs: 900)).With(1, Report("b", agoMs: 100)).With(2, "{}").ToReply())!;

        Assert.Equal(("a b", "away slow"), (string.Join(' ', view.Workers), string.Join(' ', view.Silent)));
        Assert.Equal(new ProjectionActivity("cart/Rows", 4, 900, 2), Assert.Single(view.Projections));
        var error = Assert.Single(view.Errors);
        Assert.Equal((6, 900, 100, "on b"), (error.Count, error.FirstAgoMs, error.LastAgoMs, error.Message));
        Assert.Equal(["b", "a"], error.Nodes);

        static string Report(string node, long agoMs) => (ActivityView.Merge([], []) with
        {
            Workers = [node],
            Projections = [new("cart/Rows", 2, agoMs, 1)],
            Errors = [new("room", "cart", "call", 3, agoMs, agoMs, [node], Message: $"on {node}")],
        }).ToJson();
    }

    private static long At(double seconds) => (long)((1000 + seconds) * Stopwatch.Frequency);
}
