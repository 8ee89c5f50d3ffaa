using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ClusterActors.Actors.Worker;
using ClusterActors.Client;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>
/// Runs the examples in the READMEs of both clients against a node that is manager and worker and has its own handler.
/// Only the port is replaced.
/// </summary>
public sealed partial class ClientReadmeSpecs : IDisposable
{
    /// <summary>Greets each message. After it has received a request that was meant for a manager, it only reports that.</summary>
    public sealed class Greeter : IBusinessHandler
    {
        private volatile bool _sawAllocation;

        public void OnMessage(IClient client, in ClientMessage message)
        {
            _sawAllocation |= message.Text.StartsWith("action=", StringComparison.Ordinal);
            client.Send(_sawAllocation ? "The handler received an allocation request" : $"Hello {message.Text}");
        }
    }

    private static readonly string Source = Path.Combine(Repository.Root, "src/ClusterActors.Client");

    private readonly TemporaryFiles _files = new();
    private readonly ECDsa _issuer = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public ClientReadmeSpecs()
    {
        var package = Directory.CreateDirectory(Path.Combine(_files.Root, "node_modules/clusteractors")).FullName;
        foreach (var file in new[] { "clusteractors.js", "live.js", "clusteractors.mjs", "index.mjs", "signalr.cjs", "npm/clusteractors.cjs", "npm/package.json" })
            File.Copy(Path.Combine(Source, file), Path.Combine(package, Path.GetFileName(file)));
    }

    private string RequireTokens => $"tokens.keys=\"{_files.Write("issuer.pem", _issuer.ExportSubjectPublicKeyInfoPem())}\"";

    public void Dispose()
    {
        _files.Dispose();
        _issuer.Dispose();
    }

    [Fact]
    public void Every_example_has_a_test_here()
    {
        // The pages of the samples run the code of the first one.
        Assert.Equal(["js", "js", "html", "js", "js"], Examples("npm/README.md").Select(example => example.Language));
        Assert.Equal(["csharp"], Examples("README.md").Select(example => example.Language));
    }

    [SkippableFact]
    public async Task The_module_example_gets_a_reply()
    {
        Skip.IfNot(Tools.Has("node"), "needs Node.js");
        await using var node = await StartNodeAsync();

        using var script = Tools.Start("node", _files.Root, WriteNpmExample(1, "example.mjs", node));

        Assert.Equal("Hello hello", await FirstLineAsync(script));
    }

    [SkippableFact]
    public async Task The_page_example_gets_a_reply()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var node = await StartNodeAsync("security.allowedOrigins=[null]");
        await using var browser = Browser.Start();

        using var tab = await browser.OpenAsync(new Uri(WriteNpmExample(2, "example.html", node)).ToString());

