using System.Net;
using System.Net.Http.Json;

namespace ClusterActors.PackageTests;

/// <summary>The template <c>clusteractors-react</c>, installed from the packages.</summary>
[Collection(nameof(Packages))]
public sealed class ReactTemplateSpecs(Packages packages)
{
    private const string Types = "web/src/rooms.d.ts";

    [SkippableFact]
    public async Task A_new_project_passes_its_tests_and_is_published_with_a_page_whose_demo_login_works_only_in_development()
    {
        Skip.IfNot(Tools.Has("node") && Tools.Has("npm") && Browser.IsThere, "needs Node.js, npm and chromium");
        string[] ofTest = ["--debug:custom-hive", packages.Within("react-templates")];
        await Programs.DotnetAsync(packages.Root, ["new", "install", "ClusterActors.Templates", .. ofTest]);
        await Programs.DotnetAsync(packages.Root, ["new", "clusteractors-react", "-o", "my-tasks", .. ofTest]);
        Assert.Contains("Passed!", await Programs.DotnetAsync(packages.Root, "test", "my-tasks"), StringComparison.Ordinal);

        var project = packages.Within("my-tasks/my-tasks");
        File.Delete(Path.Combine(project, Types));
        await Programs.DotnetAsync(project, "run", "--no-build", "--", "--room-types");
        Assert.Equal(
            await File.ReadAllLinesAsync(Repository.PathOf($"templates/content/react/Shop-1/{Types}")),
            await File.ReadAllLinesAsync(Path.Combine(project, Types)));

        var package = Assert.Single(Directory.GetFiles(packages.Within("packages"), "clusteractors-*.tgz"));
        var (exitCode, output) = await Tools.RunAsync("npm", Path.Combine(project, "web"), "install", "--no-audit", "--no-fund", package);
        Skip.If(exitCode != 0 && !output.Contains("ERESOLVE", StringComparison.Ordinal), $"npm cannot install React and Vite: {output}");
        Assert.True(exitCode == 0, output);
        var published = packages.Within("my-tasks-app");
        await Programs.DotnetAsync(project, "publish", "--ucr", "-p:PublishReadyToRun=false", "-o", published);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await RunAsync("Production", async address =>
        {
            using var response = await http.PostAsJsonAsync(new Uri($"{address}/login"), new { name = "ann" });
            Assert.Equal(HttpStatusCode.NotImplemented, response.StatusCode);
        });
        await RunAsync("Development", async address =>
        {
            await using var browser = Browser.Start("--no-proxy-server");
            using var tab = await browser.OpenAsync(address);
            await SubmitAsync(tab, "name", "Ann");
            await SubmitAsync(tab, "title", "Buy milk");
            await tab.ClickAsync("li input");
            await tab.ClickAsync("main > label input");
            await tab.HoldsAsync("!document.querySelector('li')");
            await tab.ReloadAsync();
            await tab.HoldsAsync("document.querySelector('li:has(:checked)')?.textContent === 'Buy milk'");
        });

        async Task RunAsync(string environment, Func<string, Task> test)
        {
            using var files = new TemporaryFiles();
            var address = $"http://127.0.0.1:{FreePort.Next()}";
            await using var instance = NodeProcess.StartTool(
                "dotnet", published, ["my-tasks.dll", $"--Urls={address}", $"--environment={environment}", NodeProcess.OfHost($"dataDirectory={files.Root}")]);
            await instance.PrintsAsync("Application started");
            await test(address);
        }
    }

    private static async Task SubmitAsync(BrowserTab tab, string field, string text)
    {
        await tab.HoldsAcrossLoadsAsync($"(document.querySelector('[name={field}]')?.focus(), document.activeElement.name === '{field}')");
        await tab.SendAsync("Input.insertText", new { text });
        await tab.RunAsync("document.activeElement.form.requestSubmit()");
    }
}
