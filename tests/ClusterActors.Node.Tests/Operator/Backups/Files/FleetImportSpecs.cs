using System.Collections.Concurrent;
using System.Text;
using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.TestSupport;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.Node.Tests.Operator.Backups.Files;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class FleetImportSpecs : IAsyncLifetime, IDisposable
{
    private const string Saved = """{"format":1,"state":7}""";
    private const string Visited = """{"format":1}""";
    private const string WithRun = """{"format":6,"tables":{"sizes":{"t":[1,9]},"recent":[],"hidesSince":0,"runs":[["r",1,9,0]],"garbage":[]}}""";
    private const string WithHistory = """{"format":5,"history":{"id":"h","origin":65,"first":65,"archived":128,"recent":[]}}""";

    private readonly ScratchFolder _folder = new();
    private readonly MockFleet _fleet = new();

    private string FilePath => Path.Combine(_folder.Path, "fleet.backup");

    private string Stored => string.Join(' ', _fleet.Entries.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => $"{entry.Key}={entry.Value.Value}"));

    public Task InitializeAsync()
    {
        _fleet.AddWorker("x");
        _fleet.AddWorker("y");
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_restore_keeps_expiries_and_a_second_run_writes_nothing()
    {
        var inAnHour = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        await WriteFleetAsync(FilePath, ("fleet/0", [("b", "1", inAnHour), ("old", "2", 5)]), ("fleet/1", [("a", "3", 0)]), ("w", []));

        var (code, output, _) = await ImportAsync();

        Assert.Equal((0, "a=3 b=1"), (code, Stored));
        Assert.Contains("w: empty, nothing to import\n", output, StringComparison.Ordinal);
        Assert.EndsWith("import of fleet into the fleet store: done, 2 entries written, 1 skipped as expired\n", output, StringComparison.Ordinal);
        Assert.Equal(0, _fleet.Entries["a"].LifetimeMs);
        Assert.InRange(_fleet.Entries["b"].LifetimeMs, 3_400_000, 3_600_000);
        Assert.EndsWith("done, no entry written, 2 already present, 1 skipped as expired\n", (await ImportAsync()).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, 1, "other=mine same=1")]
    [InlineData("--missing-only", 0, "new=1 other=mine same=1")]
    [InlineData("--overwrite", 0, "new=1 other=1 same=1")]
    [InlineData("--overwrite --dry-run", 0, "other=mine same=1")]
    public async Task Collisions_are_reported_and_need_a_choice(string? choice, int exitCode, string stored)
    {
        await WriteStoreAsync(FilePath, "w", ("new", "1", 0), ("other", "1", 0), ("same", "1", 0));
        (_fleet.Entries["other"], _fleet.Entries["same"]) = (("mine", 0), ("1", 0));

        var (code, output, errors) = await ImportAsync(["--into", "fleet", .. choice?.Split(' ') ?? []]);

        Assert.Equal((exitCode, stored), (code, Stored));
        Assert.Contains("1 collision:\n  'other' of w has another value in the fleet store\n", output, StringComparison.Ordinal);
        Assert.Equal(choice is null, errors.Contains("Use --missing-only to keep the existing values, or --overwrite", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Segments_come_before_their_rooms_and_schedules_and_alarms_after_them()
    {
        string[] order = ["$rooms/state/~history/{a}/1", "$rooms/state/chat/a", "$rooms/state/fleet.schedule/Cleanup", "$rooms/alarms/{1}/1/1"];
        await WriteFleetAsync(FilePath, ("fleet/0", [.. order.Order(StringComparer.Ordinal).Select(key => (key, "{}", 0L))]));
        var written = new List<string>();
        _fleet.Intercept = (_, request, execute) =>
        {
            if (request.Operation == StoreOperation.Put)
                written.Add(Encoding.UTF8.GetString(request.Key.Span));
            return execute();
        };

        Assert.Equal(0, (await ImportAsync()).Code);

        Assert.Equal(order, written);
    }

    [Theory]
    [InlineData("""{"state":{"origin":"new"}}""", null, true)]
    [InlineData("""{"format":1}""", null, true)]
    [InlineData("""{"state":{"origin":"new"}}""", "--missing-only", false)]
    [InlineData("""{"state":{"origin":"old","lastDue":2}}""", null, false)]
    [InlineData("""{"state":{"origin":"old","lastDue":2}}""", "--overwrite", true)]
    [InlineData("""{"state":{"lastDue":2}}""", null, false)]
    public async Task A_schedule_is_no_collision_and_replaces_one_that_the_new_fleet_has_created(string inFleet, string? choice, bool isReplaced)
    {
        const string Key = "$rooms/state/fleet.schedule/Cleanup";
        const string InFile = """{"state":{"origin":"old","lastDue":1}}""";
        await WriteFleetAsync(FilePath, ("fleet/0", [(Key, InFile, 0)]));
        _fleet.Entries[Key] = (inFleet, 0);

        var (code, _, _) = await ImportAsync(choice is null ? [] : [choice]);

        Assert.Equal((0, isReplaced ? InFile : inFleet), (code, _fleet.Entries[Key].Value));
    }

    [Theory]
    [InlineData("")]
    [InlineData("--missing-only")]
    [InlineData("--overwrite")]
    public async Task The_key_rings_are_merged_also_with_a_key_that_is_created_meanwhile(string choice)
    {
        const string Key = "$aspnet/data-protection";
        const string Merged = """<ring><key id="both" /><key id="new" /><key id="late" /><key id="old" /><revocation /></ring>""";
        await WriteFleetAsync(FilePath, ("fleet/0", [(Key, """<ring><key id="old" /><key id="both" /><revocation /></ring>""", 0)]));
        _fleet.Entries[Key] = ("""<ring><key id="both" /><key id="new" /></ring>""", 0);
        _fleet.Intercept = (_, request, execute) =>
        {
            if (request.Condition.Version is not null)
                _fleet.Entries[Key] = ("""<ring><key id="both" /><key id="new" /><key id="late" /></ring>""", 0);
            return execute();
        };
        var options = choice.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal((0, Merged), ((await ImportAsync(options)).Code, _fleet.Entries[Key].Value));

        Assert.EndsWith("no entry written, 1 already present\n", (await ImportAsync(options)).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Saved, Visited, 0, Saved)]
    [InlineData(Visited, Saved, 0, Saved)]
    [InlineData(Saved, """{"format":1,"alarms":{"a":[1,0]}}""", 1, null)]
    [InlineData(Saved, """{"format":99}""", 1, null)]
    public async Task A_room_that_was_only_read_is_no_collision(string inFile, string inFleet, int exitCode, string? expected)
    {
        const string Key = "$rooms/state/chat/lobby";
        await WriteFleetAsync(FilePath, ("fleet/0", [(Key, inFile, 0)]));
        _fleet.Entries[Key] = (inFleet, 0);

        Assert.Equal((exitCode, expected ?? inFleet), ((await ImportAsync()).Code, _fleet.Entries[Key].Value));
    }

    [Theory]
    [InlineData(WithRun, "old/000000000000", false)]
    [InlineData(WithRun, "r/000000000000", true)]
    [InlineData(WithHistory, "h/000000000001", false)]
    [InlineData(WithHistory, "h/000000000041", true)]
    [InlineData(WithHistory, "old/000000000041", false)]
    [InlineData(Visited, "old/000000000000", true)]
    [InlineData("""{"format":99}""", "old/000000000000", true)]
    [InlineData(null, "old/000000000000", true)]
    public async Task A_room_that_is_kept_gets_back_no_segment_that_it_has_given_up(string? inFleet, string name, bool isWritten)
    {
        const string Key = "$rooms/state/chat/a}/b";
        var segment = $"$rooms/state/~history/{{{Key}}}/{name}";
        await WriteFleetAsync(FilePath, ("fleet/0", [(Key, Saved, 0), (segment, "{}", 0)]));
        if (inFleet is not null)
            _fleet.Entries[Key] = (inFleet, 0);

        Assert.Equal((0, isWritten), ((await ImportAsync("--missing-only")).Code, _fleet.Entries.ContainsKey(segment)));

        Assert.Equal(inFleet is null or Visited ? Saved : inFleet, _fleet.Entries[Key].Value);
    }

    [Fact]
    public async Task A_room_that_is_deleted_during_the_import_does_not_come_back_without_its_segments()
    {
        const string Key = "$rooms/state/chat/a";
        const string Segment = $"$rooms/state/~history/{{{Key}}}/old/000000000000";
        await WriteFleetAsync(FilePath, ("fleet/0", [(Key, Saved, 0), ("$rooms/state/~history/z", "{}", 0), (Segment, "{}", 0)]));
        _fleet.Entries[Key] = (WithRun, 0);
        _fleet.Intercept = (_, request, execute) =>
        {
            if (request.Operation == StoreOperation.Put && request.Key.Span.EndsWith("/z"u8))
                _fleet.Entries[Key] = (Visited, 0);
            return execute();
        };

        Assert.Equal((0, Visited), ((await ImportAsync("--missing-only")).Code, _fleet.Entries[Key].Value));
    }

    [Theory]
    [InlineData("balance", false, 0, true)]
    [InlineData("funds", false, 1, false)]
    [InlineData("funds", true, 0, false)]
    public async Task The_shapes_of_a_file_are_added_unless_the_running_release_lacks_a_member(string member, bool overwrites, int exitCode, bool isAdded)
    {
        const string Key = "$rooms/state/~shape/credit";
        await WriteFleetAsync(FilePath, ("fleet/0", [(Key, ShapeWith(member, retired: "fax"), 0)]));
        _fleet.Entries[Key] = (ShapeWith("balance", retired: "phone"), 0);

        var code = (await (overwrites ? ImportAsync("--overwrite") : ImportAsync())).Code;

        var stored = _fleet.Entries[Key].Value;
        Assert.Equal((exitCode, isAdded), (code, stored.Contains("fax", StringComparison.Ordinal)));
        Assert.Contains("phone", stored, StringComparison.Ordinal);

        static string ShapeWith(string name, string retired) => """
            {"subjects":{"state":{"shapes":[{"version":1,"ignoresCase":true,"types":[[{"kind":"Member","name":"NAME"}]]}],"running":0,"retired":["GONE"]}}}
            """.Replace("NAME", name, StringComparison.Ordinal).Replace("GONE", retired, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stock/Rows", 1, 1)]
    [InlineData("stock/Rows/highest", 1, 5)]
    [InlineData("stock/Rows/highest", 9, 9)]
    public async Task A_projection_keeps_its_progress_and_the_higher_of_the_two_highest_versions(string id, int inFleet, int expected)
    {
        var key = $"$rooms/state/~projection/{id}";
        await WriteFleetAsync(FilePath, ("fleet/0", [(key, """{"version":5}""", 0)]));
        _fleet.Entries[key] = ($$"""{"version":{{inFleet}}}""", 0);

        Assert.Equal((0, $$"""{"version":{{expected}}}"""), ((await ImportAsync()).Code, _fleet.Entries[key].Value));
    }

    [Fact]
    public async Task An_import_succeeds_only_when_each_worker_has_confirmed_that_it_serves_the_data()
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 0)]));
        var asked = new ConcurrentQueue<string>();
        _fleet.Refresh = node =>
        {
            asked.Enqueue($"{node} {Stored}");
            return node == "y" && asked.Count(line => line[0] == 'y') <= 2 ? Reply.Failed(FailureCode.Internal, "its store is away") : Reply.Done();
        };

        var (code, _, errors) = await ImportAsync("--wait", "0");
        Assert.Equal(1, code);
        Assert.Matches("^The data is written, but some workers may still serve what they had before. y: .*its store is away", errors);

        Assert.Equal(0, (await ImportAsync("--missing-only")).Code);
        Assert.Equal(["x a=1", "x a=1", "y a=1", "y a=1", "y a=1"], asked.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_file_of_several_moments_is_reported()
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("$rooms/state/chat/a", Saved, 0)]), ("fleet/1", []));

        var (code, _, errors) = await ImportAsync();

        Assert.Equal(0, code);
        Assert.StartsWith("The partitions in this file show different moments.", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stores_of_one_file_can_collide_with_each_other_and_the_first_wins()
    {
        await WriteFleetAsync(
            FilePath, ("fleet/0", [("z", "0", 0)]), ("fleet/1", [("a", "0", 0), ("e", "0", 5)]), ("v", [("a", "v", 0), ("b", "v", 0), ("e", "v", 0)]), ("w", [("b", "w", 0), ("z", "0", 0)]));

        var (code, output, _) = await ImportAsync("--into", "fleet", "--json");

        Assert.Equal((1, ""), (code, Stored));
        Assert.Equal(
            $$"""
            {"collision":"a","origin":"v","into":"fleet","with":"fleet/1"}
            {"collision":"b","origin":"w","into":"fleet","with":"v"}
            {"file":"{{FilePath}}","into":"fleet","from":["fleet","v","w"],"written":false,"count":4,"present":1,"collisions":2,"expired":1}

            """, output);
        Assert.Equal((0, "a=0 b=v e=v z=0"), ((await ImportAsync("--into", "fleet", "--overwrite")).Code, Stored));
    }

    [Fact]
    public async Task A_key_that_a_client_writes_after_the_check_is_kept_and_reported()
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 0), ("b", "1", 0)]));
        _fleet.Intercept = (_, request, execute) =>
        {
            if (request.Operation == StoreOperation.Put)
                _fleet.Entries["a"] = ("client", 0);
            return execute();
        };

        var (code, _, errors) = await ImportAsync();

        Assert.Equal((1, "a=client b=1"), (code, Stored));
        Assert.StartsWith("Clients wrote 1 key of the file during the import", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refusals_unknown_outcomes_and_a_lost_worker_are_retried()
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [.. Enumerable.Range(1000, 2500).Select(i => ($"k{i}", $"v{i}", 0L))]));
        var requests = 0;
        _fleet.Intercept = (node, request, execute) => ++requests switch
        {
            > 3000 when node == "x" => throw new IOException(),
            _ when requests % 7 == 0 => StoreResponse.Failed(request.Id, StoreStatus.Retry, "moving"),
            _ when requests % 11 == 0 => execute() with { Status = StoreStatus.Unknown },
            _ => execute(),
        };

        var (code, _, errors) = await ImportAsync();

        Assert.Equal((0, ""), (code, errors));
        Assert.Equal(string.Join(' ', Enumerable.Range(1000, 2500).Select(i => $"k{i}=v{i}")), Stored);
    }

    [Fact]
    public async Task Large_existing_values_are_confirmed_so_that_the_worker_keeps_answering()
    {
        var keys = Enumerable.Range(10, 20).Select(i => $"k{i}").ToArray();
        await WriteFleetAsync(FilePath, ("fleet/0", [.. keys.Select(key => (key, "small", 0L))]));
        var large = new string('x', 1024 * 1024);
        Array.ForEach(keys, key => _fleet.Entries[key] = (large, 0));

        Assert.Contains("20 collisions:", (await ImportAsync("--wait", "0")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StoreStatus.Unavailable, "The fleet store is unavailable: the disk is full.")]
    [InlineData(StoreStatus.Invalid, "The fleet store refuses the key 'a': the disk is full.")]
    internal async Task A_write_that_keeps_failing_ends_the_import_with_its_reason(StoreStatus status, string reason)
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 0)]));
        _fleet.Intercept = (_, request, execute) => request.Operation == StoreOperation.Put ? StoreResponse.Failed(request.Id, status, "the disk is full") : execute();

        var (code, _, errors) = await ImportAsync("--wait", "0");

        Assert.Equal((1, $"Cannot import into the fleet store. {reason} The import is incomplete. You can safely run it again.\n"), (code, errors));
    }

    [Fact]
    public async Task A_file_that_lacks_its_last_byte_writes_nothing()
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 0)]), ("fleet/1", []));
        await File.WriteAllBytesAsync(FilePath, (await File.ReadAllBytesAsync(FilePath))[..^1]);

        var (code, _, errors) = await ImportAsync();

        Assert.Equal((1, ""), (code, Stored));
        Assert.EndsWith("the file is truncated; export it again.\n", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1, "The file has local stores that this fleet does not have: w (1 entry). Nothing was written. For each one, use --map w=STORE")]
    [InlineData("--map w=nobody", 1, "--map w=nobody: this fleet has no local store nobody. Its local stores: x.")]
    [InlineData("--map u=x", 1, "--map u=x: the file has no local store u. Its local stores: w.")]
    [InlineData("--skip u", 1, "--skip u: the file has no such store.")]
    [InlineData("--skip w --map w=x", 1, "Use either --map or --skip for w.")]
    [InlineData("--origin x", 1, "is the backup of a whole fleet. Use --map OLD=x instead of --origin.")]
    [InlineData("--map w", 2, "--map 'w' must have the form OLD=NEW")]
    [InlineData("--map w=x --map w=y", 2, "--map names w more than once.")]
    [InlineData("--into x", 2, "--into 'x' must be fleet.")]
    [InlineData("--into fleet --origin x", 2, "Specify --into or --origin, not both.")]
    [InlineData("--overwrite --missing-only", 2, "Specify --missing-only or --overwrite, not both.")]
    [InlineData("--wait soon", 2, "--wait 'soon' must be a whole number of seconds")]
    public async Task A_local_store_without_a_valid_target_stops_the_import_before_it_writes(string options, int exitCode, string error)
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 0)]), ("w", [("b", "2", 0)]));
        _fleet.LocalStores = [new("x", OriginState.Serving)];

        var (code, _, errors) = await ImportAsync(options.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal((exitCode, ""), (code, Stored));
        Assert.Contains(error, errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_store_of_the_file_has_a_target_or_a_note()
    {
        (string, string, long)[] one = [("a", "1", 0)];
        await WriteFleetAsync(FilePath, ("fleet/0", one), ("same", one), ("renamed", one), ("migrated", one), ("unwanted", one), ("empty", []), ("lost", null));
        var choices = new ImportOptions(IntoFleet: false, new Dictionary<string, string> { ["renamed"] = "same", ["migrated"] = "fleet" }, ["unwanted", "fleet"]);

        var plan = ImportPlan.Of(await ExportFile.VerifyAsync(FilePath, default), choices, ["same"]);

        Assert.Equal([("same", "same renamed"), (null, "migrated")], plan.Steps.Select(step => (step.Target, string.Join(' ', step.Sources.Select(source => source.Name)))));
        Assert.Equal(["lost", "unwanted", "empty", "fleet"], plan.Notes.Select(note => note.Store));
    }

    private Task<(int Code, string Output, string Errors)> ImportAsync(params string[] options) => _fleet.RunAsync(["backup", "import", FilePath, .. options]);
}
