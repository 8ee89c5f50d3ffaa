using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Node.Tests.Processes.Authority;
using ClusterActors.Node.Tests.Processes.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Processes.Backup;

/// <summary>Starts the workers of a <see cref="DataFleet"/> one by one, and looks at the fleet as an operator does.</summary>
internal static class InventoryFleet
{
    /// <summary>Starts the manager and the first workers, and waits until each local store has its replica.</summary>
    public static async Task StartAsync(this DataFleet fleet, int workers)
    {
        await Task.WhenAll(fleet.Workers.Take(workers).Prepend(fleet.Manager).Select(member => member.StartAsync()));
        await fleet.ShowsAsync(data => data.LocalStores.Count(store => store.State == OriginState.Serving) == workers, "every store has its replica");
    }

    /// <summary>Stops a worker with SIGTERM, and deletes its disk.</summary>
    public static async Task RemoveAsync(this FleetMember worker)
    {
        worker.Send(Signal.Terminate);
        Assert.Equal(0, await worker.EndAsync());
        Directory.Delete(worker.Folder, recursive: true);
    }

    /// <summary>Waits until the leader's view meets a condition.</summary>
    public static async Task<DataView> ShowsAsync(this DataFleet fleet, Func<DataView, bool> condition, string expectation)
    {
        DataView? data = null;
        await using var client = new ManagerClient([fleet.Manager.Address]);
        await Fleet.HoldsAsync(
            async () =>
            {
                try
                {
                    return condition(data = await client.DataAsync());
                }
                catch (FleetException)
                {
                    return false;
                }
            },
            () => $"{expectation}\n{data?.ToJson()}\n{fleet.Context}");
        return data!;
    }

    /// <summary>Waits until the local store of a worker meets a condition.</summary>
    public static async Task<StoreView> ShowsAsync(this DataFleet fleet, FleetMember origin, Func<StoreView, bool> condition, string expectation) =>
        (await fleet.ShowsAsync(data => data.LocalStores.Any(store => store.Name == origin.Node && condition(store)), expectation))
        .LocalStores.Single(store => store.Name == origin.Node);

    /// <summary>Runs an operator's command in this process, with the real clock.</summary>
    public static async Task<(int Code, string Output)> RunAsync(this DataFleet fleet, params string[] arguments)
    {
        var captured = CapturedConsole.WithRealTime(width: 400);
        var console = captured.Console with { WatchInterval = TimeSpan.FromMilliseconds(100) };
        using var limit = new CancellationTokenSource(TestSupport.Eventually.Limit);
        var code = await Node.Operator.CommandLine.RunAsync(
            [.. arguments, "--manager", fleet.Manager.Address.ToString()], console, (_, _) => throw new InvalidOperationException(), limit.Token);
        return (code, captured.Output + captured.Errors);
    }

    /// <summary>Runs a command, and checks its exit code and a part of its output.</summary>
    public static async Task ExpectAsync(this DataFleet fleet, int code, string text, params string[] arguments)
    {
        var result = await fleet.RunAsync(arguments);
        Assert.True(result.Code == code && result.Output.Contains(text, StringComparison.Ordinal), $"{string.Join(' ', arguments)}: {result}\n{fleet.Context}");
    }

    /// <summary>
    /// Repeats a command that changes nothing until it succeeds with a text, and returns its output. A store is degraded whenever a replica is late.
    /// </summary>
    public static async Task<string> ReportsAsync(this DataFleet fleet, string text, params string[] arguments)
    {
        var result = (Code: 0, Output: "");
        await Fleet.HoldsAsync(
            async () => (result = await fleet.RunAsync(arguments)).Code == 0 && result.Output.Contains(text, StringComparison.Ordinal),
            () => $"{string.Join(' ', arguments)}: {result}\n{fleet.Context}");
        return result.Output;
    }

    /// <summary>Writes to the store of the first worker, and records the history.</summary>
    public static async Task FillAsync(this DataFleet fleet)
    {
        await using var load = await fleet.LoadAsync();
        await load.HasWrittenAsync(100);
        await load.FinishAsync();
    }

    /// <summary>Checks that a worker serves every acknowledged write to the store of the first worker.</summary>
    public static Task ReadBackAtAsync(this DataFleet fleet, FleetMember primary) => Readback.AssertAsync(
        new DataPlace(primary.Address.Host, primary.BusinessPort, fleet.Owner.Node), fleet.History, $"at-{primary.Node}", fleet.Context);
}
