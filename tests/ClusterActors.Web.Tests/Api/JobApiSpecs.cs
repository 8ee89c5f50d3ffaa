using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ClusterActors.Actors;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Api;

/// <summary>The routes of jobs and schedules in an application that runs alone.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class JobApiSpecs : IAsyncLifetime, IDisposable
{
    private readonly Invoicing _invoicing = new();
    private readonly WebApp _app;

    public JobApiSpecs() => _app = new WebApp(services => _invoicing.AddTo(services).AddClusterActors(), "Development");

    public async Task InitializeAsync()
    {
        _app.App.MapClusterActorsDashboard("/fleet");
        await _app.StartAsync();
    }

    public Task DisposeAsync() => _app.DisposeAsync().AsTask();

    public void Dispose() => _invoicing.Dispose();

    [Fact]
    public async Task Work_in_each_state_is_listed_page_by_page_and_counted_in_the_metrics()
    {
        await StartWorkAsync();
        await _app.Get<IRooms>().Get<Invoicing.InvoiceRoom>("queued").CallAsync(new Invoicing.Print());

        var waiting = (await GetAsync("jobs?state=waiting", reply => reply["jobs"]!.AsArray().Count == 1))["jobs"]![0]!;
        var failing = Assert.Single((await GetAsync("jobs?state=failing&type=invoice"))["jobs"]!.AsArray())!;
        var rooms = await GetAsync("rooms", reply => reply["setAside"]!.AsArray().Count > 0);
        var paged = new List<string>();
        for (var after = ""; after is not null;)
        {
            var page = await GetAsync($"jobs?count=2&after={after}");
            Assert.InRange(page["jobs"]!.AsArray().Count, 0, 2);
            paged.AddRange(page["jobs"]!.AsArray().Select(job => (string)job!["id"]!));
            after = (string?)page["next"];
        }

        Assert.Equal(("queued", 0), ((string?)waiting["id"], (int)waiting["attempt"]!));
        Assert.Equal(("charge", 1, 1), ((string?)failing["name"], (int)failing["attempt"]!, (int)failing["failures"]!));
        Assert.InRange((long)failing["next"]! - (long)failing["startedAt"]!, 1_800_000, 7_200_000);
        Assert.Contains("<i>No bank</i>", (string?)failing["problem"], StringComparison.Ordinal);
        Assert.Equal([Invoicing.Markup, "hung", "queued", "unbooked", "unpaid"], paged.Order(StringComparer.Ordinal));
        Assert.Empty((await GetAsync("jobs?type=other"))["jobs"]!.AsArray());
        Assert.Equal("""[{"type":"invoice","jobs":1,"calls":1,"alarms":0}]""", rooms["setAside"]!.ToJsonString());
        Assert.Superset(new HashSet<string> { "invoice job 1", "invoice call 1", "invoice alarm 0" }, Measure("clusteractors.rooms.set_aside"));
    }

    [Fact]
    public async Task Work_that_is_retried_runs_once_and_a_job_can_be_dropped_only_after_it_is_cancelled()
    {
        var jobs = await StartWorkAsync();
        _invoicing.Mend();

        foreach (var job in jobs.Where(job => (string?)job!["state"] != "running"))
            Assert.Equal(1, (int)(await PostAsync("jobs/retry", new { type = "invoice", id = job!["id"], key = job["key"] }))["count"]!);
        var hung = new { type = "invoice", id = "hung", key = "print" };
        await PostAsync("jobs/drop", hung, HttpStatusCode.Conflict);
        await PostAsync("jobs/cancel", hung);
        await GetAsync("jobs", reply => reply["jobs"]!.AsArray() is [var only] && (string?)only!["state"] == "set-aside");
        var room = await GetAsync("rooms/show?type=invoice&id=hung", reply => reply["problem"] is null);
        Assert.Equal("set-aside", (string?)room["jobs"]![0]!["state"]);
        await PostAsync("jobs/drop", new { type = "invoice", id = "hung", all = true });

        Assert.Contains("has no job print", (string?)(await PostAsync("jobs/retry", hung, HttpStatusCode.Conflict))["detail"], StringComparison.Ordinal);
        var typo = await PostAsync("jobs/retry", hung with { type = "invoyce" }, HttpStatusCode.Conflict);
        Assert.Contains("has no room type invoyce", (string?)typo["detail"], StringComparison.Ordinal);
        Assert.Empty((await GetAsync("jobs"))["jobs"]!.AsArray());
        await Eventually.EqualsAsync("charge mail post", () => string.Join(' ', _invoicing.Done.Order(StringComparer.Ordinal)), "the work that is done");
        await _invoicing.LogsAsync("audit: jobs drop invoice/hung print by somebody@127.0.0.1: refused: ");
        await _invoicing.LogsAsync("audit: jobs drop invoice/hung --all by somebody@127.0.0.1: 1 changed");
    }

    [Fact]
    public async Task A_paused_schedule_can_be_run_and_only_operators_get_its_error()
    {
        var billing = new { name = "Billing" };
        await GetAsync("schedules", reply => reply["schedules"]![0]!["next"] is not null);

        Assert.Equal("paused", (string?)(await PostAsync("schedules/pause", billing))["state"]);
        await Eventually.EqualsAsync("Billing 1", () => string.Join(", ", Measure("clusteractors.rooms.schedule.paused")), "the gauge");
        await PostAsync("schedules/run", billing);
        var failed = (await GetAsync("schedules", reply => (bool)reply["schedules"]![0]!["hasFailed"]!))["schedules"]![0]!;
        var forViewers = (await GetAsync("rooms", reply => (bool)reply["schedules"]![0]!["hasFailed"]!))["schedules"]![0]!;
        _invoicing.Mend();
        Assert.NotNull((await PostAsync("schedules/resume", billing))["next"]);
        await PostAsync("schedules/run", billing);
        await GetAsync("schedules", reply => reply["schedules"]![0]!["lastSuccess"] is not null);

        Assert.Contains("<i>No bank</i>", (string?)failed["problem"], StringComparison.Ordinal);
        Assert.Equal((true, null), ((bool)forViewers["hasFailed"]!, (string?)forViewers["problem"]));
        Assert.Equal(["billing"], _invoicing.Done);
        Assert.Equal(["Billing 0"], Measure("clusteractors.rooms.schedule.lateness"));
        await PostAsync("schedules/pause", new { name = "Other" }, HttpStatusCode.Conflict);
        await _invoicing.LogsAsync("audit: jobs pause Billing by somebody@127.0.0.1: done");
    }

    [Fact]
    public async Task A_run_that_is_ordered_again_with_its_seq_does_not_start_again()
    {
        var order = new { name = "Billing", seq = "first" };
        _invoicing.Mend();
        await GetAsync("schedules", reply => reply["schedules"]![0]!["next"] is not null);
        var first = await PostAsync("schedules/run", order);
        await GetAsync("schedules", reply => reply["schedules"]![0]!["lastSuccess"] is not null);
        _invoicing.BillingHangs = true;

        Assert.Equal(first.ToJsonString(), (await PostAsync("schedules/run", order)).ToJsonString());

        // It would be refused during a run.
        await PostAsync("schedules/run", order with { seq = "second" });
    }

    [Fact]
    public async Task A_schedule_goes_on_after_its_hung_run_is_cancelled()
    {
        var billing = new { name = "Billing" };
        _invoicing.BillingHangs = true;
        await GetAsync("schedules", reply => reply["schedules"]![0]!["next"] is not null);
        await PostAsync("schedules/run", billing);
        await GetAsync("jobs?state=running", reply => reply["jobs"]!.AsArray().Count == 1);
        await PostAsync("schedules/run", billing, HttpStatusCode.Conflict);

        await PostAsync("jobs/cancel", new { type = "fleet.schedule", id = "Billing", key = "run" });

        var schedule = (await GetAsync("schedules", reply => (bool)reply["schedules"]![0]!["hasFailed"]!))["schedules"]![0]!;
        Assert.Equal(("waiting", true), ((string?)schedule["state"], schedule["next"] is not null));
        Assert.Equal("running", (string?)(await PostAsync("schedules/run", billing))["state"]);
    }

    [Fact]
    public async Task A_position_that_no_page_has_returned_is_refused()
    {
        using var response = await _app.Client.GetAsync("/fleet/api/v1/jobs?after=somewhere");

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("'somewhere' is not a position", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private async Task<JsonArray> StartWorkAsync()
    {
        await Invoicing.StartWorkAsync(_app.Get<IRooms>());
        string[] expected = ["call set-aside", "job failing", "job running", "job set-aside"];
        var listed = await GetAsync("jobs", reply => reply["jobs"]!.AsArray()
            .Select(job => $"{job!["kind"]} {job["state"]}").Order(StringComparer.Ordinal).SequenceEqual(expected)
            && reply["jobs"]!.AsArray().Single(job => (string?)job!["id"] == "hung")!["runningSince"] is not null);
        return listed["jobs"]!.AsArray();
    }

    private async Task<JsonNode> GetAsync(string path, Func<JsonNode, bool>? isComplete = null)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            using var response = await _app.Client.GetAsync($"/fleet/api/v1/{path}");
            var reply = (await response.Content.ReadFromJsonAsync<JsonNode>())!;

            // A listing gives up after seven seconds, and the store can take longer to open.
            Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable, $"{path}: {response.StatusCode} {reply}");
            if (response.IsSuccessStatusCode && (isComplete?.Invoke(reply) ?? true))
                return reply;
            Assert.False(limit.IsCancellationRequested, $"{path} stays {reply}");
            await Task.Delay(20);
        }
    }

    private async Task<JsonNode> PostAsync(string path, object body, HttpStatusCode status = HttpStatusCode.OK)
    {
        using var response = await _app.Client.PostAsJsonAsync($"/fleet/api/v1/{path}", body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == status, $"{path}: {response.StatusCode} {text}");
        return JsonNode.Parse(text)!;
    }

    /// <summary>Returns each series of a gauge as its attributes and its value.</summary>
    private HashSet<string> Measure(string name)
    {
        var series = new HashSet<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name && instrument.Meter.Scope == NodeRegistration.NodeOf(_app.App.Services).System)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => Add(value, tags));
        listener.SetMeasurementEventCallback<double>((_, value, tags, _) => Add(value, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        return series;

        void Add(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            series.Add($"{string.Join(' ', tags.ToArray().Select(tag => tag.Value))} {value}");
    }
}
