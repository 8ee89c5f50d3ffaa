using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>The sample WebShop three times behind a load balancer, with the unit and the proxy configurations in deploy/.</summary>
/// <remarks>
/// Machine 10.0.0.N serves HTTP at 127.0.0.N. A node on loopback opens its cluster ports at 127.0.0.1 only, so those differ by port.
/// </remarks>
/// <param name="balancer">The program <c>nginx</c> or <c>haproxy</c>.</param>
internal sealed class ThreeMachines(string balancer) : IAsyncDisposable
{
    public const string AdminPassword = "a-password-for-this-test";

    private const string Name = "shop.example.com";

    private static readonly Lazy<Task<string>> Published = new(() => Programs.PublishAsync("samples/WebShop"));

    private readonly TemporaryFiles _files = new();
    private readonly ECDsa _siteKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Eventually.Limit };
    private readonly ConcurrentQueue<string> _output = new();
    private readonly Dictionary<int, Process> _instances = [];
    private readonly Dictionary<int, (int Cluster, int Akka)> _ports = All.ToDictionary(machine => machine, _ => (FreePort.Next(), FreePort.Next()));
    private readonly int _httpPort = FreePort.Next();
    private readonly int _sitePort = FreePort.Next();
    private Process? _balancer;

    public static int[] All => [1, 2, 3];

    public string Site => $"https://{Name}:{_sitePort}";

    public string Output => string.Join('\n', _output);

    /// <summary>The folder of the published application.</summary>
    private static string Application => Published.Value.Result;

    public static string NodeOf(int machine) => $"127.0.0.{machine}";

    public string AddressOf(int machine) => $"http://{NodeOf(machine)}:{_httpPort}";

    /// <summary>Returns the machine to which the home page is connected. A connection id starts with the id of its node.</summary>
    public static async Task<int> MachineOfAsync(BrowserTab home)
    {
        // A gap in a stream can close the connection at any time, and the page has no id until it has reconnected.
        var id = "";
        await Eventually.HoldsAsync(async () => (id = await home.RunAsync("hub.connectionId")) != "null", () => "the page has a connection");
        return All.Single(machine => id.StartsWith(NodeOf(machine), StringComparison.Ordinal));
    }

    public async Task StartAsync()
    {
        await Published.Value;
        _files.Write("fleet.secret", RandomNumberGenerator.GetHexString(64));
        WriteCertificate();
        _balancer = balancer == "nginx"
            ? Run(balancer, balancer, _files.Root, "-p", _files.Root, "-e", "stderr", "-c", _files.Write("nginx.conf", Nginx()))
            : Run(balancer, balancer, _files.Root, "-f", _files.Write("haproxy.cfg", HaProxy()));
        await Task.WhenAll(All.Select(StartAsync));
    }

    /// <summary>Starts an instance as the unit would, and waits for its health check.</summary>
    public async Task StartAsync(int machine)
    {
        var unit = Shipped("systemd/webshop@.service").Split('\n').Select(line => line.Split('=', 2)).ToLookup(line => line[0], line => line[^1]);
        string[] call =
        [
            .. unit["Environment"].Select(variable => OnLoopback(variable.Replace("%i", NodeOf(machine), StringComparison.Ordinal))),
            $"STATE_DIRECTORY={_files.Root}/{machine}/{unit["StateDirectory"].Single()}",
            "ClusterActors__host=127.0.0.1", $"ClusterActors__clustersPort={_ports[machine].Cluster}", $"ClusterActors__akkaPort={_ports[machine].Akka}",
            $"AdminPassword={AdminPassword}",
            .. OnLoopback(unit["ExecStart"].Single()).Split(' '),
        ];
        var instance = _instances[machine] = Run(NodeOf(machine), "env", OnLoopback(unit["WorkingDirectory"].Single()), call);
        await Eventually.HoldsAsync(async () => instance.HasExited || await IsHealthyAsync(machine), () => $"machine {machine} is healthy");
        Assert.False(instance.HasExited, $"Machine {machine} has exited.");
    }

    /// <summary>Ends an instance, and returns its exit code.</summary>
    public async Task<int> StopAsync(int machine, Signal signal)
    {
        var instance = _instances[machine];
        await SignalAsync(machine, signal);
        await instance.WaitForExitAsync().WaitAsync(Eventually.Limit);
        using (instance)
        {
            _instances.Remove(machine);
            return instance.ExitCode;
        }
    }

    public Task SignalAsync(int machine, Signal signal) => Tools.RunAsync("sh", _files.Root, "-c", $"kill -{(int)signal} {_instances[machine].Id}");

    /// <summary>Opens the home page as the administrator ann.</summary>
    public async Task<BrowserTab> SignInAsync(Browser browser)
    {
        var home = await browser.OpenAsync(Site);

        // HAProxy may not have seen the first instance come up yet.
        await home.HoldsAcrossLoadsAsync("document.forms.length > 0 || (document.readyState === 'complete' && location.reload())");
        await home.RunAsync($"(form => (form.elements.name.value = 'ann', form.password.value = '{AdminPassword}', form.submit()))(document.forms[0])");
        await home.HoldsAcrossLoadsAsync("document.querySelector('#user')?.textContent === 'ann' && document.readyState === 'complete'");
        return home;
    }

    public async Task DrainAsync(Browser browser, int machine)
    {
        using var dashboard = await browser.OpenAsync($"{Site}/fleet");
        await dashboard.PressAsync(".servers .server button", NodeOf(machine));
        await dashboard.PressAsync(".actions button", "Drain");
        await dashboard.PressAsync("dialog .first", "Drain");
        await dashboard.HoldsAsync("document.querySelector('.events').textContent.includes('ann@127.0.0.1')");
        await Eventually.HoldsAsync(async () => !await IsHealthyAsync(machine), () => "the draining instance is unhealthy");
    }

    public async Task<bool> IsHealthyAsync(int machine)
    {
        try
        {
            using var reply = await _http.GetAsync(new Uri($"{AddressOf(machine)}/health"));
            return reply.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Starts a browser that finds the site and trusts its certificate.</summary>
    public Browser StartBrowser() => Browser.Start(
        "--no-proxy-server",
        "--disable-background-timer-throttling",
        $"--host-resolver-rules=MAP {Name} 127.0.0.1",
        $"--ignore-certificate-errors-spki-list={Convert.ToBase64String(SHA256.HashData(_siteKey.ExportSubjectPublicKeyInfo()))}");

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _instances.Values.Append(_balancer).OfType<Process>())
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync().WaitAsync(Eventually.Limit);
            process.Dispose();
        }

        _http.Dispose();
        _siteKey.Dispose();
        _files.Dispose();
    }

    private static string Shipped(string file) => File.ReadAllText(Path.Combine(Repository.Root, "deploy", file)).ReplaceLineEndings("\n");

    private Process Run(string label, string program, string folder, params string[] arguments)
    {
        var process = Tools.Start(program, folder, arguments);
        process.OutputDataReceived += (_, line) => _output.Enqueue($"{label}: {line.Data}");
        process.ErrorDataReceived += (_, line) => _output.Enqueue($"{label}: {line.Data}");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    /// <summary>Replaces the manual's addresses, ports and paths.</summary>
    private string OnLoopback(string text)
    {
        (string Documented, string Actual)[] replacements =
        [
            .. All.Select(machine => ($"10.0.0.{machine}:9292", $"127.0.0.1:{_ports[machine].Cluster}")),
            ("10.0.0.", "127.0.0."), (":5000", $":{_httpPort}"), ("listen 443", $"listen 127.0.0.1:{_sitePort}"),
            ("bind :443", $"bind 127.0.0.1:{_sitePort}"), ("/etc/haproxy", _files.Root),
            ("/usr/bin/dotnet", "dotnet"), ("/opt/webshop", Application), ("/etc/webshop", _files.Root), ("/etc/nginx", _files.Root),
        ];
        return replacements.Aggregate(text, (result, each) => result.Replace(each.Documented, each.Actual, StringComparison.Ordinal));
    }

    private void WriteCertificate()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue(key: _siteKey);
        _files.Write("shop.pem", $"{certificate.ExportCertificatePem()}\n{TestAuthority.KeyOf(certificate)}\n");
        _files.Write("shop.key", TestAuthority.KeyOf(certificate));
    }

    private string HaProxy() => $"global\n    maxconn 100\n{OnLoopback(Shipped("haproxy/webshop.cfg"))}\n";

    private string Nginx() => $$"""
        daemon off;
        master_process off;
        pid nginx.pid;
        error_log stderr;
        events {}
        http {
          access_log off;
          client_body_temp_path body;
          proxy_temp_path proxy;
          {{OnLoopback(Shipped("nginx/webshop.conf"))}}
        }
        """;
}
