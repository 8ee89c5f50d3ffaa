using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

/// <summary>Restores a project that goes by this repository's rules, with a source that knows an advisory for the package it uses.</summary>
public sealed class AdvisorySpecs : IDisposable
{
    private const string Package = "Mono.Cecil";

    private readonly string _folder = Directory.CreateTempSubdirectory("advisory-").FullName;
    private readonly HttpListener _source;
    private readonly string _address;

    public AdvisorySpecs()
    {
        (_source, _address) = Listen();
        _ = AnswerAsync();
        Write("Directory.Build.props", $"""<Project><Import Project="{Repository.Root}/Directory.Build.props" /></Project>""");
        Write("Directory.Solution.props", $"""<Project><Import Project="{Repository.Root}/Directory.Solution.props" /></Project>""");
        Write("one.slnx", """<Solution><Project Path="one.csproj" /></Solution>""");
        Write("one.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <ItemGroup><PackageReference Include="{Package}" Version="0.11.6" /></ItemGroup>
            </Project>
            """);

        // The package is on this machine, since these tests use it too.
        Write("nuget.config", $"""
            <configuration>
              <packageSources><clear /></packageSources>
              <auditSources><clear /><add key="advisories" value="{_address}index.json" allowInsecureConnections="true" protocolVersion="3" /></auditSources>
            </configuration>
            """);
    }

    public void Dispose()
    {
        _source.Close();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("one.csproj")]
    [InlineData("one.slnx", "-warnaserror")]
    public async Task An_advisory_for_a_package_is_a_warning_and_breaks_no_build(params string[] arguments)
    {
        var (exitCode, output) = await RestoreAsync(arguments);

        Assert.Contains($"warning NU1904: Package '{Package}'", output, StringComparison.Ordinal);
        Assert.True(exitCode == 0, output);
    }

    private async Task<(int ExitCode, string Output)> RestoreAsync(string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", ["restore", .. arguments, "--disable-build-servers"])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Those of the build that runs these tests mean nothing here.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase)).ToList())
            start.Environment.Remove(name);
        start.Environment["DOTNET_CLI_UI_LANGUAGE"] = "en";
        var run = await Process.RunAndCaptureTextAsync(start);
        return (run.ExitStatus.ExitCode, run.StandardOutput + run.StandardError);
    }

    private async Task AnswerAsync()
    {
        try
        {
            while (true)
            {
                var context = await _source.GetContextAsync();
                await context.Response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes(PageOf(context.Request.Url!.AbsolutePath)));
                context.Response.Close();
            }
        }
        catch (Exception end) when (end is HttpListenerException or ObjectDisposedException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private string PageOf(string path) => path switch
    {
        "/index.json" => $$"""{"version":"3.0.0","resources":[{"@id":"{{_address}}pages.json","@type":"VulnerabilityInfo/6.7.0"}]}""",
        "/pages.json" => $$"""[{"@name":"all","@id":"{{_address}}all.json","@updated":"2026-01-01T00:00:00Z"}]""",
        _ => $$"""{"{{Package.ToLowerInvariant()}}":[{"url":"https://example.invalid/advisory","severity":3,"versions":"(, 9.9.9)"}]}""",
    };

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_folder, name), text);

    private static (HttpListener Listener, string Address) Listen()
    {
        while (true)
        {
            using var free = new TcpListener(IPAddress.Loopback, 0);
            free.Start();
            var address = $"http://127.0.0.1:{((IPEndPoint)free.LocalEndpoint).Port}/";
            free.Stop();
            var listener = new HttpListener { Prefixes = { address } };
            try
            {
                listener.Start();
                return (listener, address);
            }
            catch (HttpListenerException)
            {
                // Somebody else was quicker; another port.
            }
        }
    }
}
