using ClusterActors.Actors;
using ClusterActors.Gateway;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ClusterActors.Web.Tests.Health;

/// <summary>A node that has been unable to do a job for some time is degraded, and stays in service.</summary>
public sealed class HealthWatchSpecs
{
    private volatile string? _problem = "memory is short";

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Only_a_problem_that_lasts_for_the_tolerance_counts()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        var watch = HealthWatch.Of(node.System);
        watch.Add("memory", () => _problem, TimeSpan.FromHours(2));

        Assert.False(IsImpairedAfter(hours: 0) || IsImpairedAfter(hours: 1));
        _problem = null;
        Assert.False(IsImpairedAfter(hours: 2));
        _problem = "memory is short";
        Assert.False(IsImpairedAfter(hours: 0) || IsImpairedAfter(hours: 1));
        Assert.True(IsImpairedAfter(hours: 3));

        bool IsImpairedAfter(int hours)
        {
            watch.Check(node.System.Scheduler.MonotonicClock + TimeSpan.FromHours(hours));
            return Readiness.Of(node.System).Impairments.ContainsKey("memory");
        }
    }

    [Fact]
    public async Task The_health_check_is_degraded_with_the_reason_until_the_part_works_again()
    {
        await using var app = await new WebApp(services => services.AddHealthChecks().AddClusterActors()).StartAsync();
        await app.HealthAsync(entry => entry.Status == HealthStatus.Healthy);

        HealthWatch.Of(NodeRegistration.NodeOf(app.App.Services).System).Add("memory", () => _problem, TimeSpan.Zero);

        var health = await app.HealthAsync(entry => entry.Status != HealthStatus.Healthy);
        Assert.Equal((HealthStatus.Degraded, "memory is short"), (health.Status, health.Description));
        _problem = null;
        await app.HealthAsync(entry => entry.Status == HealthStatus.Healthy);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_status_and_the_log_name_the_part_and_both_probes_pass()
    {
        await using var node = await WebNode.StartAsync();

        HealthWatch.Of(node.System).Add("memory", () => _problem, TimeSpan.Zero);

        await ShowsAsync(node, "/api/v1/fleet", "impaired: cannot do all its work (memory)");
        await ShowsAsync(node, "/readyz", "ok\n");
        await ShowsAsync(node, "/livez", "ok\n");
        await Eventually.HoldsAsync(() => node.Warnings.Any(line => line.Contains("(memory): memory is short", StringComparison.Ordinal)), "it is logged");
    }

    private static async Task ShowsAsync(WebNode node, string path, string expected)
    {
        var text = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await node.SendAsync("GET", path);
                text = await response.Content.ReadAsStringAsync();
                return text.Contains(expected, StringComparison.Ordinal);
            },
            () => text);
    }
}
