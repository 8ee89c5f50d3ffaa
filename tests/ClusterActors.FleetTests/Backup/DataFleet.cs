using ClusterActors.FleetTests.Authority;
using ClusterActors.FleetTests.Data;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Backup;

/// <summary>A manager and workers that back up each other's data, and all that clients asked the first of them and were answered.</summary>
public sealed class DataFleet : VotingFleet
{
    private const string SecretSetting = "security.secretFile=";

    private readonly int _seed;
    private readonly string[] _proof;
    private int _round;

    /// <param name="workers">How many.</param>
    /// <param name="seed">Of all that is done at random.</param>
    /// <param name="network">Has a namespace for the manager, and then for each worker.</param>
    /// <param name="settings">More settings of every server.</param>
    public DataFleet(int workers, int seed, IsolatedNetwork? network = null, params string[] settings)
        : base(
            managers: 1,
            workers,
            network: network,
            settings: ["akkaMember=off", "worker.handler=data", "store.segmentSize=1MiB", "store.memory=8MiB", "store.reserve=1MiB", .. settings])
    {
        _seed = seed;
        _proof = settings.FirstOrDefault(setting => setting.StartsWith(SecretSetting, StringComparison.Ordinal)) is { } secret
            ? ["--secret-file", secret[SecretSetting.Length..]]
            : [];
    }

    internal FleetMember Manager => Voters[0];

    /// <summary>The worker whose data is looked at.</summary>
    internal FleetMember Owner => Workers[0];

    public History History { get; } = new();

    /// <summary>Where clients find the data of the first worker, while that has it.</summary>
    public DataPlace Place => new(Owner.Address.Host, Owner.BusinessPort);

    public override string Context() => $"seed {_seed}, round {_round}\n{base.Context()}";

    /// <summary>Clients of the first worker, until they are disposed of.</summary>
    public Task<DataLoad> LoadAsync(DataPlace? place = null, LoadShape? shape = null) => DataLoad.StartAsync(place ?? Place, History, (_seed * 1000) + ++_round, shape);

    /// <summary>Has workers lost at the same time, in the middle of a load, and started again; then everything is read back.</summary>
    public async Task LoseAsync(LoadShape? shape, params Loss[] losses)
    {
        await using (var load = await LoadAsync(shape: shape))
        {
            await load.HasWrittenAsync(shape is null ? 150 : 20);
            var lost = losses.Select(loss => Workers[loss.Worker]).ToArray();
            await Task.WhenAll(losses.Select(EndAsync));
            if (lost.Contains(Owner))
            {
                await load.FinishAsync();
                History.Restarted();
            }

            await StartAsync(lost);
            if (!lost.Contains(Owner))
                await load.HasWrittenAsync(load.Written + 100);
            await load.FinishAsync();
        }

        await ReadBackAsync();
    }

    /// <summary>Another client reads everything back.</summary>
    public Task ReadBackAsync() => Readback.AssertAsync(Place, History, $"r{++_round}", Context());

    /// <summary>Waits until a write is acknowledged at a level.</summary>
    public async Task AcknowledgesAsync(AckLevel level)
    {
        const string Key = "probe";
        await using var client = await DataClient.ConnectAsync(Place);
        DataReply? last = null;
        await Eventually.HoldsAsync(
            async () => (last = await client.PutAsync(Key, "value")) is { IsOk: true } && last.Acks == level,
            () => $"writes are acknowledged by {level}; last {last}\n{Context()}");
        await Eventually.HoldsAsync(
            async () => (await client.RemoveAsync(Key)) is { IsOk: true } or { Code: DataCode.NotFound },
            () => $"{Key} is removed again\n{Context()}");
    }

    /// <summary>What the manager hears of the data of a worker from one that tells of it.</summary>
    internal async Task<OriginView?> ViewAsync(FleetMember teller, FleetMember origin) => (await Fleet.ViewAsync(Manager.Address))?.Nodes
        .SingleOrDefault(node => node.Node == teller.Node)?.Report.Origins
        .SingleOrDefault(view => view.Origin == origin.Node);

