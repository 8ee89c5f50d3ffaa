using System.Xml.Linq;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.PackageTests.Tracker;

/// <summary>A copy of the sample Tracker outside the checkout, which is built from the packages on first use.</summary>
public sealed class InstalledTracker(Packages packages)
{
    private static readonly string Sample = Repository.PathOf("samples/Tracker");
    private static readonly string Tests = Repository.PathOf("tests/ClusterActors.PackageTests/Tracker");

    private Task? _installed;
    private Task? _published;

    private string Project => packages.Within("Tracker");

    private string Web => Path.Combine(Project, "web");

    /// <summary>Returns the folder of the page, with the npm package and React installed.</summary>
    public async Task<string> InstallAsync()
    {
        await (_installed ??= CopyAndInstallAsync());
        return Web;
    }

    /// <summary>Returns the folder of the published application.</summary>
    public async Task<string> PublishAsync()
    {
        await InstallAsync();
        await (_published ??= BuildAndPublishAsync());
        return Path.Combine(Project, "app");
    }

    private async Task CopyAndInstallAsync()
    {
        Skip.IfNot(Tools.Has("node") && Tools.Has("npm"), "needs Node.js and npm");
        foreach (var folder in new[] { "", "web", "web/src" })
        {
            var copy = Directory.CreateDirectory(Path.Combine(Project, folder)).FullName;
            foreach (var file in Directory.GetFiles(Path.Combine(Sample, folder)))
                File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        // The paths in tsconfig.json lead nowhere now, so the compiler takes the installed package too.
        var configuration = Path.Combine(Web, "vite.config.ts");
        await File.WriteAllLinesAsync(configuration, (await File.ReadAllLinesAsync(configuration)).Where(line => line.Trim() != "...clientFromSource,"));
        var package = Assert.Single(Directory.GetFiles(packages.Within("packages"), "clusteractors-*.tgz"));
        var (exitCode, output) = await Tools.RunAsync("npm", Web, "install", "--no-audit", "--no-fund", package, "jsdom@31");
        Skip.If(exitCode != 0 && !output.Contains("ERESOLVE", StringComparison.Ordinal), $"npm cannot install React and Vite: {output}");
        Assert.True(exitCode == 0, output);
    }

    private async Task BuildAndPublishAsync()
    {
        var file = Path.Combine(Project, "Tracker.csproj");
        var project = XDocument.Load(file);
        var version = typeof(InstalledTracker).Assembly.GetName().Version!.ToString(3);
        project.Descendants("PropertyGroup").First().Add(
            new XElement("TargetFramework", "net11.0"), new XElement("RollForward", "Major"),
            new XElement("Nullable", "enable"), new XElement("ImplicitUsings", "enable"));
        foreach (var reference in project.Descendants("ProjectReference").ToList())
        {
            var name = Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value);
            reference.ReplaceWith(new XElement("PackageReference", new XAttribute("Include", name), new XAttribute("Version", version)));
        }

        project.Save(file);

        // The page is checked against types from the build, which must be those that the sample has committed.
        const string Types = "web/src/rooms.d.ts";
        File.Delete(Path.Combine(Project, Types));
        await Programs.DotnetAsync(Project, "run", "-c", "Release", "--", "--room-types");
        Assert.Equal(await File.ReadAllLinesAsync(Path.Combine(Sample, Types)), await File.ReadAllLinesAsync(Path.Combine(Project, Types)));

        // The compiler also checks the manual's example, which has rooms of its own.
        var manual = Directory.CreateDirectory(Path.Combine(Web, "src/manual")).FullName;
        await File.WriteAllTextAsync(Path.Combine(manual, "Example.tsx"), ManualPage.At("docs/develop/blazor-and-react.md").Examples("tsx").Single().Code);
        File.Copy(Path.Combine(Tests, "manual-rooms.d.ts"), Path.Combine(manual, "rooms.d.ts"));
        File.Copy(Path.Combine(Tests, "probe.js"), Path.Combine(Web, "src/probe.js"));
        await File.AppendAllTextAsync(Path.Combine(Web, "index.html"), "<script type=\"module\" src=\"/src/probe.js\"></script>");
        var (exitCode, output) = await Tools.RunAsync("npm", Web, "run", "build");
        Assert.True(exitCode == 0, output);

        await Programs.DotnetAsync(Project, "publish", "--ucr", "-p:PublishReadyToRun=true", "-o", "app");
    }
}
