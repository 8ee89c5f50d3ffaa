using System.Text.Json;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>Gives the manifests in deploy/kubernetes to a real API server, which runs no pods.</summary>
public sealed class KubernetesPageSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task The_manifests_are_accepted_and_their_variables_are_valid_settings()
    {
        Skip.IfNot(Tools.Has("helm") && Tools.Has("kube-apiserver") && Tools.Has("etcd"), "needs helm, kube-apiserver and etcd");
        await using var server = new ApiServer();
        await server.StartAsync();
        await server.PostAsync("api/v1/namespaces", """{ "metadata": { "name": "shop", "labels": { "pod-security.kubernetes.io/warn": "restricted" } } }""");
        _files.Write("page/Chart.yaml", "{ apiVersion: v2, name: page, version: 1.0.0 }");
        foreach (var file in Directory.GetFiles(Path.Combine(Repository.Root, "deploy", "kubernetes"), "*.yaml"))
            _files.Write($"page/templates/{Path.GetFileName(file)}", await File.ReadAllTextAsync(file));

        var output = await new Helm(_files.Root, server.KubeConfig).ExpectAsync(0, "STATUS: deployed", "install", "shop", "./page", "--namespace=shop");

        Assert.DoesNotMatch("would violate|unknown field", output);
        var onPostgreSql = await CheckSettingsAsync(server, "deployments", "ClusterActors__postgreSql__connectionString=Host=db");
        Assert.Contains("advertises 10.1.2.3", onPostgreSql, StringComparison.Ordinal);
        var embedded = await CheckSettingsAsync(server, "statefulsets");
        Assert.StartsWith("Node shop-1 ", embedded, StringComparison.Ordinal);
        Assert.Contains("advertises shop-1.shop-fleet", embedded, StringComparison.Ordinal);
        Assert.Contains("shop-2.shop-fleet:9292", embedded, StringComparison.Ordinal);
    }

    /// <summary>Runs <c>check-config</c>, which opens no connection, with the variables of the pod <c>shop-1</c>. Returns its output.</summary>
    private async Task<string> CheckSettingsAsync(ApiServer server, string kind, params string[] more)
    {
        var workload = await server.GetAsync($"apis/apps/v1/namespaces/shop/{kind}/shop");
        var variables = workload.GetProperty("spec").GetProperty("template").GetProperty("spec").GetProperty("containers")[0].GetProperty("env")
            .EnumerateArray()
            .Where(variable => variable.GetProperty("name").GetString()!.StartsWith("ClusterActors__", StringComparison.Ordinal))
            .Select(variable => $"{variable.GetProperty("name")}={ValueOf(variable)}");
        _files.Write("secrets/fleet", Guid.NewGuid().ToString());

        await using var check = NodeProcess.StartWithin(
            ["env", .. variables, .. more], ["check-config", _files.Write("empty.hocon", "clusterActors {}"), "--env", "--set", "worker.handler=echo"]);

        Assert.True(await check.EndAsync() == 0, check.Output);
        Assert.Contains("port 9292 on every address of this machine", check.Output, StringComparison.Ordinal);
        return check.Output;
    }

    private string ValueOf(JsonElement variable)
    {
        if (variable.TryGetProperty("value", out var value))
        {
            return value.GetString()!
                .Replace("$(POD_NAME)", "shop-1", StringComparison.Ordinal)
                .Replace("/etc/shop", Path.Combine(_files.Root, "secrets"), StringComparison.Ordinal);
        }

        Assert.Equal("status.podIP", variable.GetProperty("valueFrom").GetProperty("fieldRef").GetProperty("fieldPath").GetString());
        return "10.1.2.3";
    }
}
