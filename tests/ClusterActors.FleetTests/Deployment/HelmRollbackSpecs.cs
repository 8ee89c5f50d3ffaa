using System.Text.Json;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>Upgrades and rollbacks in a real API server. Helm 3 patches on the client, and Helm 4 on the server unless it is told otherwise.</summary>
public sealed class HelmRollbackSpecs : IAsyncLifetime, IDisposable
{
    private const string Autoscaling = "--set=autoscaling.enabled=true";
    private const string Secret = "api/v1/namespaces/shop/secrets/chat-secrets";
    private const string Workers = "apis/apps/v1/namespaces/shop/statefulsets/chat-worker";
    private const string Instances = "apis/apps/v1/namespaces/shop/deployments/chat-instance";
    private const string Autoscaler = "apis/autoscaling/v2/namespaces/shop/horizontalpodautoscalers/chat-worker";
    private const string Rotated = "cm90YXRlZA==";

    private readonly TemporaryFiles _files = new();
    private readonly ApiServer _server = new();
    private readonly Helm _helm;

    public HelmRollbackSpecs() => _helm = new Helm(_files.Root, _server.KubeConfig);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _server.DisposeAsync();

    public void Dispose() => _files.Dispose();

    [SkippableTheory]
    [InlineData(Workers, "", false)]
    [InlineData(Workers, "", true)]
    [InlineData(Instances, "database", false)]
    public async Task A_rollback_keeps_a_rotated_secret_and_the_workers_of_the_autoscaler(string workers, string database, bool isServerSide)
    {
        string[] values = [Autoscaling, $"--set=postgreSql.existingSecret={database}", .. await StartAsync(isServerSide)];
        await _helm.UpgradeAsync(["--install", "--set=image.tag=1", .. values]);
        await ScaleAsync(workers, 5);
        await _helm.UpgradeAsync(["--set=image.tag=2", .. values]);
        await RotateAsync();
        await ScaleAsync(workers, 8);
        await _helm.UpgradeAsync(["--set=image.tag=3", .. values]);

        foreach (var revision in new[] { 2, 1 })
        {
            await RollBackAsync(revision);
            Assert.Contains($"shop:{revision}", (await _server.GetAsync(workers)).GetRawText(), StringComparison.Ordinal);
            Assert.Equal((8, Rotated), (await CountAsync(workers), await OperatorSecretAsync()));
        }
    }

    [SkippableFact]
    public async Task A_rollback_of_turning_autoscaling_off_keeps_the_workers()
    {
        var mode = await StartAsync(isServerSide: false);
        await _helm.UpgradeAsync(["--install", Autoscaling, .. mode]);
        await ScaleAsync(Workers, 8);

        await _helm.UpgradeAsync(["--set=workers.replicas=4", .. mode]);
        var limits = (await _server.GetAsync(Autoscaler)).GetProperty("spec");
        await ScaleAsync(Workers, 4);
        await RollBackAsync(1);

        Assert.Equal((4, 4), (limits.GetProperty("minReplicas").GetInt32(), limits.GetProperty("maxReplicas").GetInt32()));
        Assert.Equal(4, await CountAsync(Workers));
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_release_of_the_last_chart_keeps_its_secrets_and_workers_and_can_go_back(bool isServerSide)
    {
        string[] values = [Autoscaling, .. await StartAsync(isServerSide)];
        string[] previous = ["upgrade", "--install", "chat", PreviousRelease.Chart, "--namespace=shop", Helm.Image, .. values];
        await _helm.ExpectAsync(0, "STATUS: deployed", previous);
        await ScaleAsync(Workers, 5);
        await _helm.ExpectAsync(0, "STATUS: deployed", previous);
        await ScaleAsync(Workers, 8);
        await RotateAsync();
        var secrets = await SecretsAsync();

        await _helm.UpgradeAsync(["--install", .. values]);
        Assert.Equal((8, secrets), (await CountAsync(Workers), await SecretsAsync()));
        await _helm.UpgradeAsync(["--set=image.tag=2", .. values]);
        await ScaleAsync(Workers, 9);
        await RollBackAsync(0);
        Assert.Equal((9, secrets), (await CountAsync(Workers), await SecretsAsync()));

        await _helm.ExpectAsync(0, "STATUS: deployed", previous);
        Assert.Equal((9, secrets), (await CountAsync(Workers), await SecretsAsync()));
    }

    /// <summary>Starts the API server, and returns the options with which Helm patches in the given way.</summary>
    private async Task<string[]> StartAsync(bool isServerSide)
    {
        Skip.IfNot(Tools.Has("helm") && Tools.Has("kube-apiserver") && Tools.Has("etcd"), "needs helm, kube-apiserver and etcd");
        var isHelm3 = (await _helm.ExpectAsync(0, "v", "version", "--short")).StartsWith("v3", StringComparison.Ordinal);
        Skip.If(isHelm3 && isServerSide, "needs Helm 4");
        await _server.StartAsync();
        await _server.PostAsync("api/v1/namespaces", """{ "metadata": { "name": "shop" } }""");
        return isHelm3 || isServerSide ? [] : ["--server-side=false"];
    }

    /// <summary>Goes back to a revision, or with 0 to the one before the last.</summary>
    private Task<string> RollBackAsync(int revision) => _helm.ExpectAsync(0, "Rollback was a success", "rollback", "chat", $"{revision}", "--namespace=shop");

    /// <summary>Sets the count as an autoscaler does.</summary>
    private Task<JsonElement> ScaleAsync(string workers, int count) =>
        _server.SendAsync(HttpMethod.Patch, $"{workers}/scale", $$"""{ "spec": { "replicas": {{count}} } }""");

    private Task<JsonElement> RotateAsync() => _server.SendAsync(HttpMethod.Patch, Secret, $$"""{ "data": { "operator": "{{Rotated}}" } }""");

    private async Task<int> CountAsync(string workers) => (await _server.GetAsync(workers)).GetProperty("spec").GetProperty("replicas").GetInt32();

    private async Task<string> SecretsAsync() => (await _server.GetAsync(Secret)).GetProperty("data").GetRawText();

    private async Task<string?> OperatorSecretAsync() => (await _server.GetAsync(Secret)).GetProperty("data").GetProperty("operator").GetString();
}
