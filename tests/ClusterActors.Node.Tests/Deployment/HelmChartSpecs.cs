using System.Text;
using System.Text.Json;
using ClusterActors.Node.Tests.Processes;
using ClusterActors.Node.Tests.Processes.Backup;
using ClusterActors.Node.Tests.Processes.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Deployment;

public sealed class HelmChartSpecs : IDisposable
{
    private const string Image = "--set=image.repository=registry.example.com/shop";
    private const string Everything = "--set=ingress.enabled=true,ingress.host=chat.example.com,ingress.tlsSecret=chat-tls,autoscaling.enabled=true";
    private const string Workers = "apis/apps/v1/namespaces/shop/statefulsets/chat-worker";
    private const string Secret = "api/v1/namespaces/shop/secrets/chat-secrets";

    private static readonly string Chart = Path.Combine(NodeProcess.Root, "deploy", "helm", "clusteractors");

    private readonly TemporaryFiles _files = new();
    private string _kubeConfig;

    public HelmChartSpecs() => _kubeConfig = _files.Write("kubeconfig", "");

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task The_chart_passes_lint_and_has_the_version_of_the_program()
    {
        Skip.IfNot(Tools.Has("helm"), "needs helm");

        await ExpectAsync(0, "0 chart(s) failed", "lint", "--strict", Chart, Image, Everything, "--set=serviceMonitor.enabled=true");
        await ExpectAsync(0, $"shop:{typeof(Node.Run.NodeRunner).Assembly.GetName().Version!.ToString(3)}\"", "template", "chat", Chart, Image);
    }

    [SkippableTheory]
    [InlineData("image.repository=", "image.repository is required")]
    [InlineData("managers.replicas=2", "replicas")]
    [InlineData("workers.replica=5", "replica")]
    [InlineData("workers.publicAddress=chat.example.com", "publicAddress")]
    [InlineData("ingress.enabled=true", "ingress.host is required")]
    [InlineData("autoscaling.enabled=true,autoscaling.maxReplicas=2", "must not exceed")]
    public async Task Invalid_values_are_refused(string values, string error)
    {
        Skip.IfNot(Tools.Has("helm"), "needs helm");

        await ExpectAsync(1, error, "template", "chat", Chart, Image, $"--set={values}");
    }

    [SkippableFact]
    [Trait("Category", "Slow")]
    public async Task The_chart_installs_and_its_hooks_move_the_data_of_a_worker_only_when_it_is_scaled_in()
    {
        Skip.IfNot(Tools.Has("helm") && Tools.Has("kube-apiserver") && Tools.Has("etcd"), "needs helm, kube-apiserver and etcd");
        await using var server = new ApiServer();
        await server.StartAsync();
        _kubeConfig = server.KubeConfig;
        await server.PostAsync("api/v1/namespaces", """{ "metadata": { "name": "shop", "labels": { "pod-security.kubernetes.io/warn": "restricted" } } }""");

        await UpgradeAsync("--install", "--set=workers.replicas=4");
        var secret = (await server.GetAsync(Secret)).GetProperty("data").GetRawText();
        await UpgradeAsync(Everything, "--set=settings=clusterActors.worker.handler = chat");
        Assert.Equal(secret, (await server.GetAsync(Secret)).GetProperty("data").GetRawText());
        Assert.Equal(4, (await server.GetAsync(Workers)).GetProperty("spec").GetProperty("replicas").GetInt32());
        await ExpectAsync(1, "managers.replicas must stay 3", "upgrade", "chat", Chart, "--namespace=shop", Image, "--set=managers.replicas=5");
        Assert.Contains("wss://chat-worker-1.chat.example.com/", await CheckConfigAsync(server, "worker"), StringComparison.Ordinal);
        Assert.Contains("chat-manager-2.chat-nodes.shop.svc.cluster.local:9292", await CheckConfigAsync(server, "manager"), StringComparison.Ordinal);

        await ScaleInAndOutAsync(server);
    }

    /// <summary>Runs the hooks of chat-worker-2 for a real worker, with the permissions that the chart gives to its pods.</summary>
    private async Task ScaleInAndOutAsync(ApiServer server)
    {
        var account = await server.MountAccountAsync("shop", "chat-worker");
        var marker = Path.Combine(_files.Root, "scaled-in");
        await using var fleet = new DataFleet(workers: 2, seed: 25);
        await fleet.StartAsync(workers: 2);
        await using var pod = await NodeProcess.RunWorkerAsync(
            "chat-worker-2", [fleet.Manager.Port], "authority.lease=2s", "akkaMember=off", "worker.handler=data", "store.segmentSize=1MiB", "store.reserve=1MiB");
        await using (var client = await DataClient.ConnectAsync(pod.BusinessPorts[0]))
            await Fleet.HoldsAsync(async () => (await client.PutAsync("key", "value")).IsOk, () => $"the worker accepts a write\n{pod.Output}");

        await HookAsync("chat-worker-2 can stop.", "pre-stop", "--service-account", account);
        Assert.False(File.Exists(marker));

        await UpgradeAsync("--set=workers.replicas=2");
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
            Assert.True(await hook.EndAsync() == 0 && hook.Output.Contains(text, StringComparison.Ordinal), $"{hook.Output}\n{pod.Output}\n{fleet.Context}");
        }
    }

    /// <summary>Runs <c>check-config</c> with the files and variables of pod 1 of a role, and returns its output.</summary>
    private async Task<string> CheckConfigAsync(ApiServer server, string role)
    {
        var container = (await server.GetAsync($"apis/apps/v1/namespaces/shop/statefulsets/chat-{role}"))
            .GetProperty("spec").GetProperty("template").GetProperty("spec").GetProperty("containers")[0];
        foreach (var entry in (await server.GetAsync(Secret)).GetProperty("data").EnumerateObject())
            _files.Write($"secrets/{entry.Name}", Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64()));
        foreach (var entry in (await server.GetAsync("api/v1/namespaces/shop/configmaps/chat-settings")).GetProperty("data").EnumerateObject())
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

    private async Task UpgradeAsync(params string[] arguments)
    {
        var output = await ExpectAsync(0, "STATUS: deployed", ["upgrade", "chat", Chart, "--namespace=shop", Image, .. arguments]);
        Assert.False(output.Contains("would violate", StringComparison.Ordinal) || output.Contains("unknown field", StringComparison.Ordinal), output);
    }

    // The environment is empty, so that helm can reach neither a cluster nor the files of the user.
    private async Task<string> ExpectAsync(int code, string text, params string[] arguments)
    {
        var (actual, output) = await Tools.RunAsync(
            "env", _files.Root, ["-i", $"PATH={Environment.GetEnvironmentVariable("PATH")}", $"HOME={_files.Root}", $"KUBECONFIG={_kubeConfig}", "helm", .. arguments]);
        Assert.True(actual == code && output.Contains(text, StringComparison.Ordinal), output);
        return output;
    }
}
