using System.Text;
using System.Text.Json;
using ClusterActors.FleetTests.Backup;
using ClusterActors.FleetTests.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Deployment;

public sealed class HelmChartSpecs : IDisposable
{
    private const string Everything = "--set=ingress.enabled=true,ingress.host=chat.example.com,ingress.tlsSecret=chat-tls,autoscaling.enabled=true";
    private const string Workers = "apis/apps/v1/namespaces/shop/statefulsets/chat-worker";
    private const string Managers = "apis/apps/v1/namespaces/shop/statefulsets/chat-manager";
    private const string Ingress = "apis/networking.k8s.io/v1/namespaces/shop/ingresses/chat-clients";
    private const string Pods = "api/v1/namespaces/shop/pods";
    private const string Settings = "api/v1/namespaces/shop/configmaps/chat-settings";
    private const string Secret = "api/v1/namespaces/shop/secrets/chat-secrets";

    private readonly TemporaryFiles _files = new();
    private Helm _helm;

    public HelmChartSpecs() => _helm = new Helm(_files.Root, _files.Write("kubeconfig", ""));

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    [Trait("Category", "Gate")]
    public async Task The_chart_passes_lint_and_has_the_version_of_the_program()
    {
        Skip.IfNot(Tools.Has("helm"), "needs helm");

        await _helm.ExpectAsync(0, "0 chart(s) failed", "lint", "--strict", Helm.Chart, Helm.Image, Everything, "--set=serviceMonitor.enabled=true");
        await _helm.ExpectAsync(0, $"shop:{typeof(Node.Run.NodeRunner).Assembly.GetName().Version!.ToString(3)}\"", "template", "chat", Helm.Chart, Helm.Image);
    }

