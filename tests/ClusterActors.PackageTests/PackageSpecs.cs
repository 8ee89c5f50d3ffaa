using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using ClusterActors.Architecture.Tests;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.PackageTests;

/// <summary>The packages do what their pages say where there is no checkout: packed into a folder, and installed from there.</summary>
[Collection(nameof(Packages))]
public sealed class PackageSpecs
{
    private static readonly string[] FreePorts = ["port=[0]", "clustersPort=0", "clustersServer=[]", "akkaPort=0", "http.port=0"];

    private readonly Packages _packages;

    public PackageSpecs(Packages packages) => _packages = packages;

    [SkippableFact]
    public async Task The_other_templates_build_and_their_handler_serves_a_client_and_a_browser()
    {
        string[] ofTest = ["--debug:custom-hive", _packages.Within("templates")];
        await DotnetAsync(["new", "install", "ClusterActors.Templates", .. ofTest]);

        // A name that is none in C#.
        await DotnetAsync(["new", "clusteractors-handler", "-o", "corner-shop", .. ofTest]);
        Assert.Contains("Passed!", await DotnetAsync("test", "corner-shop"), StringComparison.Ordinal);
        await using var node = await NodeProcess.RunToolAsync(
            "dotnet",
            _packages.Root,
            ["run", "--no-build", "--project", "corner-shop/corner-shop", "--", .. FreePorts.Select(NodeProcess.OfHost)]);
        Assert.Equal("Hello Bo", await FirstLineAsync("run", "--project", "corner-shop/corner-shop.Client", "--", node.Manager.ToString()));

        await DotnetAsync(["new", "clusteractors-client", "-o", "caller", .. ofTest]);
        Assert.Equal("Hello Bo, this is visit 2", await FirstLineAsync("run", "--project", "caller", "--", node.Manager.ToString()));

        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using (var browser = Browser.Start())
        {
            using var tab = await browser.OpenAsync($"http://127.0.0.1:{node.BusinessPorts[0]}/");
            await tab.HoldsAsync("document.querySelector('[role=status]').textContent.startsWith('connected')");
            await tab.RunAsync("document.querySelector('input').value = 'Ann'");
            await tab.RunAsync("document.querySelector('form').requestSubmit()");
            await tab.HoldsAsync("document.querySelector('li')?.textContent === 'Hello Ann'");
        }

        node.Send(Signal.Terminate);
        Assert.Equal(0, await node.EndAsync());

        // The console runs the same code by its file, and shows it.
        await DotnetAsync("tool", "install", "ClusterActors.Node", "--tool-path", _packages.Within("tools"));
        var console = _packages.Within("tools/clusteractors");
        await using var other = await NodeProcess.RunToolAsync(
            console,
            _packages.Root,
            [
                "--set", "worker.handler=\"corner_shop.Greeter, corner-shop/corner-shop/bin/Debug/net11.0/corner-shop.dll\"", "--set", "node=by-file",
                .. FreePorts.SelectMany(setting => new[] { "--set", setting }),
            ]);
        Assert.Equal("Hello Bo", await FirstLineAsync("run", "--no-build", "--project", "caller", "--", other.Manager.ToString()));
        var (_, status) = await Tools.RunAsync(console, _packages.Root, "status", "--manager", other.Manager.ToString());
        Assert.Contains("by-file", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_call_to_the_wrong_room_is_a_build_error_with_only_the_package_for_hubs()
    {
        var folder = Directory.CreateDirectory(_packages.Within("wrong-room")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "Wrong.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup><PackageReference Include="ClusterActors.SignalR" Version="VERSION" /></ItemGroup>
            </Project>
            """.Replace("VERSION", typeof(PackageSpecs).Assembly.GetName().Version!.ToString(3), StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(folder, "Lot.cs"), """
            using ClusterActors.Rooms;
            record Bid : IRoomCall;
            class Lot : Room<int>
            {
                protected override int Initial() => 0;
                public static void Call(IRooms rooms) => rooms.Get<Lot>("a").CallAsync(new Bid());
            }
            """);

        var (_, output) = await Tools.RunAsync(TimeSpan.FromMinutes(15), "dotnet", folder, "build");

        Assert.Contains("error CLA001: The room Lot does not handle Bid.", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_older_package_for_tests_and_a_trimmed_publish_are_build_errors_with_the_remedy()
    {
        var version = typeof(PackageSpecs).Assembly.GetName().Version!.ToString(3);
        var folder = Directory.CreateDirectory(_packages.Within("mixed")).FullName;
        await using (var older = await ZipFile.OpenAsync(Path.Combine(folder, "ClusterActors.Testing.0.9.0.nupkg"), ZipArchiveMode.Create))
        {
            older.CreateEntry("lib/net11.0/ClusterActors.Testing.dll");
            await using var manifest = new StreamWriter(await older.CreateEntry("ClusterActors.Testing.nuspec").OpenAsync());
            await manifest.WriteAsync("<package><metadata><id>ClusterActors.Testing</id><version>0.9.0</version></metadata></package>");
        }

        await File.WriteAllTextAsync(Path.Combine(folder, "Mixed.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <RestoreAdditionalProjectSources>{folder}</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="ClusterActors.SignalR" Version="{version}" />
                <PackageReference Include="ClusterActors.Testing" Version="0.9.0" />
              </ItemGroup>
            </Project>
            """);

        var (_, built) = await Tools.RunAsync(TimeSpan.FromMinutes(15), "dotnet", folder, "build");
        var (_, published) = await Tools.RunAsync(TimeSpan.FromMinutes(15), "dotnet", folder, "publish", "--no-restore", "-p:PublishTrimmed=true");

        Assert.Matches("error CLA004: These packages must have the same version: .*ClusterActors.Testing 0.9.0", built);
        Assert.Contains("error CLA005: ClusterActors does not support trimming", published, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Web")]
    [InlineData("Testing")]
    [InlineData("PostgreSql")]
    [InlineData("Rooms.PostgreSql")]
    [InlineData("SignalR")]
    public void A_package_that_uses_internals_depends_on_exactly_its_own_version(string name)
    {
        var version = typeof(PackageSpecs).Assembly.GetName().Version!.ToString(3);

        var manifest = Read(_packages.Within($"packages/ClusterActors.{name}.{version}.nupkg"), ".nuspec");

        Assert.Contains($"id=\"ClusterActors.Actors\" version=\"[{version}]\"", manifest, StringComparison.Ordinal);
    }

    [Fact]
    public void The_tool_has_a_newer_Akka_than_the_packages_require_and_they_exclude_the_betas_of_the_next_version()
    {
        var manifest = Read(Assert.Single(Directory.GetFiles(_packages.Within("packages"), "ClusterActors.Actors.*.nupkg")), ".nuspec");
        var tool = Assert.Single(Directory.GetFiles(_packages.Within("packages"), "ClusterActors.Node.any.*.nupkg"));

        Assert.Contains("id=\"Akka.Remote\" version=\"[1.5.75, 1.6.0-a)\"", manifest, StringComparison.Ordinal);
        Assert.Contains("\"Akka.Remote/1.5.75\"", Read(tool, "ClusterActors.Node.deps.json"), StringComparison.Ordinal);
    }

    // The SDK packs such a version, so the error would appear only after other packages are published. See NuGet/NuGetGallery#6948.
    [Fact]
    public void No_manifest_has_a_version_that_the_public_gallery_refuses()
    {
        var versions = Manifests()
            .SelectMany(manifest => manifest["dependency"].Select(dependency => dependency.Attribute("version")!.Value).Append(manifest["version"].Single().Value))
            .SelectMany(range => range.Split(['[', '(', ',', ' ', ')', ']'], StringSplitOptions.RemoveEmptyEntries)).Distinct().ToList();

        Assert.Contains(versions, version => version.Contains('-', StringComparison.Ordinal));
        Assert.DoesNotContain(versions, IsRefusedByGallery);
    }

    [Theory]
    [InlineData("1.6.0-0", true)]
    [InlineData("1.6.0-1a", true)]
    [InlineData("1.6.0", false)]
    [InlineData("1.6.0-a", false)]
    [InlineData("1.6.0-0.1", false)]
    [InlineData("1.6.0-beta-1", false)]
    public void The_gallery_refuses_a_label_that_has_no_dot_and_begins_with_a_digit(string version, bool isRefused) =>
        Assert.Equal(isRefused, IsRefusedByGallery(version));

    [Fact]
    public void Every_package_has_an_icon_and_points_to_the_news() => Assert.All(Directory.GetFiles(_packages.Within("packages"), "*.nupkg"), file =>
    {
        var manifest = Manifest(file);
        using var package = ZipFile.OpenRead(file);

        Assert.NotNull(package.GetEntry(manifest["icon"].Single().Value));
        Assert.Contains("docs/news.md", manifest["releaseNotes"].Single().Value, StringComparison.Ordinal);
    });

    [Fact]
    public void The_main_package_has_tags_for_rooms_and_the_store()
    {
        var manifest = Manifests().Single(manifest => manifest["id"].Single().Value == "ClusterActors.Actors");

        Assert.Superset(new HashSet<string> { "cluster", "rooms", "store" }, manifest["tags"].Single().Value.Split(' ').ToHashSet());
    }

    [Fact]
    public void The_only_preview_that_a_package_needs_is_the_exporter_for_Prometheus()
    {
        var previews = Directory.GetFiles(_packages.Within("packages"), "*.nupkg")
            .SelectMany(file => XDocument.Parse(Read(file, ".nuspec")).Descendants().Where(element => element.Name.LocalName == "dependency"))
            .Where(dependency => dependency.Attribute("version")!.Value.Split(',')[0].Contains('-', StringComparison.Ordinal))
            .Select(dependency => dependency.Attribute("id")!.Value)
            .Where(id => !id.StartsWith("ClusterActors.", StringComparison.Ordinal));

        Assert.Equal(["OpenTelemetry.Exporter.Prometheus.AspNetCore"], previews.Distinct());
    }

    [Fact]
    public async Task A_package_that_contains_other_software_carries_its_notices()
    {
        var withOthers = new List<string>();
        foreach (var file in Directory.GetFiles(_packages.Within("packages"), "*.nupkg"))
        {
            await using var package = await ZipFile.OpenReadAsync(file);
            if (!package.Entries.Any(entry => Path.GetExtension(entry.Name) is ".dll" or ".so" && !entry.Name.StartsWith("ClusterActors.", StringComparison.Ordinal)))
                continue;
            withOthers.Add(Path.GetFileName(file));
            Assert.Contains(package.Entries, entry => entry.FullName == "THIRD-PARTY-NOTICES.txt");
            Assert.Contains(package.Entries, entry => entry.FullName.EndsWith("/THIRD-PARTY-NOTICES.txt", StringComparison.Ordinal));
        }

        Assert.Equal(2, withOthers.Count);
        Assert.All(withOthers, name => Assert.StartsWith("ClusterActors.Node.", name, StringComparison.Ordinal));
    }

    [Fact]
    public void A_package_depends_only_on_packages_that_are_packed_with_it()
    {
        var manifests = Manifests();
        var needed = manifests.SelectMany(manifest => manifest["dependency"]).Select(dependency => dependency.Attribute("id")!.Value);

        Assert.Subset(
            manifests.Select(manifest => manifest["id"].Single().Value).ToHashSet(),
            needed.Where(id => id.StartsWith("ClusterActors.", StringComparison.Ordinal)).ToHashSet());
    }

    // Advisories and the end of support depend on the day, and not on the source.
    [Fact]
    public void Packing_prints_no_warning() => Assert.DoesNotMatch(@"\bwarning (?!NU190|NETSDK1138)", _packages.Output);

    [Fact]
    public void The_release_procedure_pushes_every_package_after_those_that_it_needs()
    {
        var loop = Regex.Match(File.ReadAllText(Repository.PathOf("docs/contribute/release.md")), "for name in ([^;]+);").Groups[1].Value;
        var order = Regex.Matches(loop, @"[\w.-]+").Select(name => $"ClusterActors.{name.Value}").ToList();

        Assert.All(Directory.GetFiles(_packages.Within("packages"), "*.nupkg"), file =>
        {
            // The workflow packs the tool on Linux x64.
            var manifest = Regex.Replace(Read(file, ".nuspec"), @"Node\.\w+-[\w-]+", "Node.linux-x64");
            var position = order.IndexOf(Regex.Match(manifest, "<id>(.+)</id>").Groups[1].Value);
            Assert.NotEqual(-1, position);
            Assert.DoesNotContain(order[position..], later => manifest.Contains($"dependency id=\"{later}\"", StringComparison.Ordinal));
        });
    }

    [Fact]
    public void No_package_forces_our_version_of_LightningDB_on_Akka() => Assert.DoesNotContain(
        Directory.GetFiles(_packages.Within("packages"), "*.nupkg"), file => Read(file, ".nuspec").Contains("id=\"LightningDB\"", StringComparison.Ordinal));

    [Fact]
    public async Task A_published_application_resolves_every_reference_and_has_one_native_library_of_the_store()
    {
        var version = typeof(PackageSpecs).Assembly.GetName().Version!.ToString(3);
        var folder = Directory.CreateDirectory(_packages.Within("everything")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), "System.Console.WriteLine();");
        await File.WriteAllTextAsync(Path.Combine(folder, "Everything.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="ClusterActors.SignalR;ClusterActors.SignalR.Client;ClusterActors.Web" Version="{version}" />
                <PackageReference Include="ClusterActors.PostgreSql;ClusterActors.Testing" Version="{version}" />
              </ItemGroup>
            </Project>
            """);

        var output = await Programs.DotnetAsync(folder, "publish", "--ucr", "-o", "app");

        // A package source that lacks Akka's version of LightningDB supplies a newer one.
        var isReplaced = Regex.IsMatch(output, "NU1603.*LightningDB");
        using var application = new ProgramFolder(Path.Combine(folder, "app"));
        var unresolved = application.FindUnresolved()
            .Where(line => !(isReplaced && line.StartsWith("Akka.DistributedData.LightningDB:", StringComparison.Ordinal))).ToList();
        Assert.Single(Directory.GetFiles(Path.Combine(folder, "app"), "*rocksdb*"));
        Assert.NotEmpty(application.ReferencesOf("ClusterActors.SignalR"));
        Assert.True(unresolved.Count == 0, string.Join('\n', unresolved));
    }

    [Fact]
    public void The_package_for_npm_has_no_entry_for_a_folder()
    {
        using var file = File.OpenRead(Assert.Single(Directory.GetFiles(_packages.Within("packages"), "clusteractors-*.tgz")));
        using var archive = new TarReader(new GZipStream(file, CompressionMode.Decompress));
        var types = new HashSet<TarEntryType>();

        while (archive.GetNextEntry() is { } entry)
            types.Add(entry.EntryType);

        Assert.Equal(TarEntryType.RegularFile, Assert.Single(types));
    }

    [Fact]
    public void The_package_for_PostgreSQL_has_the_complete_script()
    {
        var package = Assert.Single(Directory.GetFiles(_packages.Within("packages"), "ClusterActors.PostgreSql.*.nupkg"));

        Assert.Equal(PostgreSqlServices.SchemaSql, Read(package, "schema.sql"));
    }

    [Fact]
    public async Task The_tool_is_precompiled_for_this_platform_and_portable_for_all_others()
    {
        await DotnetAsync("tool", "install", "ClusterActors.Node", "--tool-path", _packages.Within("precompiled"));
        await using var portable = await ZipFile.OpenReadAsync(Assert.Single(Directory.GetFiles(_packages.Within("packages"), "ClusterActors.Node.any.*.nupkg")));
        var unpacked = _packages.Within("portable.dll");
        await portable.Entries.Single(entry => entry.Name == "Akka.dll").ExtractToFileAsync(unpacked);

        Assert.True(IsPrecompiled(Assert.Single(Directory.GetFiles(_packages.Within("precompiled"), "Akka.dll", SearchOption.AllDirectories))));
        Assert.False(IsPrecompiled(unpacked));

        static bool IsPrecompiled(string assembly)
        {
            using var reader = new PEReader(File.OpenRead(assembly));
            return reader.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
        }
    }

    [SkippableFact]
    public async Task The_tutorial_runs_from_an_empty_folder_shows_its_bug_and_survives_a_killed_instance()
    {
        Requires.Linux("sh and named pipes");
        Skip.IfNot(Browser.IsThere && Tools.Has("tsc"), "needs chromium and the TypeScript compiler tsc");
        using var tutorial = new TutorialRun(_packages.Within("packages"), _packages.Within("cache"));

        await tutorial.RunAsync();
    }

    [SkippableFact]
    public async Task The_package_for_npm_works_in_Node_and_in_a_browser()
    {
        Skip.IfNot(Tools.Has("node") && Tools.Has("npm"), "needs Node.js and npm");
        var folder = Directory.CreateDirectory(_packages.Within("site")).FullName;
        var package = Assert.Single(Directory.GetFiles(_packages.Within("packages"), "clusteractors-*.tgz"));
        var (installed, why) = await Tools.RunAsync("npm", folder, "install", "--no-audit", "--no-fund", "--offline", package);
        Assert.True(installed == 0, why);
        await using var node = await NodeProcess.RunAsync("clustersSwitch=0", "port=[0]", "security.allowedOrigins=[null]");
        var worker = $"127.0.0.1:{node.BusinessPorts[0]}";

        const string Talk = "const fleet = new FleetClient({ worker: process.argv[2] }); fleet.onstate = state => state.name === 'connected' && fleet.send('hello'); fleet.onmessage = text => { console.log(text); process.exit(); };";
        await File.WriteAllTextAsync(Path.Combine(folder, "module.mjs"), $"import Same, {{ FleetClient, watch }} from 'clusteractors'; if (Same !== FleetClient || !watch) throw 1; {Talk}");
        await File.WriteAllTextAsync(Path.Combine(folder, "script.cjs"), $"const {{ FleetClient, follow }} = require('clusteractors'); if (!follow) throw 1; {Talk}");
        foreach (var script in new[] { "module.mjs", "script.cjs" })
        {
            var (exitCode, output) = await Tools.RunNodeAsync(folder, script, worker);
            Assert.True(exitCode == 0 && output.Contains("hello", StringComparison.Ordinal), $"{script}: {output}");
        }

        // npm has installed neither of the optional peers.
        var (_, refusal) = await Tools.RunNodeAsync(folder, "-e", "require('clusteractors').connectRooms('http://127.0.0.1/rooms')");
        Assert.Contains("Error: connectRooms cannot load the package @microsoft/signalr. Install it", refusal, StringComparison.Ordinal);

        Skip.IfNot(Browser.IsThere, "needs chromium");
        await File.WriteAllTextAsync(Path.Combine(folder, "page.html"), $$"""
            <!doctype html><title>-</title>
            <script src="node_modules/clusteractors/clusteractors.js"></script>
            <script>
              const fleet = new FleetClient({ worker: "{{worker}}" });
              fleet.onstate = state => state.name === "connected" && fleet.send("hello");
              fleet.onmessage = text => { document.title = text; };
            </script>
            """);
        await using var browser = Browser.Start();
        using var tab = await browser.OpenAsync(new Uri(Path.Combine(folder, "page.html")).ToString());
        await tab.HoldsAsync("document.title === 'hello'");
    }

    private static string Read(string package, string ending)
    {
        using var archive = ZipFile.OpenRead(package);
        using var reader = new StreamReader(archive.Entries.Single(entry => entry.FullName.EndsWith(ending, StringComparison.Ordinal)).Open());
        return reader.ReadToEnd();
    }

    private static bool IsRefusedByGallery(string version) => Regex.IsMatch(version, @"^[\d.]+-[^a-zA-Z][^.+]*$");

    private static ILookup<string, XElement> Manifest(string package) =>
        XDocument.Parse(Read(package, ".nuspec")).Descendants().ToLookup(element => element.Name.LocalName);

    private List<ILookup<string, XElement>> Manifests() => [.. Directory.GetFiles(_packages.Within("packages"), "*.nupkg").Select(Manifest)];

    private Task<string> DotnetAsync(params string[] arguments) => Programs.DotnetAsync(_packages.Root, arguments);

    /// <summary>What a program that does not end by itself says first.</summary>
    private async Task<string?> FirstLineAsync(params string[] arguments)
    {
        using var process = Tools.Start("dotnet", _packages.Root, arguments);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        try
        {
            return await process.StandardOutput.ReadLineAsync(limit.Token);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
