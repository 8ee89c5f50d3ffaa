using ClusterActors.Client;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Page;

/// <summary>What a fleet with a secret reports of its activity to a caller without one.</summary>
public sealed class ActivityScopeSpecs
{
    [Fact]
    public async Task A_manager_refuses_the_details_and_a_standalone_dashboard_does_without_them()
    {
        using var files = new TemporaryFiles();
        await using var manager = await NodeProcess.RunManagerAsync(
            $"security.secretFile=\"{files.Write("secret", "secret-of-the-servers")}\"", "security.anonymousView=on");
        await using var client = new ManagerClient([manager.Manager]);
        var port = FreePort.Next();
        await using var dashboard = NodeProcess.Start("dashboard", "--manager", manager.Manager.ToString(), "--port", $"{port}");
        await Eventually.HoldsAsync(() => dashboard.Output.Contains($":{port}", StringComparison.Ordinal), "the dashboard listens");
        using var http = new HttpClient();

        var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => client.ActivityAsync(new ActivityRequest(WithDetails: true), default));
        var reply = await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/api/v1/activity"));

        Assert.Equal(FailureCode.NotAuthorized, refusal.Code);
        Assert.Contains("\"hubCalls\"", reply, StringComparison.Ordinal);
    }
}
