using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Actors.Tests.Gateway.Links;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class WithdrawnSecretSpecs
{
    [Fact]
    public async Task Withdrawing_a_secret_closes_only_the_links_that_use_it()
    {
        using var guard = new Guard();
        await using var node = await TestNode.StartManagerAsync(guard.Settings);
        using FramePeer ofOperator = (await Guard.ProveAsync(node.ClusterPort, AccessScope.Operator)).Link, ofViewer = (await Guard.ProveAsync(node.ClusterPort, AccessScope.Viewer)).Link;

        await File.WriteAllTextAsync(node.Settings.Security.OperatorSecret!.FilePath!, "a new secret for the operators");

        Assert.Contains("withdrawn", System.Text.Encoding.UTF8.GetString((await ofOperator.ReadCloseAsync()).Payload), StringComparison.Ordinal);
        Assert.StartsWith("action=1000", await ofViewer.AskTextAsync("action=9&events=1"), StringComparison.Ordinal);
        Assert.Contains("not-authorized", await ofViewer.AskTextAsync("action=100"), StringComparison.Ordinal);
        await node.HasLoggedAsync("because its secret has been withdrawn");
    }

    [Fact]
    public async Task A_worker_closes_its_link_to_a_manager_that_uses_the_withdrawn_secret()
    {
        using Guard ofManager = new(), ofWorker = new();
        await using var manager = await TestNode.StartManagerAsync(ofManager.Settings);
        await using var worker = await TestNode.StartAsync($"node = w, clustersRole = 1, clustersServer = [\"127.0.0.1:{manager.ClusterPort}\"], {ofWorker.Settings}");
        await worker.HasLoggedAsync("Reporting to the manager");

        // This secret has no file, so the polls leave it alone.
        var live = NodeContext.In(worker.System)!.Live;
        live.Replace(live.Current with { Security = live.Current.Security.With(SecretKind.Fleet, new SecretPair(Secrets.Other)) });

        await worker.HasLoggedAsync("because its secret has been withdrawn");
        await worker.HasLoggedAsync("it does not know the secret of this server");
    }
}
