using System.Net.WebSockets;
using System.Text.RegularExpressions;
using ClusterActors.Node.Tests.Processes;
using ClusterActors.Testing;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Runs the handler and the token program of the tutorial from the page's text.</summary>
public sealed partial class TutorialSpecs : IDisposable
{
    private static readonly ManualPage Tutorial = ManualPage.At("docs/start/handler-tutorial.md");

    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_board_works_as_the_page_describes()
    {
        var code = Tutorial.Examples("csharp").Select(example => example.Code).ToList();
        var board = UserCode.Compile(Path.Combine(_folder.Path, "Board.dll"), code[0]);
        var issuer = UserCode.Compile(Path.Combine(_folder.Path, "Token.dll"), code[1]);
        var (annsToken, bosToken) = (await TokenAsync(issuer, "Ann"), await TokenAsync(issuer, "Bo"));
        var tokenSettings = Tutorial.Examples("sh").SelectMany(example => TokenSetting().Matches(example.Code)).Select(match => match.Value
            .Replace("issuer.pem", $"\"{_folder.Path.Replace('\\', '/')}/issuer.pem\"", StringComparison.Ordinal));
        await using var fleet = await TestFleet.StartAsync(1, [$"worker.handler=\"Board.BoardHandler, {board.Replace('\\', '/')}\"", .. tokenSettings]);
        var worker = fleet.Workers[0];

        await using var ann = await worker.ConnectAsync($"/?access_token={annsToken}");
        Assert.Equal("Welcome to worker-1, Ann.", await ann.ReceiveAsync());
        Assert.Equal("Ann (post 1 on worker-1): Hello", await ann.AskAsync("Hello"));

        await using var bo = await worker.ConnectAsync($"/?access_token={bosToken}");
        Assert.Equal("Ann (post 1 on worker-1): Hello", await bo.ReceiveAsync());
        Assert.Equal("Welcome to worker-1, Bo.", await bo.ReceiveAsync());

        await ann.SendAsync("@Bo Lunch?");
        Assert.Equal("Ann (private): Lunch?", await bo.ReceiveAsync());
        Assert.Equal("Ann (post 2 on worker-1): Anybody here?", await ann.AskAsync("Anybody here?"));
        Assert.Equal("Ann (post 2 on worker-1): Anybody here?", await bo.ReceiveAsync());

        await Assert.ThrowsAsync<WebSocketException>(() => worker.ConnectAsync());
    }

    [Fact]
    public void The_code_in_the_auction_tutorial_is_that_of_the_sample()
    {
        var sample = string.Concat(Directory.GetDirectories(Path.Combine(NodeProcess.Root, "samples/Auction"))
            .SelectMany(project => Directory.GetFiles(project, "*.cs")).Select(file => WithoutSpace(File.ReadAllText(file))));
        var excerpts = ManualPage.At("docs/start/tutorial.md").Examples("csharp").ToList();

        Assert.NotEmpty(excerpts);
        Assert.All(excerpts, excerpt => Assert.Contains(WithoutSpace(excerpt.Code), sample, StringComparison.Ordinal));

        static string WithoutSpace(string code) => string.Concat(code.Where(character => !char.IsWhiteSpace(character)));
    }

    [GeneratedRegex(@"tokens\.\w+=\S+")]
    private static partial Regex TokenSetting();

    private async Task<string> TokenAsync(string program, string user)
    {
        var runtime = Path.Combine(AppContext.BaseDirectory, "ClusterActors.Node.runtimeconfig.json");
        var (exitCode, output) = await Tools.RunAsync("dotnet", _folder.Path, "exec", "--runtimeconfig", runtime, program, user);
        Assert.True(exitCode == 0, output);
        return output.Trim();
    }
}
