using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator;

/// <summary><c>check-config</c> refuses a worker whose built-in handler would serve its data to strangers.</summary>
public sealed class OpenDataSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public static TheoryData<string> ShippedFiles =>
        [.. Directory.GetFiles(Repository.PathOf("hocon"), "*.hocon").Select(file => Path.GetFileName(file)).Except(["docker.hocon", "worker.hocon"])];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("listen on every address of this machine", "host=10.0.0.2")]
    [InlineData("listen on every address of this machine", "bind=any", "worker.handler=store")]
    [InlineData("listen on every address of this machine", "bind=any", "clustersSwitch=0")]
    [InlineData("listen on every address of this machine", "bind=any", "security.insecure=on")]
    [InlineData("listen on every address of this machine", "bind=any", "port=[]")] // a command can open one
    [InlineData("listen on 10.0.0.2", "host=10.0.0.2", "bind=host")]
    [InlineData("are behind a proxy", "security.trustedProxies=127.0.0.1")]
    [InlineData("are behind a proxy", "publicAddress=\"wss://chat.example.com/worker-1\"")]
    [InlineData("are behind a proxy", "publicAddress=chat.example.com")]
    public async Task Data_that_is_open_to_a_network_is_refused_with_the_remedies(string why, params string[] sets)
    {
        var (code, errors) = await CheckAsync(sets);

        Assert.Equal(2, code);
        Assert.Matches($"read, change and delete.* {why}.*tokens.keys.*tls.clientCertificates.*worker.handler.*security.openData = on", errors);
    }

    [Theory]
    [InlineData("bind=auto")]
    [InlineData("host=10.0.0.2", "bind=loopback")]
    [InlineData("publicAddress=localhost")]
    [InlineData("publicAddress=\"ws://[::1]:{port}/\"", "port=[]")]
    [InlineData("bind=any", "security.openData=on")]
    [InlineData("bind=any", "clustersRole=2")]
    [InlineData("bind=any", "worker.handler=echo")]
    [InlineData("bind=any", "worker.handler=\"ClusterActors.Node.Dev.DevChatHandler, ClusterActors.Node\"")]
    [InlineData("bind=any", "tokens.keys=\"https://localhost/keys\"", "tokens.issuer=login", "tokens.audience=shop")]
    public async Task A_node_that_serves_no_data_to_strangers_is_accepted(params string[] sets) => Assert.Equal((0, ""), await CheckAsync(sets));

    [Theory]
    [InlineData(0, "tls.clientCertificates=require")]
    [InlineData(2, "tls.clientCertificates=ask")]
    [InlineData(2, "tls.clientCertificates=require", "tls.ports.9090.clientCertificates=ask")]
    [InlineData(2, "tls.clientCertificates=require", "tls.ports.7070=off")] // a command can open it
    [InlineData(2, "tls.ports.9090.clientCertificates=require")] // a command can open another one
    public async Task Client_certificates_count_only_if_every_port_requires_them(int code, params string[] sets)
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        var whole = _files.Write("whole.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate));

        var result = await CheckAsync(["bind=any", $"tls.certificate={whole}", $"tls.clientAuthorities={_files.Write("ca.pem", authority.Chain)}", .. sets]);

        Assert.Equal((code, code != 0), (result.Code, result.Errors.Contains("security.openData", StringComparison.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(ShippedFiles))]
    public async Task A_shipped_file_is_accepted_and_leaves_no_data_open(string name)
    {
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("check-config", Repository.PathOf($"hocon/{name}")));
        Assert.DoesNotMatch("openData|read, change and delete", console.Output);
    }

    [Fact]
    public async Task The_shipped_worker_is_refused_until_its_user_chooses_a_handler_or_tokens()
    {
        var (console, file) = (new CapturedConsole(), Repository.PathOf("hocon/worker.hocon"));

        Assert.Equal(2, await console.RunAsync("check-config", file));
        Assert.Contains("tokens.keys", console.Errors, StringComparison.Ordinal);
        Assert.Equal(0, await new CapturedConsole().RunAsync("check-config", file, "--set", "worker.handler=echo"));
    }

    [Theory]
    [InlineData("compose.yaml")]
    [InlineData("compose.postgresql.yaml")]
    public void A_Compose_file_publishes_its_ports_on_loopback_only(string name)
    {
        var lists = File.ReadLines(Repository.PathOf($"docker/{name}")).Where(line => line.TrimStart().StartsWith("ports:", StringComparison.Ordinal));
        var ports = lists.SelectMany(line => line[(line.IndexOf('[', StringComparison.Ordinal) + 1)..].Split(',', StringSplitOptions.TrimEntries)).ToList();

        Assert.NotEmpty(ports);
        Assert.All(ports, port => Assert.StartsWith("\"127.0.0.1:", port, StringComparison.Ordinal));
    }

    private async Task<(int Code, string Errors)> CheckAsync(string[] sets)
    {
        var console = new CapturedConsole();
        var code = await console.RunAsync(["check-config", _files.Write("node.hocon", "clusterActors { }"), .. sets.SelectMany(set => new[] { "--set", set })]);
        return (code, console.Errors);
    }
}
