using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using ClusterActors.Client;
using ClusterActors.FleetTests.Data;
using ClusterActors.FleetTests.PostgreSql;
using ClusterActors.Protocol.Rooms;
using ClusterActors.TestJobs;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Three instances run jobs and schedules through a kill, a freeze, a full disk, a rollout and a starved thread pool.</summary>
public sealed class JobChaosSpecs(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const int Reserve = 32 << 20;
    private const int InvoicesPerIncident = 12;
    private const int Hopeless = int.MaxValue;

    private static readonly string[] Schedules = [nameof(Reminders), nameof(Billing)];

    private readonly DatabaseServer _database = new();
    private readonly ConcurrentDictionary<string, int> _failuresByInvoice = new();
    private RoomFleet _fleet = null!;
    private SmallDisk? _disk;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_fleet is not null)
            await _fleet.DisposeAsync();
        await _database.DisposeAsync();
    }

    public void Dispose() => _disk?.Dispose();

    [SkippableFact]
    public async Task On_the_embedded_store_each_job_ends_finished_or_set_aside_and_the_schedules_go_on()
    {
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        var disk = _disk = await SmallDisk.MountAsync(192);
        await StartAsync(database: null);
        await AskAsync("append deleted");
        await AskAsync("append trimmed");

        await RunIncidentsAsync(async () =>
        {
            // The first instance that notices may hand over all its partitions, and then refuses no write itself.
            await UntilAsync("the disks are full", async () =>
            {
                disk.Fill(Reserve - (1 << 20));
                return _fleet.Members.All(member => member.Newest.Contains("fleet is full", StringComparison.Ordinal))
                    && (await TryAskAsync("append refused")).Contains("the disk of this server is full", StringComparison.Ordinal);
            });
            await AskAsync("delete deleted");
            await AskAsync("trim trimmed");
            Assert.Equal(["0", "1"], [await AskAsync("count deleted"), await AskAsync("count trimmed")]);
            disk.Free();
        });
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task On_PostgreSQL_each_job_ends_finished_or_set_aside_and_the_schedules_go_on()
    {
        Requires.Linux("signals");
        await _database.CreateAsync();
        await StartAsync($"Host=127.0.0.1;Port={_database.Port};Username=postgres;Database=postgres");

        await RunIncidentsAsync(async () =>
        {
            await _database.ExecuteAsync("""
                CREATE FUNCTION no_space() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$;
                CREATE TRIGGER no_space BEFORE INSERT OR UPDATE ON clusteractors.clusteractors_rooms
                    FOR EACH ROW EXECUTE FUNCTION no_space()
                """);
            Assert.StartsWith("failed", await TryAskAsync("append refused"), StringComparison.Ordinal);
            await _database.ExecuteAsync("DROP TRIGGER no_space ON clusteractors.clusteractors_rooms");
        });
    }

    [SkippableFact]
    public async Task An_instance_whose_thread_pool_is_starved_cancels_its_jobs_and_leaves_its_partitions_to_the_others()
    {
        Requires.Linux("signals");
        await StartAsync(database: null);
        var starved = _fleet[2];
        var orders = 0;
        await UntilAsync("it runs a job", async () =>
        {
            await AskAsync($"hold {orders++}");
            return starved.Output.Contains("the job waits", StringComparison.Ordinal);
        });

        await TryAskAsync("starve", starved);

        await UntilAsync("its job is cancelled", () => Task.FromResult(starved.Output.Contains("the job is cancelled", StringComparison.Ordinal)));
        await AskAsync("invoices");
    }

    private async Task StartAsync(string? database)
    {
        string[] storage = database is null ? [$"store.reserve={Reserve >> 20}MiB", "fleetStore.memory=8MiB", "fleetStore.partitions=6"] : [];
        _fleet = new RoomFleet(
            ["app-0", "app-1", "app-2"],
            database: database,
            settings: [RoomFleet.HandlerSetting(typeof(InvoiceHandler)), "http.enabled=off", Timing.Short, .. storage]);
        if (_disk is not null)
        {
            foreach (var member in _fleet.Members)
                (member.Outer, member.Folder) = (_disk.Within, _disk.Path);
        }

        _fleet[0].Outer = [.. _fleet[0].Outer, "env", "BILLING=on"];
        await ProcessFleet.StartAsync(_fleet.Members);
        await _fleet.IsWholeAsync();
    }

    private async Task RunIncidentsAsync(Func<Task> fillDisk)
    {
        await HappenAsync("kill", async () =>
        {
            await _fleet[1].KillAsync();
            await _fleet[1].StartAsync();
        });
        await HappenAsync("freeze", async () =>
        {
            await _fleet[2].PauseAsync();
            await UntilAsync("the others remove it", async () => await _fleet.AskAsync(new RoomsRequest()) is { Silent: [], Workers.Count: 2 });
            _fleet[2].Send(Signal.Continue);
        });
        await HappenAsync("full", fillDisk);
        foreach (var member in _fleet.Members)
        {
            await HappenAsync($"rollout-{member.Node}", async () =>
            {
                await member.StopAsync();
                await member.StartAsync();
            });
        }

        var watch = Stopwatch.StartNew();
        await VerifySchedulesAsync();
        await VerifyJobsAsync();
        output.WriteLine($"all work has ended after {watch.Elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>Starts jobs that succeed, that fail once and that always fail, and causes an incident while they run.</summary>
    private async Task HappenAsync(string incident, Func<Task> cause)
    {
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, InvoicesPerIncident).Select(number =>
        {
            var failures = _failuresByInvoice[$"{incident}-{number}"] = number % 3 == 2 ? Hopeless : number % 3;
            return AskAsync($"order {incident}-{number} {failures}");
        }));
        await cause();
        await _fleet.IsWholeAsync();
        output.WriteLine($"{incident}: {watch.Elapsed.TotalSeconds:0.0} s");
    }

    private async Task VerifySchedulesAsync()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        foreach (var name in Schedules)
        {
            await UntilAsync($"{name} runs again", () => Task.FromResult(TimesOf("ended", name).Any(due => due > now)));
            Assert.Empty(TimesOf("began", name).Where(due => due <= now).Except(TimesOf("ended", name)));
        }
    }

    private async Task VerifyJobsAsync()
    {
        Dictionary<string, string> outcomes = [];
        await UntilAsync("each job has ended", async () =>
        {
            outcomes = (await AskAsync("invoices")).Split(' ').Select(invoice => invoice.Split(':', 2)).ToDictionary(parts => parts[0], parts => parts[1]);
            return !outcomes.ContainsValue("0:0");
        });

        // A call of a job can fail during an incident, so others than the hopeless ones may be given up too.
        Assert.Equal(_failuresByInvoice.Keys.Order(), outcomes.Keys.Order());
        Assert.All(outcomes, outcome => Assert.Contains(outcome.Value, (string[])(_failuresByInvoice[outcome.Key] == Hopeless ? ["0:1"] : ["1:0", "0:1"])));
        Assert.Contains("1:0", outcomes.Values);
        await using var client = new ManagerClient([_fleet[0].Address]);
        var listed = await client.JobsAsync(new JobsRequest { Type = "invoice", Count = JobsRequest.MaxCount }, CancellationToken.None);
        Assert.Equal(
            outcomes.Where(outcome => outcome.Value == "0:1").Select(outcome => $"{outcome.Key} set-aside").Order(),
            listed.Jobs!.Select(job => $"{job.Id} {job.State}").Order());
    }

    private IEnumerable<long> TimesOf(string what, string schedule) =>
        from member in _fleet.Members
        from line in member.Output.Split('\n')
        where line.StartsWith($"{what} {schedule} ", StringComparison.Ordinal)
        select long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture);

    /// <summary>Repeats a command until it succeeds, and returns its result.</summary>
    private async Task<string> AskAsync(string command)
    {
        var reply = "";
        await Eventually.HoldsAsync(
            async () => (reply = await TryAskAsync(command)).StartsWith("ok ", StringComparison.Ordinal), () => $"{command}: {reply}\n{_fleet.Context()}");
        return reply[3..];
    }

    private async Task<string> TryAskAsync(string command, FleetMember? through = null)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var socket = new ClientWebSocket { Options = { Proxy = null } };
        try
        {
            await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{(through ?? _fleet[0]).BusinessPort}/"), limit.Token);
            await socket.SendAsync(Encoding.UTF8.GetBytes(command), WebSocketMessageType.Text, endOfMessage: true, limit.Token);
            using var reader = new StreamReader(WebSocketStream.CreateReadableMessageStream(socket));
            return await reader.ReadToEndAsync(limit.Token);
        }
        catch (WebSocketException failure)
        {
            return $"failed {failure.Message}";
        }
    }

    private Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.HoldsAsync(condition, () => $"{what}\n{_fleet.Context()}");
}
