using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Primitives;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>A listener hears the whole process, so these tests run while no others do.</summary>
[CollectionDefinition(nameof(TraceSpecs), DisableParallelization = true)]
[Collection(nameof(TraceSpecs))]
public sealed class TraceSpecs : IDisposable
{
    private const string Projection = "script projection";

    private readonly ConcurrentQueue<Activity> _spans = new();
    private readonly ActivityListener _listener;

    public TraceSpecs()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ClusterActors.Rooms",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public void Dispose() => _listener.Dispose();

    [Fact]
    public async Task One_trace_follows_a_request_through_a_send_an_alarm_and_each_attempt_of_a_job_across_crashes()
    {
        await using var rig = new JobRig();
        rig.Script.OnDue = (room, _) => room.Jobs.Start("mail", new Work());
        rig.Script.OnJob = (job, _) => job.Attempt == 1 ? throw new IOException("down") : Task.CompletedTask;
        var set = rig.Script.Step(room => room.Alarms.Set("remind", TimeSpan.FromHours(1)));

        var request = await RequestAsync(() => rig.Rooms["b"].CallAsync(rig.Script.Step(room => room.Send("a", set))));
        await SpansAsync("script save", 2);
        await rig.CrashAsync();
        await rig.AdvanceAsync(TimeSpan.FromHours(2));
        await JobRig.UntilAsync(async () => (await rig.ReadAsync()).Jobs.GetValueOrDefault("mail") is { Failures: 1 });
        await rig.CrashAsync();
        await rig.AdvanceAsync(TimeSpan.FromMinutes(1));

        var attempts = await SpansAsync("script job", 2);
        Assert.All(attempts, attempt => Assert.Equal(["script Run", "script RunOneWay", "script alarm", "script job"], PathFrom(request, attempt)));
        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset], attempts.Select(attempt => attempt.Status));
        Assert.Equal(typeof(IOException).FullName, attempts[0].GetTagItem("error.type"));
    }

    [Fact]
    public async Task A_one_way_call_that_is_delivered_after_a_crash_stays_in_its_trace()
    {
        await using var rig = new JobRig();
        var attempts = 0;
        var call = rig.Script.Step(_ => Assert.True(Interlocked.Increment(ref attempts) > 1));

        var request = await RequestAsync(() => rig.Rooms.RunAsync(room => room.Send("b", call)));
        await JobRig.UntilAsync(async () => (await rig.ReadAsync()).Relations.Outgoing is [{ Failures: 1 }]);
        await rig.CrashAsync();
        await rig.AdvanceAsync(TimeSpan.FromMinutes(1));

        var deliveries = await SpansAsync("script RunOneWay", 2);
        Assert.All(deliveries, delivery => Assert.Equal(["script Run", "script RunOneWay"], PathFrom(request, delivery)));
        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset], deliveries.Select(delivery => delivery.Status));
    }

    [Fact]
    public async Task An_alarm_that_sets_itself_again_begins_a_linked_trace_each_time()
    {
        await using var rig = new JobRig();
        rig.Script.OnDue = (room, _) => room.Alarms.Set("tick", TimeSpan.FromHours(rig.Script.CountOf("alarm tick") < 3 ? 0 : 1));

        var request = await RequestAsync(() => rig.Rooms.RunAsync(room => room.Alarms.Set("tick", TimeSpan.Zero)));
        await JobRig.UntilAsync(async () =>
        {
            await rig.AdvanceAsync(TimeSpan.FromMilliseconds(1));
            return rig.Script.CountOf("alarm tick") == 3;
        });

        var ticks = await SpansAsync("script alarm", 3);
        Assert.Equal(request.TraceId, ticks[0].TraceId);
        Assert.Equal(3, ticks.DistinctBy(tick => tick.TraceId).Count());
        Assert.Equal([ticks[0].SpanId, ticks[1].SpanId], ticks.Skip(1).SelectMany(LinksOf));
    }

    [Fact]
    public async Task A_job_that_starts_its_successor_does_not_make_an_endless_trace()
    {
        await using var rig = new JobRig();
        var started = 0;
        var next = rig.Script.Step(room => room.Jobs.Start($"job-{++started}", new Work()));
        rig.Script.OnJob = (_, cancel) => started <= TraceOrigin.MaxHops ? rig.Rooms.Room.CallAsync(next, cancel) : Task.CompletedTask;

        var request = await RequestAsync(() => rig.Rooms.Room.CallAsync(next));

        var jobs = await SpansAsync("script job", TraceOrigin.MaxHops + 1);
        var link = Assert.Single(Assert.Single(jobs, job => job.TraceId != request.TraceId).Links);
        Assert.Equal(request.TraceId, link.Context.TraceId);
    }

    [Fact]
    public async Task A_projection_joins_the_trace_of_a_single_change_and_links_to_those_of_a_batch()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        var gate = RoomHarness.Gate();
        rig.Table.Before = _ => gate.Task;

        var first = await RequestAsync(() => rig.Rooms.Room.CallAsync(new Increment()));
        await Eventually.EqualsAsync(1, () => rig.Table.Batches.Count, "the batches");
        Activity[] later =
        [
            await RequestAsync(() => rig.Rooms.Room.CallAsync(new Increment())),
            await RequestAsync(() => rig.Rooms.Room.CallAsync(new Increment())),
        ];
        gate.SetResult();

        var batches = await SpansAsync(Projection, 2);
        Assert.Equal(["script Increment", Projection], PathFrom(first, batches[0]));
        Assert.Null(batches[1].ParentId);
        Assert.Equal(later.Select(request => request.TraceId), batches[1].Links.Select(link => link.Context.TraceId));
    }

    [Fact]
    public async Task A_projection_that_catches_up_after_a_crash_names_the_change_and_a_rebuild_does_not()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        rig.Table.IsDown = true;
        var request = await RequestAsync(() => rig.Rooms.Room.CallAsync(new Increment()));
        var failed = await SpansAsync(Projection, 2);
        Assert.All(failed, batch => Assert.Equal(ActivityStatusCode.Error, batch.Status));
        Assert.Equal([true, false], failed.Select(batch => batch.TraceId == request.TraceId));

        await rig.CrashAsync();
        rig.Table.IsDown = false;
        rig.Start();

        await Eventually.HoldsAsync(() => Named(Projection).Any(batch => batch.Status != ActivityStatusCode.Error && IsCausedBy(batch)), "it is delivered");
        await rig.SettlesAsync();
        _spans.Clear();
        await rig.RebuildAsync();
        Assert.DoesNotContain(await SpansAsync(Projection, 1), IsCausedBy);

        bool IsCausedBy(Activity batch) => batch.TraceId == request.TraceId || batch.Links.Any(link => link.Context.TraceId == request.TraceId);
    }

    [Fact]
    public async Task A_failed_call_has_the_error_status_and_a_refused_one_has_not()
    {
        await using var rooms = new RoomHarness();

        await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(_ => throw new FormatException()));
        await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(_ => throw new RoomException(RoomError.Refused, "no")));

        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset], (await SpansAsync("script Run", 2)).Select(call => call.Status));
    }

    [Fact]
    public async Task Neither_baggage_nor_ambient_values_of_a_caller_reach_the_work_that_it_starts()
    {
        var ambient = new AsyncLocal<string>();
        var seen = new ConcurrentQueue<string>();
        await using var rig = await new ProjectionRig().StartAsync();
        rig.Script.BeforeDue = (_, _) => Look("alarm");
        rig.Script.OnDue = (_, _) => { };
        rig.Script.OnJob = (_, _) => Look("job");
        rig.Table.Before = _ => Look("projection");

        await RequestAsync(() =>
        {
            ambient.Value = "ann";
            Activity.Current!.AddBaggage("user", "ann");
            return rig.Rooms.RunAsync(room =>
            {
                Look("call");
                ambient.Value = "room";
                room.Add();
                room.Alarms.Set("now", TimeSpan.Zero);
                room.Jobs.Start("mail", new Work());
                room.Send("b", rig.Script.Step(_ => Look("send")));
            });
        });

        await Eventually.EqualsAsync(5, () => seen.Count, "the pieces of work");
        Assert.Equal(["alarm", "call", "job", "projection", "send"], seen.Order(StringComparer.Ordinal));

        Task Look(string where)
        {
            seen.Enqueue($"{where}{ambient.Value}{Activity.Current!.GetBaggageItem("user")}");
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Tracing_only_adds_members_to_the_record_and_without_a_listener_nothing()
    {
        var traced = await StoredAsync();
        _listener.Dispose();
        var plain = await StoredAsync();

        Assert.Equal((3, 2), (traced["alarms"]!["later"]!.AsArray().Count, plain["alarms"]!["later"]!.AsArray().Count));
        Assert.Equal((0, 0), ((int)traced["alarms"]!["later"]![1]!, (int)plain["alarms"]!["later"]![1]!));
        Assert.NotNull(traced["trace"]);
        Assert.NotNull(traced["relations"]!["outgoing"]![0]!["trace"]);
        Assert.DoesNotContain("\"trace\"", plain.ToJsonString(), StringComparison.Ordinal);

        static async Task<JsonNode> StoredAsync()
        {
            await using var rig = await new ProjectionRig().StartAsync();
            await RequestAsync(() => rig.Rooms.RunAsync(room =>
            {
                room.Add();
                room.Alarms.Set("later", TimeSpan.FromHours(1));
                room.Send("b", rig.Script.Step(_ => throw new IOException()));
            }));
            return JsonNode.Parse(Encoding.UTF8.GetString((await rig.Store.ReadAsync(RoomHarness.Key, default))!.Json.Span))!;
        }
    }

    [Fact]
    public async Task Setting_an_alarm_to_the_time_that_it_has_writes_nothing_although_the_trace_differs()
    {
        await using var rooms = new RoomHarness();
        var set = rooms.Script.Step(room => room.Alarms.Set("end", DateTimeOffset.UnixEpoch.AddYears(200)));
        await RequestAsync(() => rooms.Room.CallAsync(set));
        var writes = rooms.Store.Writes;

        await RequestAsync(() => rooms.Room.CallAsync(set));

        Assert.Equal(writes, rooms.Store.Writes);
    }

    private static async Task<Activity> RequestAsync(Func<Task> call)
    {
        using var request = new Activity("request").Start();
        await call();
        return request;
    }

    private static IEnumerable<ActivitySpanId> LinksOf(Activity span) => span.Links.Select(link => link.Context.SpanId);

    private IEnumerable<Activity> Named(string name) => _spans.Where(span => span.DisplayName == name);

    private async Task<Activity[]> SpansAsync(string name, int count)
    {
        await Eventually.HoldsAsync(() => Named(name).Count() >= count, $"there are {count} spans named {name}");
        return [.. Named(name).Take(count)];
    }

    private IEnumerable<string> PathFrom(Activity root, Activity span) => span.ParentSpanId == root.SpanId
        ? [span.DisplayName]
        : PathFrom(root, _spans.Single(parent => parent.SpanId == span.ParentSpanId)).Append(span.DisplayName);
}