        await tab.HoldsAsync("document.title === 'Hello hello'");
    }

    [SkippableFact]
    public async Task The_example_with_ws_gets_a_reply()
    {
        Skip.IfNot(Tools.Has("node") && Tools.Has("npm"), "needs Node.js and npm");

        // In its own folder, because npm would remove the copy of our package next to it.
        var app = Directory.CreateDirectory(Path.Combine(_files.Root, "app")).FullName;
        var installed = await Tools.RunAsync("npm", app, "install", "--prefix", app, "--no-audit", "--no-fund", "ws@8");
        Skip.IfNot(installed.ExitCode == 0, $"npm cannot install ws: {installed.Output}");
        await using var node = await StartNodeAsync();

        using var script = Tools.Start("node", _files.Root, WriteNpmExample(3, "app/example.cjs", node));

        Assert.Equal("Hello hello", await FirstLineAsync(script));
    }

    [SkippableFact]
    public async Task The_token_example_reports_the_refusal_and_exits()
    {
        Skip.IfNot(Tools.Has("node"), "needs Node.js");
        await using var node = await StartNodeAsync(RequireTokens, TestToken.AudienceSetting);

        var (exitCode, output) = await Tools.RunNodeAsync(_files.Root, WriteNpmExample(4, "example.mjs", node));

        Assert.True(exitCode == 0, output);
        Assert.Matches(@"^Sign in again: \S+ refused the connection \(401\): .*token", output);
    }

    [SkippableFact]
    public async Task A_browser_learns_that_its_token_was_rejected_and_connects_with_a_new_one()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var node = await StartNodeAsync(RequireTokens, TestToken.AudienceSetting, "security.allowedOrigins=[null]");
        var page = _files.Write("token.html", $$"""
            <script src="node_modules/clusteractors/clusteractors.js"></script>
            <script>
              let token = "expired";
              const fleet = new FleetClient({ managers: ["127.0.0.1:{{node.BusinessPorts[0]}}"], token: () => token });
              fleet.onmessage = text => { document.title = text; };
              fleet.onstate = state => {
                if (state.status === 401) token = "{{TestToken.Of("ann", _issuer)}}";
                if (state.name === "connected") fleet.send("Ann");
              };
            </script>
            """);
        await using var browser = Browser.Start();

        using var tab = await browser.OpenAsync(new Uri(page).ToString());

        await tab.HoldsAsync("document.title === 'Hello Ann'");
    }

    [Fact]
    public async Task The_csharp_example_gets_a_reply()
    {
        _files.Write("example.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net{Environment.Version.ToString(2)}</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <Reference Include="{typeof(FleetClient).Assembly.Location}" />
              </ItemGroup>
            </Project>
            """);
        await using var node = await StartNodeAsync();
        _files.Write("Program.cs", WithPort(Examples("README.md")[0].Code, "9292", node.ClusterPort));
        await Programs.DotnetAsync(_files.Root, "build", "-o", "out");

        using var program = Tools.Start("dotnet", _files.Root, "out/example.dll");

        Assert.Equal("Hello Bo", await FirstLineAsync(program, startingWith: "Hello"));
    }

    [Fact]
    public async Task The_csharp_client_learns_that_its_token_was_rejected()
    {
        await using var node = await StartNodeAsync(RequireTokens, TestToken.AudienceSetting);
        await using var managers = new ManagerClient([node.Manager]);
        var client = new FleetClient(managers, new ClientSettings { Token = _ => ValueTask.FromResult("expired") });
        using var limit = new CancellationTokenSource(Eventually.Limit);

        // Other failures are possible until the node has reported to itself.
        await foreach (var news in client.Open().ListenAsync(limit.Token))
        {
            if (Assert.IsType<SessionEvent.Lost>(news).Reason is WorkerUnreachableException { Status: 401 })
                break;
        }
    }

    private static Task<NodeProcess> StartNodeAsync(params string[] settings) => NodeProcess.RunAsync(
    [
        "clustersRole=3", "clustersPort=0", "clustersServer=[]", "port=[0]",
        $"worker.handler=\"{typeof(Greeter).FullName}, {typeof(Greeter).Assembly.Location}\"", .. settings,
    ]);

    private static List<(string Language, string Code)> Examples(string readme) =>
        [.. CodeBlock().Matches(File.ReadAllText(Path.Combine(Source, readme))).Select(block => (block.Groups[1].Value, block.Groups[2].Value))];

    private static string WithPort(string code, string written, int port)
    {
        Assert.Contains(written, code, StringComparison.Ordinal);
        return code.Replace(written, port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }

    /// <summary>Reads the output of a program that never exits, and then ends it.</summary>
    private static async Task<string> FirstLineAsync(Process program, string startingWith = "")
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        try
        {
            while (await program.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            {
                if (line.StartsWith(startingWith, StringComparison.Ordinal))
                    return line;
            }

            return await program.StandardError.ReadToEndAsync(limit.Token);
        }
        finally
        {
            program.Kill(entireProcessTree: true);
            await program.WaitForExitAsync();
        }
    }

    [GeneratedRegex(@"^```(\w+)\r?\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    private string WriteNpmExample(int index, string name, NodeProcess node) =>
        _files.Write(name, WithPort(Examples("npm/README.md")[index].Code, "9090", node.BusinessPorts[0]));
}
