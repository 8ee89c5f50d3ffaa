using ClusterActors.Node.Tests.Operator;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Tests;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.FleetTests.Rooms;

/// <summary><c>clusteractors jobs</c> and the HTTP API against a fleet.</summary>
public sealed class JobOperatorSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_operator_sees_and_controls_the_work_of_all_instances(bool usesPostgreSql)
    {
        using var invoicing = new Invoicing();
        var database = usesPostgreSql ? await server.CreateSchemaAsync() : null;
        var settings = WebApp.Fleet(2);
        var manager = $"127.0.0.1:{settings[0].Single(setting => setting.StartsWith("clustersPort=", StringComparison.Ordinal)).Split('=')[1]}";
        await using var first = Create(settings[0]);
        await using var second = Create(settings[1]);
        second.App.MapClusterActorsDashboard("/fleet");
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await Eventually.HoldsAsync(
            async () => (await RunAsync(manager, "rooms", "list")).Output is var rooms && rooms.Contains("app-0", StringComparison.Ordinal)
                && rooms.Contains("app-1", StringComparison.Ordinal) && !rooms.Contains("no lease", StringComparison.Ordinal),
            () => "both instances run rooms");
        await Invoicing.StartWorkAsync(first.Get<IRooms>());

        var listed = await ShowsAsync("next run ", "  running for ", "  failing, age ", "  set aside, age ", "call invoice unbooked ");
        Assert.Contains($"job invoice {Invoicing.Markup} ", listed, StringComparison.Ordinal);
        Assert.Contains("<i>No bank</i>?[2J", listed, StringComparison.Ordinal);
        await Fleet.ApiReplyAsync(() => second.Client.GetAsync("/fleet/api/v1/jobs?state=set-aside"), reply => reply["jobs"]!.AsArray().Count == 2);

        invoicing.Mend();
        Assert.Contains("  paused, ", await OrderAsync(0, "pause", "Billing"), StringComparison.Ordinal);
        await OrderAsync(0, "run", "Billing");
        await OrderAsync(0, "resume", "Billing");
        Assert.Contains("no schedule", await OrderAsync(1, "run", "Other"), StringComparison.Ordinal);
        foreach (var id in new[] { Invoicing.Markup, "unpaid", "unbooked" })
            Assert.Contains("Tried again: 1", await OrderAsync(0, "retry", "invoice", id, "--all"), StringComparison.Ordinal);
        Assert.Contains("Cancel it before", await OrderAsync(1, "drop", "invoice", "hung", "print", "--yes"), StringComparison.Ordinal);
        await OrderAsync(0, "cancel", "invoice", "hung", "print");
        Assert.StartsWith("""{"count":1}""", await OrderAsync(0, "drop", "invoice", "hung", "print", "--yes", "--json"), StringComparison.Ordinal);

        await Eventually.HoldsAsync(
            async () => !(await ShowsAsync("No jobs.")).Contains("last success none", StringComparison.Ordinal), () => "the schedule has succeeded");
        await Eventually.EqualsAsync("billing charge mail post", () => string.Join(' ', invoicing.Done.Order(StringComparer.Ordinal)), "the work that is done");
        await invoicing.LogsAsync("audit: jobs cancel invoice/hung print by alice@ops-1: 1 changed");

        WebApp Create(string[] own) => database is null
            ? new(services => invoicing.AddTo(services).AddClusterActors(), "Development", own)
            : new(
                services => invoicing.AddTo(services).AddClusterActors().AddClusterActorsPostgreSql(database),
                "Development",
                [.. own.Where(setting => !setting.StartsWith("clustersServer=", StringComparison.Ordinal))]);

        async Task<string> OrderAsync(int exitCode, params string[] arguments)
        {
            var (actual, output) = await RunAsync(manager, ["jobs", .. arguments]);
            Assert.True(actual == exitCode, $"exit code {actual}: {output}");
            return output;
        }

        async Task<string> ShowsAsync(params string[] texts)
        {
            var output = "";
            await Eventually.HoldsAsync(
                async () => (output = (await RunAsync(manager, "jobs")).Output) is var all && texts.All(text => all.Contains(text, StringComparison.Ordinal)),
                () => $"the list has {string.Join(", ", texts)}\n{output}");
            return output;
        }
    }

    private static async Task<(int Code, string Output)> RunAsync(string manager, params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime();
        return (await console.RunAsync([.. arguments, "--manager", manager]), console.Output + console.Errors);
    }
}
