using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using ClusterActors.FleetTests.Data;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>A node that runs as an unprivileged user without an entry in <c>/etc/passwd</c> and without <c>HOME</c>.</summary>
public sealed class ServiceUserSpecs : IDisposable
{
    // In its own user namespace, the process owns the test's files, but has no privileges.
    private static readonly string[] AsService = ["unshare", "--map-user=54321", "env", "-u", "HOME"];

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task A_file_that_may_not_be_read_ends_the_start_with_exit_code_3_and_stays_unchanged()
    {
        await RequireNamespacesAsync();
        string[] used =
        [
            "", "ballot.json", "fence.json", "registers.json", "origin/origin.json", "origin/entries/CURRENT", "copies/other/origin.json", "adopted/",
            "fleet/placement.json", "fleet/engine/log/", "origin/entries/MANIFEST-000005", "origin/entries/000007.sst", "origin/log/00000000000000000001.log",
        ];
        foreach (var name in used)
        {
            using var folder = new ScratchFolder();
            var path = await DenyAsync(folder, name);
            await using var node = Start(folder);

            await node.PrintsAsync("chown -R");
            Assert.Equal(3, await node.EndAsync());
            Assert.Contains(path.TrimEnd('/'), node.Output, StringComparison.Ordinal);
            await Tools.RunAsync("chmod", folder.Path, "u+rwX", path);
            Assert.True(Directory.Exists(path) || await File.ReadAllTextAsync(path) == "kept", path);
        }
    }

    [SkippableFact]
    public async Task Leftovers_that_may_not_be_read_do_not_prevent_the_start()
    {
        await RequireNamespacesAsync();
        using var folder = new ScratchFolder();
        string[] leftovers =
        [
            "../lost+found/", "lost+found/", "ballot.json.damaged-1", "origin.bak/", "origin~damaged-1/", "copies/lost+found/", "copies/other~damaged-1/",
            "fleet~damaged-1/", "fleet/engine/entries/MANIFEST-000005.bak",
        ];
        foreach (var name in leftovers)
            await DenyAsync(folder, name);

        await using (var node = await NodeProcess.ReadyAsync(Start(folder)))
        {
            await using var client = await DataClient.ConnectWebSocketAsync(node.BusinessPorts[0]);
            await client.PutAsync("key", "value");
            Assert.Equal("value", await client.GetTextAsync("key"));
        }

        await Tools.RunAsync("chmod", folder.Path, "-R", "u+rwX", ".");
    }

    [SkippableFact]
    public async Task A_node_with_a_secret_starts_without_a_home_directory_and_answers_a_command()
    {
        await RequireNamespacesAsync();
        using var folder = new ScratchFolder();
        var secret = _files.Write("secret", "known to this fleet and to nobody else");
        await using var node = await NodeProcess.ReadyAsync(Start(folder, $"security.secretFile=\"{secret}\""));

        await using var command = NodeProcess.StartWithin(AsService, "status", "--manager", node.Manager.ToString(), "--secret-file", secret);

        Assert.True(await command.EndAsync() == 0, command.Output);
    }

    [SkippableFact]
    public async Task A_command_without_TLS_runs_although_the_user_may_not_read_the_certificates_in_its_home_directory()
    {
        await RequireNamespacesAsync();
        using var folder = new ScratchFolder();
        var store = await DenyAsync(folder, ".dotnet/corefx/cryptography/x509stores/disallowed/");
        var users = _files.Write("passwd", $"service:x:54321:54321::{folder.Path}/node:/bin/false\n");
        string[] withUsers = ["unshare", "--map-root-user", "--mount", "sh", "-c", "mount --bind \"$0\" /etc/passwd && exec \"$@\"", users];

        await using var command = NodeProcess.StartWithin([.. withUsers, .. AsService], "--version");
        var code = await command.EndAsync();
        await Tools.RunAsync("chmod", folder.Path, "u+rwX", store);

        Assert.True(code == 0, command.Output);
    }

    [SkippableTheory]
    [InlineData("security.secretFile")]
    [InlineData("tls.certificate")]
    public async Task An_application_with_TLS_starts_without_a_home_directory(string setting)
    {
        await RequireNamespacesAsync();
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("localhost");
        var text = setting == "tls.certificate" ? $"{certificate.ExportCertificatePem()}\n{TestAuthority.KeyOf(certificate)}" : new string('s', 20) + Guid.NewGuid();
        string[] settings =
            ["port=[0]", "clustersPort=0", "akkaPort=0", "clustersServer=[]", $"dataDirectory={_files.Root}", $"{setting}={_files.Write("key", text)}"];

        await using var application = await NodeProcess.RunToolAsync(
            AsService[0], _files.Root, [.. AsService[1..], "dotnet", Programs.Built("samples/Sketch"), .. settings.Select(NodeProcess.OfHost)]);

        Assert.Single(application.BusinessPorts);
    }

    [SkippableFact]
    public async Task An_application_without_a_home_directory_or_a_secret_reaches_its_database_over_TLS()
    {
        await RequireNamespacesAsync();
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("localhost");
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var database = new TcpListener(IPAddress.Loopback, 0);
        database.Start();
        var port = ((IPEndPoint)database.LocalEndpoint).Port;
        await using var application = NodeProcess.StartTool(
            AsService[0],
            Repository.PathOf("samples/AiChat"),
            [
                .. AsService[1..], "dotnet", Programs.Published("AiChat"), "--Urls=http://127.0.0.1:0", NodeProcess.OfHost("host=127.0.0.1"),
                NodeProcess.OfHost("clustersPort=0"), NodeProcess.OfHost("akkaPort=0"),
                $"--ConnectionStrings:Fleet=Host=127.0.0.1;Port={port};Username=shop;SSL Mode=Require;GSS Encryption Mode=Disable",
            ]);

        // A client asks for TLS with 8 bytes, and names its user after the handshake.
        using var client = await database.AcceptTcpClientAsync(limit.Token);
        var received = new byte[1024];
        await client.GetStream().ReadExactlyAsync(received.AsMemory(0, 8), limit.Token);
        await client.GetStream().WriteAsync("S"u8.ToArray(), limit.Token);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate }, limit.Token);

        Assert.Contains("user\0shop", Encoding.ASCII.GetString(received, 0, await tls.ReadAsync(received, limit.Token)), StringComparison.Ordinal);
    }

    private static async Task RequireNamespacesAsync() =>
        Skip.IfNot(Tools.Has("unshare") && (await Tools.RunAsync(AsService[0], "/", [.. AsService[1..], "true"])).ExitCode == 0, "needs user namespaces");

    /// <summary>Creates a file in the node's directory, or a directory if the name ends with a slash, that the node may not read.</summary>
    private static async Task<string> DenyAsync(ScratchFolder folder, string name)
    {
        var path = Path.GetFullPath($"{folder.Path}/node/{name}");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (!Directory.Exists(path))
            await File.WriteAllTextAsync(path, "kept");
        Assert.Equal(0, (await Tools.RunAsync("chmod", folder.Path, "0", path)).ExitCode);
        return path;
    }

    private static NodeProcess Start(ScratchFolder folder, params string[] settings) => NodeProcess.StartWithin(AsService, NodeProcess.Call(
    [
        "node=node", "clustersRole=3", "clustersPort=0", "clustersServer=[]", "port=[0]", "worker.handler=data", "store.reserve=1MiB",
        $"dataDirectory=\"{folder.Path}\"", .. settings,
    ]));
}
