using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Node.Dev;
using ClusterActors.Rooms.Tests;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Dev;

/// <summary>The command <c>dev --project</c> with real processes.</summary>
public sealed class DevProjectSpecs : IClassFixture<PostgreSqlServer>, IDisposable
{
    private readonly ScratchFolder _folder = new();
    private readonly CancellationTokenSource _limit = new(Eventually.Limit * 3);
    private readonly string _temporary;
    private readonly PostgreSqlServer _server;

    public DevProjectSpecs(PostgreSqlServer server)
    {
        _server = server;
        _temporary = Directory.CreateDirectory(Path.Combine(_folder.Path, "tmp")).FullName;
    }

    public void Dispose()
    {
        _limit.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Clients_of_three_instances_talk_through_one_address_while_one_instance_is_killed_and_started()
    {
        Requires.Linux("named pipes");
        var commands = Path.Combine(_folder.Path, "commands");
        Assert.Equal(0, (await Tools.RunAsync("mkfifo", _folder.Path, commands)).ExitCode);
        await using var dev = Start($"<> '{commands}'", Path.Combine(Repository.Root, "samples", "Chat"), "--no-build");

        await dev.PrintsAsync("\nready: 3 nodes, application http");
        var address = new Uri(dev.Find(@"application +(\S+/)")[0]);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true });
        using var page = await http.GetAsync(address, _limit.Token);
        Assert.Contains("<title>Chat", await page.Content.ReadAsStringAsync(_limit.Token), StringComparison.Ordinal);
        Assert.Equal(["app-1"], page.Headers.GetValues(DevBalancer.InstanceHeader));
        Assert.Contains("<title>", await http.GetStringAsync(new Uri(dev.Find(@"dashboard +(\S+)").Single()), _limit.Token), StringComparison.Ordinal);

        await using ChatClient first = new(address, HttpTransportType.WebSockets), second = new(address, HttpTransportType.ServerSentEvents), third = new(address, HttpTransportType.LongPolling);
        ChatClient[] clients = [first, second, third];
        foreach (var (index, client) in clients.Index())
            Assert.Equal(($"app-{index + 1}", 0), await client.JoinAsync(_limit.Token));
        await TalkAsync(clients, "before");

        await TypeAsync(dev, "kill app-3", "app-3 was killed.");
        await Eventually.HoldsAsync(() => third.IsClosed, "the client of the killed instance is closed");
        var (survivor, stored) = await third.RejoinAsync(_limit.Token);
        Assert.NotEqual("app-3", survivor);
        Assert.Equal(3, stored);
        await TalkAsync(clients, "after");

        await TypeAsync(dev, "start app-3", "app-3 is running");
        while ((await third.RejoinAsync(_limit.Token)).Instance != "app-3")
            _limit.Token.ThrowIfCancellationRequested();
        await TalkAsync(clients, "again");

