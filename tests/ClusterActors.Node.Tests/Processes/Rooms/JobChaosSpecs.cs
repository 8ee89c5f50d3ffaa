using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using ClusterActors.Client;
using ClusterActors.Node.Tests.Processes.Authority;
using ClusterActors.Node.Tests.Processes.Data;
using ClusterActors.Node.Tests.Processes.PostgreSql;
using ClusterActors.Protocol.Rooms;
using ClusterActors.TestJobs;
using ClusterActors.TestSupport;
using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.Processes.Rooms;

/// <summary>Three instances run jobs and schedules through a kill, a freeze, a full disk, a rollout and a starved thread pool.</summary>
[Trait("Category", "Slow")]
public sealed class JobChaosSpecs(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const int Reserve = 32 << 20;
    private const int InvoicesPerIncident = 12;
    private const int Hopeless = int.MaxValue;

    private static readonly string[] Schedules = [nameof(Reminders), nameof(Billing)];

    private readonly ScratchFolder _folder = new();
    private readonly DatabaseServer _database = new();
    private readonly ConcurrentDictionary<string, int> _failuresByInvoice = new();
    private FleetMember[] _members = [];
    private SmallDisk? _disk;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var member in _members)
            await member.DisposeAsync();
        await _database.DisposeAsync();
    }

    public void Dispose()
    {
        _disk?.Dispose();
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task On_the_embedded_store_each_job_ends_finished_or_set_aside_and_the_schedules_go_on()
    {
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        var disk = _disk = await SmallDisk.MountAsync(192);
        await StartAsync(EmbeddedStore);
        await AskAsync("append deleted");
        await AskAsync("append trimmed");

        await RunIncidentsAsync(async () =>
        {
            // The first instance that notices may hand over all its partitions, and then refuses no write itself.
            await UntilAsync("the disks are full", async () =>
            {
                disk.Fill(Reserve - (1 << 20));
                return _members.All(member => member.Newest.Contains("fleet is full", StringComparison.Ordinal))
                    && (await TryAskAsync("append refused")).Contains("the disk of this server is full", StringComparison.Ordinal);
            });
            await AskAsync("delete deleted");
            await AskAsync("trim trimmed");
            Assert.Equal(["0", "1"], [await AskAsync("count deleted"), await AskAsync("count trimmed")]);
            disk.Free();
        });
    }

    [SkippableFact]
    public async Task On_PostgreSQL_each_job_ends_finished_or_set_aside_and_the_schedules_go_on()
    {
        Requires.Linux("signals");
        await _database.CreateAsync();
        await StartAsync(() => [$"postgreSql.connectionString=\"Host=127.0.0.1;Port={_database.Port};Username=postgres;Database=postgres\""]);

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
        await StartAsync(EmbeddedStore);
        var starved = _members[2];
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

    private string[] EmbeddedStore() =>
    [
        $"clustersServer=[{string.Join(',', _members.Select(member => $"\"{member.Address}\""))}]",
        $"store.reserve={Reserve >> 20}MiB", "fleetStore.memory=8MiB", "fleetStore.partitions=6",
    ];

    private async Task StartAsync(Func<string[]> storage)
    {
        string[] settings =
        [
            "clustersRole=3", "http.enabled=off", "authority.lease=3s", "links.redialMax=1s",
            $"worker.handler=\"{typeof(InvoiceHandler).FullName}, {typeof(InvoiceHandler).Assembly.GetName().Name}\"",
        ];
        var folder = _disk?.Path ?? _folder.Path;
        var within = _disk?.Within ?? [];
        _members =
        [
            .. Enumerable.Range(0, 3).Select(index => new FleetMember($"app-{index}", "127.0.0.1", folder, () => [.. settings, .. storage()])
            {
                Outer = index == 0 ? [.. within, "env", "BILLING=on"] : within,
            }),
        ];
        await Task.WhenAll(_members.Select(member => member.StartAsync()));
        await IsWholeAsync();
    }

    private async Task RunIncidentsAsync(Func<Task> fillDisk)
    {
        await HappenAsync("kill", async () =>
        {
            await _members[1].KillAsync();
            await _members[1].StartAsync();
        });
        await HappenAsync("freeze", async () =>
        {
            await _members[2].PauseAsync();
            await UntilAsync("the others remove it", async () => await ListRoomsAsync() is { Silent: [], Workers.Count: 2 });
            _members[2].Send(Signal.Continue);
        });
        await HappenAsync("full", fillDisk);
        foreach (var member in _members)
        {
            await HappenAsync($"rollout-{member.Node}", async () =>
            {
                member.Send(Signal.Terminate);
                Assert.Equal(0, await member.EndAsync());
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
        await IsWholeAsync();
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
        await using var client = new ManagerClient([_members[0].Address]);
        var listed = await client.JobsAsync(new JobsRequest { Type = "invoice", Count = JobsRequest.MaxCount }, CancellationToken.None);
        Assert.Equal(
            outcomes.Where(outcome => outcome.Value == "0:1").Select(outcome => $"{outcome.Key} set-aside").Order(),
            listed.Jobs!.Select(job => $"{job.Id} {job.State}").Order());
    }

    private IEnumerable<long> TimesOf(string what, string schedule) =>
        from member in _members
        from line in member.Output.Split('\n')
        where line.StartsWith($"{what} {schedule} ", StringComparison.Ordinal)
        select long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture);

    private Task IsWholeAsync() => UntilAsync(
        "all instances run rooms",
        async () => await ListRoomsAsync() is { Silent: [] } view && view.Workers.Count(worker => worker.HasLease) == _members.Length);

    private async Task<RoomsView?> ListRoomsAsync()
    {
        await using var client = new ManagerClient([_members[0].Address]);
        try
        {
            return await client.RoomsAsync(new RoomsRequest(), CancellationToken.None);
        }
        catch (FleetException)
        {
            return null;
        }
    }

    /// <summary>Repeats a command until it succeeds, and returns its result.</summary>
    private async Task<string> AskAsync(string command)
    {
        var reply = "";
        await Fleet.HoldsAsync(
            async () => (reply = await TryAskAsync(command)).StartsWith("ok ", StringComparison.Ordinal), () => $"{command}: {reply}\n{Context()}");
        return reply[3..];
    }

    private async Task<string> TryAskAsync(string command, FleetMember? through = null)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var socket = new ClientWebSocket { Options = { Proxy = null } };
        try
        {
            await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{(through ?? _members[0]).BusinessPort}/"), limit.Token);
            await socket.SendAsync(Encoding.UTF8.GetBytes(command), WebSocketMessageType.Text, endOfMessage: true, limit.Token);
            using var reader = new StreamReader(WebSocketStream.CreateReadableMessageStream(socket));
            return await reader.ReadToEndAsync(limit.Token);
        }
        catch (WebSocketException failure)
        {
            return $"failed {failure.Message}";
        }
    }

    private Task UntilAsync(string what, Func<Task<bool>> condition) => Fleet.HoldsAsync(condition, () => $"{what}\n{Context()}");

    private string Context() => string.Join('\n', _members.Select(member => $"--- {member.Node}\n{string.Join('\n', member.Output.Split('\n').TakeLast(60))}"));
}
