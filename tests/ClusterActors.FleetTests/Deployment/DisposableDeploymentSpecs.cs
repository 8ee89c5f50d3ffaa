using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>The chart and the Compose file for a fleet on PostgreSQL.</summary>
[Trait("Category", "Gate")]
public sealed class DisposableDeploymentSpecs : IDisposable
{
    private const string OnPostgreSql = "--set=postgreSql.existingSecret=database";
    private const string Everything = "--set=ingress.enabled=true,ingress.host=chat.example.com,autoscaling.enabled=true";
    private const string Deployment = "apis/apps/v1/namespaces/shop/deployments/chat-instance";

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task The_chart_has_no_StatefulSet_and_no_writable_volume()
    {
        Skip.IfNot(Tools.Has("helm"), "needs helm");
        var helm = new Helm(_files.Root, _files.Write("kubeconfig", ""));

        await helm.ExpectAsync(0, "0 chart(s) failed", "lint", "--strict", Helm.Chart, Helm.Image, OnPostgreSql, Everything);
        var chart = await helm.ExpectAsync(0, "readOnlyRootFilesystem: true", "template", "chat", Helm.Chart, Helm.Image, OnPostgreSql, Everything);
        await helm.ExpectAsync(1, "needs pods with stable names", "template", "chat", Helm.Chart, Helm.Image, OnPostgreSql, "--set-literal=workers.publicAddress={pod}.example.com");

        Assert.Equal(
            ["ConfigMap", "Deployment", "HorizontalPodAutoscaler", "Ingress", "PodDisruptionBudget", "Secret", "Service", "Service"],
            Regex.Matches(chart, @"^kind: (\w+)", RegexOptions.Multiline).Select(kind => kind.Groups[1].Value).Order(StringComparer.Ordinal));
        Assert.DoesNotMatch("emptyDir|StatefulSet|chat-worker|chat-manager", chart);
    }

    [SkippableFact]
    public async Task The_chart_installs_with_valid_settings_and_refuses_to_change_its_mode()
    {
        Skip.IfNot(Tools.Has("helm") && Tools.Has("kube-apiserver") && Tools.Has("etcd"), "needs helm, kube-apiserver and etcd");
        await using var server = new ApiServer();
        await server.StartAsync();
        var helm = new Helm(_files.Root, server.KubeConfig);
        await server.PostAsync("api/v1/namespaces", """{ "metadata": { "name": "shop", "labels": { "pod-security.kubernetes.io/warn": "restricted" } } }""");

        await helm.UpgradeAsync("--install", OnPostgreSql, "--set=workers.replicas=4");
        await helm.UpgradeAsync(OnPostgreSql, Everything, "--set=postgreSql.schema=chat", "--set=settings=clusterActors.worker.handler = chat");
        await helm.RefusesUpgradeAsync("cannot move to or from PostgreSQL", "--reset-values");

        var spec = (await server.GetAsync(Deployment)).GetProperty("spec");
        Assert.Equal(4, spec.GetProperty("replicas").GetInt32());
        foreach (var entry in (await server.GetAsync("api/v1/namespaces/shop/secrets/chat-secrets")).GetProperty("data").EnumerateObject())
            _files.Write($"secrets/{entry.Name}", Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64()));
        foreach (var entry in (await server.GetAsync("api/v1/namespaces/shop/configmaps/chat-settings")).GetProperty("data").EnumerateObject())
            _files.Write($"settings/{entry.Name}", Local(entry.Value));
        var container = spec.GetProperty("template").GetProperty("spec").GetProperty("containers")[0];
        var summary = await CheckConfigAsync(
            [.. container.GetProperty("env").EnumerateArray().Select(variable => $"{variable.GetProperty("name")}={ValueOf(variable)}")],
            [.. container.GetProperty("args").EnumerateArray().Select(Local).Skip(2)]);
        Assert.Contains("advertises 10.1.2.3", summary, StringComparison.Ordinal);
        Assert.Contains("in PostgreSQL, schema chat,", summary, StringComparison.Ordinal);
        Assert.Contains("directed to ws://chat.example.com/", summary, StringComparison.Ordinal);

        string Local(JsonElement text) => text.GetString()!.Replace("/etc/clusteractors", _files.Root, StringComparison.Ordinal);

        string ValueOf(JsonElement variable) => variable.TryGetProperty("value", out var value) ? Local(value) : Regex.Replace(variable.GetProperty("valueFrom").GetRawText(), @"\s", "") switch
        {
            """{"fieldRef":{"apiVersion":"v1","fieldPath":"status.podIP"}}""" => "10.1.2.3",
            """{"secretKeyRef":{"name":"database","key":"connectionString"}}""" => "Host=db;Password=hunter2",
            var other => throw new InvalidOperationException($"unexpected source: {other}"),
        };
    }

    [Fact]
    public async Task The_image_accepts_the_environment_of_the_Compose_file()
    {
        var file = File.ReadAllText(Path.Combine(Repository.Root, "docker", "compose.postgresql.yaml"));
        var secret = _files.Write("fleet", new string('s', 20) + Guid.NewGuid());
        var variables = Regex.Matches(file[..file.IndexOf("\n  postgres:", StringComparison.Ordinal)], """^ {6}(\w+): "(.*)"( #.*)?$""", RegexOptions.Multiline)
            .Select(line => $"{line.Groups[1].Value}={Regex.Replace(line.Groups[2].Value, @"\$\{.*\}", "hunter2").Replace("/run/secrets/fleet", secret, StringComparison.Ordinal)}");

        var summary = await CheckConfigAsync([.. variables], [Path.Combine(Repository.Root, "hocon", "docker.hocon"), "--env"]);

        Assert.Contains("in PostgreSQL, schema clusteractors,", summary, StringComparison.Ordinal);
    }

    /// <summary>Runs <c>check-config</c>, which opens no connection, and checks what all instances have in common.</summary>
    private static async Task<string> CheckConfigAsync(string[] variables, string[] arguments)
    {
        await using var check = NodeProcess.StartWithin(["env", .. variables], ["check-config", .. arguments]);
        Assert.True(await check.EndAsync() == 0 && check.Output.Contains("both a manager and a worker", StringComparison.Ordinal), check.Output);
        Assert.Contains("port 9292 on every address of this machine for other nodes and operators, which must authenticate", check.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", check.Output, StringComparison.Ordinal);
        return check.Output;
    }
}
