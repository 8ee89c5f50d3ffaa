using System.Collections.Concurrent;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.TestSupport;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.Node.Tests.Operator.Backups.Files;

/// <summary>How an import that replaces rooms keeps the workers from running them.</summary>
public sealed class FleetHoldSpecs : IAsyncLifetime, IDisposable
{
    private const string Key = "$rooms/state/account/a";
    private const string InFile = """{"format":1,"state":1}""";
    private const string InFleet = """{"format":1,"state":2}""";

    private readonly ScratchFolder _folder = new();
    private readonly MockFleet _fleet = new();

    // The workers on which no room runs, and those of them at each write.
    private readonly ConcurrentDictionary<string, string> _held = new();
    private readonly List<string> _writes = [];
    private volatile bool _endedAsPartial;
    private Action _onWrite = () => { };

    private string FilePath => Path.Combine(_folder.Path, "fleet.backup");

    public Task InitializeAsync()
    {
        _fleet.AddWorker("x");
        _fleet.AddWorker("y");
        _fleet.Entries[Key] = (InFleet, 0);
        _fleet.Hold = Hold;
        _fleet.Intercept = (_, request, execute) =>
        {
            if (request.Operation == StoreOperation.Put)
            {
                _writes.Add(string.Concat(_held.Keys.Order(StringComparer.Ordinal)));
                _onWrite();
            }

            return execute();
        };
        return WriteFleetAsync(FilePath, ("fleet/0", [(Key, InFile, 0)]));
    }

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_import_writes_when_the_rooms_of_all_workers_have_stopped_and_reports_the_failed_calls()
    {
        var requests = 0;
        _fleet.Hold = (node, request) => (node, node == "y" ? ++requests : 0) switch
        {
            (_, 1) => Reply.Failed(FailureCode.Conflict, "bob is importing another backup"),
            (_, 2) => new HoldStatus("stopping", Running: 5).ToReply(),
            _ => Hold(node, request),
        };

        var (code, _, errors) = await ImportAsync("--overwrite");

        Assert.Equal((0, "xy", 0, false), (code, string.Join(' ', _writes), _held.Count, _endedAsPartial));
        Assert.Contains("6 calls to rooms failed with Unavailable", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_import_waits_until_a_new_leader_knows_all_workers()
    {
        var views = 0;
        _fleet.IsSettled = () => views >= 3;
        _fleet.Hold = (node, request) =>
        {
            if (node == "x" && ++views == 3)
                _fleet.AddWorker("z");
            return Hold(node, request);
        };

        Assert.Equal((0, "xyz"), ((await ImportAsync("--overwrite")).Code, string.Join(' ', _writes)));
    }

    [Theory]
    [InlineData("z", "xy xyz")]
    [InlineData("y", "xy xy")]
    public async Task The_import_writes_again_after_a_worker_has_joined_or_restarted(string node, string writes)
    {
        _onWrite = () =>
        {
            _onWrite = () => { };
            if (!_held.TryRemove(node, out _))
                _fleet.AddWorker(node);
        };

        var (code, _, errors) = await ImportAsync("--overwrite");

        Assert.Equal((0, writes, 0), (code, string.Join(' ', _writes), _held.Count));
        Assert.Contains($"Rooms may have run on {node}, which started or lost contact during the import. Writing", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_import_fails_if_a_worker_keeps_restarting_and_ends_the_holds()
    {
        _onWrite = () => _held.TryRemove("y", out _);

        var (code, _, errors) = await ImportAsync("--overwrite");

        Assert.Equal((1, 3, 0), (code, _writes.Count, _held.Count));
        Assert.Contains("Rooms run again, and may disagree with each other. The import is incomplete.", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_import_finds_another_worker_while_a_renewal_waits_for_the_leader()
    {
        using var renewalAsks = new ManualResetEventSlim();
        using var importAsks = new ManualResetEventSlim();
        _onWrite = () =>
        {
            _onWrite = () => { };
            _fleet.IsSettled = () =>
            {
                (renewalAsks.IsSet ? importAsks : renewalAsks).Set();
                return importAsks.Wait(Eventually.Limit);
            };
            Assert.True(renewalAsks.Wait(Eventually.Limit));
            throw new IOException("The worker has crashed.");
        };

        Assert.Equal((0, InFile), ((await ImportAsync("--overwrite")).Code, _fleet.Entries[Key].Value));
    }

    [Fact]
    public async Task An_interrupted_import_tells_the_operator_and_the_workers_that_it_is_incomplete()
    {
        using var interruption = new CancellationTokenSource();
        _fleet.Interruption = interruption.Token;
        _onWrite = interruption.Cancel;

        var (code, _, errors) = await ImportAsync("--overwrite");

        Assert.Equal((1, 0, true), (code, _held.Count, _endedAsPartial));
        Assert.Contains("was interrupted. Rooms run again, and may disagree with each other. The import is incomplete.", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_worker_that_has_left_its_address_to_another_does_not_stop_the_import()
    {
        _fleet.Replaced["gone"] = "y";
        _fleet.Entries[Key] = (InFleet, 0);

        var (code, _, _) = await ImportAsync("--overwrite");

        Assert.Equal((0, InFile, 0), (code, _fleet.Entries[Key].Item1, _held.Count));
    }

    [Theory]
    [InlineData("--missing-only")]
    [InlineData("--overwrite --dry-run")]
    public async Task An_import_that_replaces_nothing_stops_no_room(string options)
    {
        var requests = 0;
        _fleet.Hold = (_, _) =>
        {
            Interlocked.Increment(ref requests);
            return Reply.Done();
        };

        Assert.Equal((0, 0), ((await ImportAsync(options.Split(' '))).Code, requests));
    }

    [Fact]
    public async Task An_import_that_holds_no_rooms_also_reports_its_failure_to_the_workers()
    {
        _fleet.Entries.Clear();
        _fleet.Intercept = (_, request, execute) =>
            request.Operation == StoreOperation.Put ? StoreResponse.Failed(request.Id, StoreStatus.Invalid, "no") : execute();

        Assert.Equal((1, true), ((await ImportAsync("--missing-only")).Code, _endedAsPartial));
    }

    private Reply Hold(string node, HoldRequest request)
    {
        _endedAsPartial = request.IsPartial;
        var hold = request.Ends ? _held.TryRemove(node, out var ended) ? ended : null : _held.GetOrAdd(node, _ => Guid.NewGuid().ToString());
        return new HoldStatus(hold, FailedCalls: 3).ToReply();
    }

    private Task<(int Code, string Output, string Errors)> ImportAsync(params string[] options) => _fleet.RunAsync(["backup", "import", FilePath, .. options]);
}