        dev.Send(Signal.Interrupt);
        Assert.Equal(0, await dev.EndAsync());
        await DevFleetSpecs.NothingIsLeftAsync(dev);
        Assert.Empty(Directory.GetFileSystemEntries(_temporary));
    }

    [SkippableFact]
    public async Task Instances_on_PostgreSQL_wait_for_their_database_and_outlive_their_leader()
    {
        Requires.Linux("named pipes");
        var database = await _server.CreateSchemaAsync();
        await _server.StopAsync();
        Assert.Equal(0, (await Tools.RunAsync("mkfifo", _folder.Path, "commands")).ExitCode);
        await using var dev = Start(
            $"<> '{Path.Combine(_folder.Path, "commands")}'",
            [$"ConnectionStrings__Fleet={database}"],
            Path.Combine(Repository.Root, "samples", "AiChat"),
            ["--no-build", "--workers", "2", "--set", Timing.Short, "--verbose"]);

        await dev.PrintsAsync("PostgreSQL cannot be used: ");
        await _server.ResumeAsync();
        await dev.PrintsAsync("\nready: 2 nodes, application http");
        Assert.Contains("in the application's PostgreSQL database", dev.Output, StringComparison.Ordinal);

        var first = dev.Find(@"\n(app-\d) is the leader")[^1];
        await TypeAsync(dev, $"kill {first}", $"{(first == "app-1" ? "app-2" : "app-1")} is the leader.");
        await TypeAsync(dev, $"start {first}", $"{first} is running");

        using var http = new HttpClient(new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true });
        var fleet = new Uri(new Uri(dev.Find(@"dashboard +(\S+)").Single()), "api/v1/fleet");
        var clock = Stopwatch.StartNew();
        while (await http.GetStringAsync(fleet, _limit.Token) is var view && Regex.Count(view, "\"state\":\"up\"") < 2)
        {
            Assert.True(clock.Elapsed < Eventually.Limit, $"An instance is not up:\n{view}\n{dev.Output}");
            await Task.Delay(100, _limit.Token);
        }

        Assert.DoesNotMatch(@"\n[\d.:]+ is the leader", dev.Output);

        dev.Send(Signal.Interrupt);
        Assert.Equal(0, await dev.EndAsync());
        await DevFleetSpecs.NothingIsLeftAsync(dev);
    }

    [Theory]
    [InlineData("Microsoft.NET.Sdk.Web", "WebApplication.Create().Run();", 2, @"did not start the node app-1\. Call .*AddClusterActors\(\)")]
    public async Task A_project_that_cannot_form_a_fleet_is_reported(string sdk, string program, int exitCode, string error)
    {
        var shop = Directory.CreateDirectory(Path.Combine(_folder.Path, "Shop")).FullName;
        const string Properties = "<PropertyGroup><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>";
        await File.WriteAllTextAsync(Path.Combine(shop, "Shop.csproj"), $"<Project Sdk=\"{sdk}\">{Properties}</Project>");
        await File.WriteAllTextAsync(Path.Combine(shop, "Program.cs"), program);
        await using var dev = Start("< /dev/null", shop, "--workers", "1");

        Assert.Equal(exitCode, await dev.EndAsync());
        Assert.Matches(new Regex(error), dev.Output);
        Assert.Empty(Directory.GetDirectories(_temporary, "clusteractors-*"));
    }

    [Theory]
    [Trait("Category", "Soak")]
    [InlineData("Microsoft.NET.Sdk.Web", "Missing.Run();", 1, @"error CS0103(.|\n)*The build of Shop\.csproj failed")]
    [InlineData("Microsoft.NET.Sdk", "class Library;", 2, @"Shop\.csproj cannot be run")]
    public Task A_project_that_cannot_be_built_or_run_is_reported(string sdk, string program, int exitCode, string error) =>
        A_project_that_cannot_form_a_fleet_is_reported(sdk, program, exitCode, error);

    // If the killed instance had the room, its subscribers are closed because of the gap. They then join again, as the sample's page does.
    private async Task TalkAsync(ChatClient[] clients, string topic)
    {
        for (var round = 1; ; round++)
        {
            var text = $"{topic} {round}";
            foreach (var client in clients.Where(client => client.IsClosed))
                await client.RejoinAsync(_limit.Token);
            foreach (var client in clients)
                await ((Task)client.Connection.InvokeAsync<int>("Say", text, _limit.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await Eventually.HoldsAsync(() => AllHaveAll() || clients.Any(client => client.IsClosed), $"all clients receive '{text}' from all");
            if (AllHaveAll())
                return;

            bool AllHaveAll() => clients.All(client => client.Lines.Count(line => line == text) == clients.Length);
        }
    }

    private async Task TypeAsync(NodeProcess dev, string command, string expected)
    {
        var before = dev.Output.Length;
        await Tools.RunAsync("sh", _folder.Path, "-c", $"echo {command} > commands");
        await dev.PrintsAsync(expected, before);
    }

    private NodeProcess Start(string input, string project, params string[] options) => Start(input, [], project, options);

    // MSBuild reads the configuration from the environment. The sample was built in that of this assembly.
    private NodeProcess Start(string input, string[] variables, string project, string[] options) => NodeProcess.StartWithin(
        ["env", .. variables, $"TMPDIR={_temporary}", $"Configuration={new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name}", "sh", "-c", $"exec \"$@\" {input}", "sh"],
        ["dev", "--random-ports", "--project", project, .. options]);
}

/// <summary>A client of the sample Chat.</summary>
internal sealed class ChatClient : IAsyncDisposable
{
    public ChatClient(Uri application, HttpTransportType transport)
    {
        Connection = new HubConnectionBuilder().WithUrl(new Uri(application, "chat"), transport).WithStatefulReconnect().Build();
        Connection.On<JsonElement, string>("chat", (line, _) => Lines.Enqueue(line.GetProperty("text").ToString()));
    }

    public HubConnection Connection { get; }

    public bool IsClosed => Connection.State == HubConnectionState.Disconnected;

    /// <summary>The lines that the room has published to this client.</summary>
    public ConcurrentQueue<string> Lines { get; } = new();

    /// <summary>Connects and subscribes. Returns the instance, and the number of stored lines.</summary>
    public async Task<(string Instance, int Stored)> JoinAsync(CancellationToken limit)
    {
        await Connection.StartAsync(limit);
        return (await Connection.InvokeAsync<string>("Instance", limit), (await Connection.InvokeAsync<JsonElement>("Join", limit)).GetArrayLength());
    }

    /// <summary>Joins on a new connection. It tries again if a gap closes that connection, or the room is still moving.</summary>
    public async Task<(string Instance, int Stored)> RejoinAsync(CancellationToken limit)
    {
        while (true)
        {
            try
            {
                await Connection.StopAsync(limit);
                return await JoinAsync(limit);
            }
            catch (Exception) when (!limit.IsCancellationRequested)
            {
                await Task.Delay(100, limit);
            }
        }
    }

    public async ValueTask DisposeAsync() => await Connection.DisposeAsync().AsTask().WaitAsync(Eventually.Limit);
}