    [SkippableFact]
    [Trait("Category", "Gate")]
    public async Task A_tool_that_only_renders_the_chart_can_keep_the_address_of_a_worker_that_leaves()
    {
        Skip.IfNot(Tools.Has("helm"), "needs helm");

        var chart = await _helm.ExpectAsync(
            0, "host: \"chat-worker-3.chat.example.com\"", "template", "chat", Helm.Chart, Helm.Image, "--set=workers.replicas=3,workers.addresses=4,ingress.enabled=true,ingress.host=chat.example.com");

        Assert.Contains("pod-name: chat-worker-3", chart, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("image.repository=", "image.repository is required")]
    [InlineData("managers.replicas=2", "replicas")]
    [InlineData("workers.replica=5", "replica")]
    [InlineData("workers.publicAddress=chat.example.com", "publicAddress")]
    [InlineData("ingress.enabled=true", "ingress.host is required")]
    [InlineData("autoscaling.enabled=true,autoscaling.maxReplicas=2", "must not exceed")]
    [Trait("Category", "Gate")]
    public async Task Invalid_values_are_refused(string values, string error)
    {
        Skip.IfNot(Tools.Has("helm"), "needs helm");

        await _helm.ExpectAsync(1, error, "template", "chat", Helm.Chart, Helm.Image, $"--set={values}");
    }

    [SkippableFact]
    public async Task The_chart_installs_and_its_hooks_move_the_data_of_a_worker_only_when_it_is_scaled_in()
    {
        Skip.IfNot(Tools.Has("helm") && Tools.Has("kube-apiserver") && Tools.Has("etcd"), "needs helm, kube-apiserver and etcd");
        await using var server = new ApiServer();
        await server.StartAsync();
        _helm = new Helm(_files.Root, server.KubeConfig);
        await server.PostAsync("api/v1/namespaces", """{ "metadata": { "name": "shop", "labels": { "pod-security.kubernetes.io/warn": "restricted" } } }""");

        await _helm.UpgradeAsync("--install", "--set=workers.replicas=4");
        var secret = (await server.GetAsync(Secret)).GetProperty("data").GetRawText();
        await _helm.UpgradeAsync(Everything, "--set=settings=clusterActors.worker.handler = chat");
        Assert.Equal(secret, (await server.GetAsync(Secret)).GetProperty("data").GetRawText());
        Assert.Equal(4, (await server.GetAsync(Workers)).GetProperty("spec").GetProperty("replicas").GetInt32());
        await _helm.RefusesUpgradeAsync("managers.replicas must stay 3", "--set=managers.replicas=5");
        Assert.Contains("wss://chat-worker-1.chat.example.com/", await CheckConfigAsync(server, "worker"), StringComparison.Ordinal);
        Assert.Contains("chat-manager-2.chat-nodes.shop.svc.cluster.local:9292", await CheckConfigAsync(server, "manager"), StringComparison.Ordinal);

        await ChangeVolumesAsync(server);
        await UpgradeWithAManagerDownAsync(server);
        await ScaleInAndOutAsync(server);
    }

    /// <summary>The chart refuses what Kubernetes cannot change, and the manual's way around it keeps the running workers.</summary>
    private async Task ChangeVolumesAsync(ApiServer server)
    {
        const string Larger = "--set=workers.storage.size=20Gi";
        await _helm.RefusesUpgradeAsync("workers.storage.size is 20Gi, but the StatefulSet chat-worker has 10Gi", Larger, "--set=settings=changed");
        await _helm.RefusesUpgradeAsync("managers.storage.className must stay", "--set=managers.storage.className=fast");
        Assert.DoesNotContain("changed", (await server.GetAsync(Settings)).GetRawText(), StringComparison.Ordinal);

        await server.PostAsync(Pods, """{ "metadata": { "name": "chat-worker-2" }, "spec": { "serviceAccountName": "chat-worker", "containers": [{ "name": "node", "image": "shop" }] } }""");
        await server.SendAsync(HttpMethod.Delete, Workers, "{}");
        await _helm.UpgradeAsync(Everything, "--set=workers.storage.size=10240Mi");
        Assert.Equal(3, (await server.GetAsync(Workers)).GetProperty("spec").GetProperty("replicas").GetInt32());
    }

    private async Task UpgradeWithAManagerDownAsync(ApiServer server)
    {
        await server.SendAsync(HttpMethod.Patch, $"{Managers}/status", """{ "status": { "replicas": 3, "readyReplicas": 2, "currentRevision": "a", "updateRevision": "a" } }""");
        await _helm.RefusesUpgradeAsync("Only 2 of 3 managers are ready", "--set=image.tag=2");
    }

    /// <summary>Runs the hooks of chat-worker-2 for a real worker, with the permissions that the chart gives to its pods.</summary>
    private async Task ScaleInAndOutAsync(ApiServer server)
    {
        var account = _files.Root;
        await server.MountAccountAsync("shop", "chat-worker", account);
        var marker = Path.Combine(_files.Root, "scaled-in");
        await using var fleet = new DataFleet(workers: 2, seed: 25);
        await fleet.StartAsync(workers: 2);
        await using var pod = await NodeProcess.RunWorkerAsync(
            "chat-worker-2", [fleet.Manager.Port], "akkaMember=off", "worker.handler=data", "store.segmentSize=1MiB", "store.reserve=1MiB");
        await using (var client = await DataClient.ConnectAsync(pod.BusinessPorts[0]))
            await Eventually.HoldsAsync(async () => (await client.PutAsync("key", "value")).IsOk, () => $"the worker accepts a write\n{pod.Output}");

        await HookAsync("chat-worker-2 can stop.", "pre-stop", "--service-account", account);
        Assert.False(File.Exists(marker));

        // The pod keeps its address, and a change that restarts no manager is allowed while one is down.
        await _helm.UpgradeAsync("--set=workers.replicas=2,workers.storage.size=10240Mi,ingress.enabled=true,ingress.host=chat.example.com");
        await server.GetAsync("api/v1/namespaces/shop/services/chat-worker-2");
        Assert.Contains("chat-worker-2.chat.example.com", (await server.GetAsync(Ingress)).GetRawText(), StringComparison.Ordinal);
        await HookAsync("holds no data", "pre-stop", "--service-account", account);
        var moved = await fleet.ShowsAsync(data => data.LocalStores.Any(store => store is { Name: "chat-worker-2", IsServed: true }), "the store is served");
        var primary = fleet.Workers.Single(worker => worker.Node == moved.LocalStores.Single(store => store.Name == "chat-worker-2").Primary);
        await using (var client = await DataClient.ConnectAsync(new DataPlace("127.0.0.1", primary.BusinessPort, "chat-worker-2")))
            Assert.Equal("value", await client.GetTextAsync("key"));

        await HookAsync("accepts clients and data again", "post-start");
        await Fleet.SeesAsync(fleet.Manager.Address, "chat-worker-2", ServerState.Up);
        Assert.False(File.Exists(marker));

        async Task HookAsync(string text, string name, params string[] more)
        {
            await using var hook = NodeProcess.StartWithin(
                ["env", "KUBERNETES_SERVICE_HOST=127.0.0.1", $"KUBERNETES_SERVICE_PORT={server.Port}"],
                ["kubernetes", name, "chat-worker-2", "--marker", marker, "--timeout", "100s", "--manager", fleet.Manager.Address.ToString(), .. more]);
            Assert.True(await hook.EndAsync() == 0 && hook.Output.Contains(text, StringComparison.Ordinal), $"{hook.Output}\n{pod.Output}\n{fleet.Context()}");
        }
    }

    /// <summary>Runs <c>check-config</c> with the files and variables of pod 1 of a role, and returns its output.</summary>
    private async Task<string> CheckConfigAsync(ApiServer server, string role)
    {
        var container = (await server.GetAsync($"apis/apps/v1/namespaces/shop/statefulsets/chat-{role}"))
            .GetProperty("spec").GetProperty("template").GetProperty("spec").GetProperty("containers")[0];
        foreach (var entry in (await server.GetAsync(Secret)).GetProperty("data").EnumerateObject())
            _files.Write($"secrets/{entry.Name}", Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64()));
        foreach (var entry in (await server.GetAsync(Settings)).GetProperty("data").EnumerateObject())
            _files.Write($"settings/{entry.Name}", Local(entry.Value));
        var variables = container.GetProperty("env").EnumerateArray()
            .Where(variable => variable.TryGetProperty("value", out _))
            .Select(variable => $"{variable.GetProperty("name")}={Local(variable.GetProperty("value"))}");
        var arguments = container.GetProperty("args").EnumerateArray().Select(Local).ToArray();
        Assert.Equal(["run", "--config"], arguments[..2]);

        await using var check = NodeProcess.StartWithin(["env", .. variables], ["check-config", .. arguments[2..]]);
        Assert.True(await check.EndAsync() == 0 && check.Output.StartsWith($"Node chat-{role}-1 will be a {role}", StringComparison.Ordinal), check.Output);
        return check.Output;

        string Local(JsonElement text) => text.GetString()!
            .Replace("/etc/clusteractors", _files.Root, StringComparison.Ordinal)
            .Replace("$(POD_NAME)", $"chat-{role}-1", StringComparison.Ordinal);
    }
}
