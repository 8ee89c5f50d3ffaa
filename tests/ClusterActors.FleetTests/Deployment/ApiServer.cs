using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>A real Kubernetes API server with its etcd, on loopback. It runs no pods.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    /// <summary>The host name in its certificate, besides 127.0.0.1.</summary>
    public const string Name = "kubernetes.test";

    private readonly TemporaryFiles _files = new();
    private readonly List<(Process Process, Task<string> Errors)> _processes = [];
    private readonly TestAuthority _authority = new();
    private readonly string _token = RandomNumberGenerator.GetHexString(32);
    private readonly HttpClient _admin;

    public ApiServer()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.Add(_authority.Certificate);
        _admin = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = policy } })
        {
            BaseAddress = new Uri($"https://127.0.0.1:{Port}/"),
            DefaultRequestHeaders = { Authorization = new("Bearer", _token) },
        };
        KubeConfig = _files.Write("kubeconfig", $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: test, cluster: { server: "{{_admin.BaseAddress}}", certificate-authority: "{{_files.Write("ca.crt", _authority.Chain)}}" } }]
            users: [{ name: test, user: { token: "{{_token}}" } }]
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            current-context: test
            """);
    }

    public int Port { get; } = FreePort.Next();

    public string KubeConfig { get; }

    public async Task StartAsync()
    {
        var (etcd, peers) = ($"http://127.0.0.1:{FreePort.Next()}", $"http://127.0.0.1:{FreePort.Next()}");
        using var certificate = _authority.Issue(Name);
        using var signing = RSA.Create(2048);
        var key = _files.Write("accounts.key", signing.ExportRSAPrivateKeyPem());
        Start("etcd", "--data-dir=etcd", "--unsafe-no-fsync", "--log-level=error", $"--listen-client-urls={etcd}", $"--advertise-client-urls={etcd}",
            $"--listen-peer-urls={peers}", $"--initial-advertise-peer-urls={peers}", $"--initial-cluster=default={peers}");
        Start("kube-apiserver", $"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", $"--secure-port={Port}",
            "--endpoint-reconciler-type=none", "--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/24", "--cert-dir=.",
            $"--tls-cert-file={_files.Write("server.crt", certificate.ExportCertificatePem())}",
            $"--tls-private-key-file={_files.Write("server.key", TestAuthority.KeyOf(certificate))}",
            $"--token-auth-file={_files.Write("tokens.csv", $"{_token},admin,admin,system:masters\n")}",
            "--service-account-issuer=test", $"--service-account-key-file={key}", $"--service-account-signing-key-file={key}");
        await Eventually.HoldsAsync(IsReadyAsync, () => "the API server is ready");
    }

    /// <summary>Starts the controllers that create and replace the pods of a StatefulSet.</summary>
    public void StartControllers() => Start(
        "kube-controller-manager", $"--kubeconfig={KubeConfig}", "--controllers=statefulset,serviceaccount,pvc-protection,garbagecollector", "--leader-elect=false", "--secure-port=0");

    public async Task<JsonElement> GetAsync(string path) => await _admin.GetFromJsonAsync<JsonElement>(path);

    public Task<JsonElement> PostAsync(string path, string json) => SendAsync(HttpMethod.Post, path, json);

    public async Task<JsonElement> SendAsync(HttpMethod method, string path, string json)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = new StringContent(json, null, method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json");
        using var reply = await _admin.SendAsync(request);
        var text = await reply.Content.ReadAsStringAsync();
        Assert.True(reply.IsSuccessStatusCode, text);
        return JsonElement.Parse(text);
    }

    /// <summary>Writes the files that Kubernetes mounts into the pods of a service account.</summary>
    public async Task MountAccountAsync(string space, string account, string directory)
    {
        var token = await PostAsync($"api/v1/namespaces/{space}/serviceaccounts/{account}/token", """{ "spec": {} }""");
        await File.WriteAllTextAsync(Path.Combine(directory, "token"), token.GetProperty("status").GetProperty("token").GetString());
        await File.WriteAllTextAsync(Path.Combine(directory, "namespace"), space);
        await File.WriteAllTextAsync(Path.Combine(directory, "ca.crt"), _authority.Chain);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (process, errors) in Enumerable.Reverse(_processes))
        {
            process.Kill();
            await process.WaitForExitAsync();
            await errors;
            process.Dispose();
        }

        _admin.Dispose();
        _authority.Dispose();
        _files.Dispose();
    }

    private void Start(string program, params string[] arguments)
    {
        var process = Tools.Start(program, _files.Root, arguments);
        _processes.Add((process, process.StandardError.ReadToEndAsync()));
    }

    private async Task<bool> IsReadyAsync()
    {
        foreach (var (process, errors) in _processes.Where(each => each.Process.HasExited))
            Assert.Fail($"{process.StartInfo.FileName} has exited:\n{await errors}");
        try
        {
            using var reply = await _admin.GetAsync("readyz");
            return reply.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
