// Builds the manual's site into site/bin/html: dotnet run site/build.cs [-- --no-compile] [--serve]
// DocFX reads a copy of the pages in site/obj/pages, in which every link leads to a page of the site.
#:property PublishAot=false

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

if (args.Except(["--no-compile", "--serve"]).FirstOrDefault() is { } unknown)
    Fail($"Unknown option '{unknown}'. Use --no-compile or --serve.");

Directory.SetCurrentDirectory(Path.Combine((string)AppContext.GetData("EntryPointFileDirectoryPath")!, ".."));
const string Pages = "site/obj/pages", Assemblies = "site/obj/assemblies", Html = "site/bin/html";
foreach (var folder in new[] { Pages, Assemblies, Html }.Where(Directory.Exists))
    Directory.Delete(folder, recursive: true);

var staged = new HashSet<string>();
StageManual();
StageAssemblies();
Dotnet("tool", "restore");
Dotnet("docfx", "site/docfx.json", "--warningsAsErrors");
Console.WriteLine($"The site is in {Html}.");
if (args.Contains("--serve"))
    Dotnet("docfx", "serve", Html);

void StageManual()
{
    foreach (var page in Directory.GetFiles("docs", "*.md", SearchOption.AllDirectories))
        Stage(Normalize(page));

    Write("docs/toc.yml", Regex.Replace(File.ReadAllText("docs/toc.yml"), @"(?<=href: )\S+", link => Relink("docs/toc.yml", link.Value)));
    Write("toc.yml", "- name: Manual\n  href: docs/\n- name: API\n  href: api/\n");
    Write("index.md", Redirect("docs/index.md"));
    foreach (var redirect in File.ReadLines("site/redirects.txt").Where(line => !line.StartsWith('#')).Select(line => line.Split(' ')))
        Write($"docs/{redirect[0]}", Redirect(Relink($"docs/{redirect[0]}", $"../{redirect[1]}")));
}

// DocFX reads each library with its doc comments, and needs the assemblies that it references.
void StageAssemblies()
{
    // These projects reference all others.
    if (!args.Contains("--no-compile"))
        Array.ForEach(["Node", "SignalR", "SignalR.Client", "Testing"], name => Dotnet("build", $"src/ClusterActors.{name}", "--configuration", "Debug"));

    var frameworks = new DirectoryInfo(RuntimeEnvironment.GetRuntimeDirectory()).Parent!.Parent!.FullName;
    var aspNetCore = Directory.GetDirectories(Path.Combine(frameworks, "Microsoft.AspNetCore.App"), $"{Environment.Version.Major}.*").First();
    var files = Directory.GetFiles(aspNetCore, "*.dll").ToList();
    foreach (var project in Directory.GetDirectories("src", "ClusterActors.*").Where(folder => Path.GetExtension(folder) is not (".Analyzers" or ".Node")))
    {
        var output = $"{project}/bin/Debug/net11.0/{Path.GetFileName(project)}";
        if (!File.Exists($"{output}.dll"))
            Fail($"{project} has no Debug build. Omit --no-compile, or add the project to those that site/build.cs builds.");
        files.AddRange([$"{output}.dll", $"{output}.xml", .. PackageAssemblies(project)]);
    }

    Directory.CreateDirectory(Assemblies);
    foreach (var file in files.Distinct())
        File.Copy(file, Path.Combine(Assemblies, Path.GetFileName(file)), overwrite: true);
}

// The output of a library lacks its packages. The restore has recorded where they are.
static IEnumerable<string> PackageAssemblies(string project)
{
    var assets = JsonNode.Parse(File.ReadAllText($"{project}/obj/project.assets.json"))!;
    return from package in assets["targets"]![0]!.AsObject()
           from assembly in package.Value!["compile"]?.AsObject() ?? []
           from cache in assets["packageFolders"]!.AsObject()
           let file = Path.Combine(cache.Key, package.Key.ToLowerInvariant(), assembly.Key)
           where file.EndsWith(".dll") && File.Exists(file)
           select file;
}

// Gives a file or folder of the repository a place in the site, and returns that place. The site therefore needs no address of the repository.
string Stage(string path)
{
    var isImage = Path.GetExtension(path) is ".png" or ".svg";
    var place = path == "docs/README.md" ? "docs/index.md"
        : isImage || path.EndsWith(".md") ? path
        : $"files/{path.TrimStart('.')}.md";
    if (!staged.Add(path))
        return place;

    if (isImage)
        File.Copy(path, Prepare(place));
    else if (path.EndsWith(".md"))
        Write(place, RelinkAll(path));
    else
        Write(place, $"---\n_noindex: true\nlayout: landing\n---\n# `{path}`\n\n{(File.Exists(path) ? Source(path) : Listing(path, place))}\n");
    return place;
}

// The first alternative skips code blocks.
string RelinkAll(string page) => Regex.Replace(
    File.ReadAllText(page), @"(?s)```.*?```|(?<=\]\()[^)\s]+(?=\))", match => match.Value[0] == '`' ? match.Value : Relink(page, match.Value));

string Relink(string page, string link)
{
    if (Regex.IsMatch(link, "^([a-z]+:|#)"))
        return link;
    var parts = link.Split('#', 2);
    var target = Normalize(Path.Combine(page, "..", parts[0]));
    if (target.StartsWith("..") || !Path.Exists(target))
        Fail($"{page} links to {link}, which is not in the repository.");
    return string.Join('#', [Relative(page, Stage(target)), .. parts[1..]]);
}

string Listing(string folder, string place) => string.Join('\n', Directory.GetFileSystemEntries(folder)
    .Where(entry => Path.GetFileName(entry) is not ("bin" or "obj" or "node_modules" or ['.', ..]) && !entry.EndsWith(".secret"))
    .Order(StringComparer.Ordinal)
    .Select(entry => $"- [`{Path.GetFileName(entry)}`]({Relative(place, Stage(Normalize(entry)))})"));

static string Source(string file) => $"``````{Path.GetExtension(file).TrimStart('.')}\n{File.ReadAllText(file).TrimEnd()}\n``````";

static string Redirect(string link) => $"---\nredirect_url: {link.Replace(".md", ".html")}\n---\n";

static string Normalize(string path) => Path.GetRelativePath(".", path).Replace('\\', '/').TrimEnd('/');

static string Relative(string page, string target) => Path.GetRelativePath(Path.Combine(page, ".."), target).Replace('\\', '/');

static void Write(string place, string text) => File.WriteAllText(Prepare(place), text);

static string Prepare(string place)
{
    var file = new FileInfo(Path.Combine(Pages, place));
    file.Directory!.Create();
    return file.FullName;
}

static void Dotnet(params string[] arguments)
{
    using var process = Process.Start("dotnet", arguments);
    process.WaitForExit();
    if (process.ExitCode != 0)
        Fail($"'dotnet {string.Join(' ', arguments)}' failed with exit code {process.ExitCode}.");
}

static void Fail(string message)
{
    Console.Error.WriteLine(message);
    Environment.Exit(1);
}