    /// <summary>Calls the console until it has done what it is told: a server may not be reached at once.</summary>
    public async Task OrderAsync(params string[] arguments)
    {
        var output = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                await using var call = NodeProcess.Start([.. arguments, "--manager", Manager.Address.ToString(), .. _proof]);
                var code = await call.EndAsync();
                output = call.Output;
                return code == 0;
            },
            () => $"{string.Join(' ', arguments)} succeeds:\n{output}\n{Context()}");
    }

    /// <summary>Starts the manager and the first workers, and waits until each local store has its replica.</summary>
    public async Task StartAsync(int workers)
    {
        await StartAsync(Workers.Take(workers).Prepend(Manager));
        await ShowsAsync(data => data.LocalStores.Count(store => store.State == OriginState.Serving) == workers, "every store has its replica");
    }

    /// <summary>Waits until the local store of a worker meets a condition.</summary>
    internal async Task<StoreView> ShowsAsync(FleetMember origin, Func<StoreView, bool> condition, string expectation) =>
        (await ShowsAsync(data => data.LocalStores.Any(store => store.Name == origin.Node && condition(store)), expectation))
        .LocalStores.Single(store => store.Name == origin.Node);

    /// <summary>Runs an operator's command in this process, with the real clock.</summary>
    public async Task<(int Code, string Output)> RunAsync(params string[] arguments)
    {
        var captured = CapturedConsole.WithRealTime(width: 400);
        var console = captured.Console with { WatchInterval = TimeSpan.FromMilliseconds(100) };
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var code = await Node.Operator.CommandLine.RunAsync(
            [.. arguments, "--manager", Manager.Address.ToString()], console, (_, _) => throw new InvalidOperationException(), limit.Token);
        return (code, captured.Output + captured.Errors);
    }

    /// <summary>Runs a command, and checks its exit code and a part of its output.</summary>
    public async Task ExpectAsync(int code, string text, params string[] arguments)
    {
        var result = await RunAsync(arguments);
        Assert.True(result.Code == code && result.Output.Contains(text, StringComparison.Ordinal), $"{string.Join(' ', arguments)}: {result}\n{Context()}");
    }

    /// <summary>
    /// Repeats a command that changes nothing until it succeeds with a text, and returns its output. A store is degraded whenever a replica is late.
    /// </summary>
    public async Task<string> ReportsAsync(string text, params string[] arguments)
    {
        var result = (Code: 0, Output: "");
        await Eventually.HoldsAsync(
            async () => (result = await RunAsync(arguments)).Code == 0 && result.Output.Contains(text, StringComparison.Ordinal),
            () => $"{string.Join(' ', arguments)}: {result}\n{Context()}");
        return result.Output;
    }

    /// <summary>Writes to the store of the first worker, and records the history.</summary>
    public async Task FillAsync()
    {
        await using var load = await LoadAsync();
        await load.HasWrittenAsync(100);
        await load.FinishAsync();
    }

    /// <summary>Checks that a worker serves every acknowledged write to the store of the first worker.</summary>
    internal Task ReadBackAtAsync(FleetMember primary) => Readback.AssertAsync(
        new DataPlace(primary.Address.Host, primary.BusinessPort, Owner.Node), History, $"at-{primary.Node}", Context());

    private async Task EndAsync(Loss loss)
    {
        var worker = Workers[loss.Worker];
        worker.Send(loss.Leaves ? Signal.Terminate : Signal.Kill);
        var code = await worker.EndAsync();
        Assert.True(code == 0 || !loss.Leaves, $"{worker.Node} left with {code}\n{worker.Newest}");
        if (loss.Disk == DiskEnd.Deleted)
            worker.LoseDisk();
        else if (loss.Disk == DiskEnd.Damaged)
            StoredLog.Of(Path.Combine(worker.Folder, worker.Node, worker == Owner ? "origin" : Path.Combine("copies", Owner.Node))).FlipSynced();
    }
}
