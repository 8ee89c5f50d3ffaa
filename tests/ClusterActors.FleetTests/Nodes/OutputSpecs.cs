using ClusterActors.Client.Tests;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>What becomes of a command's output when it does not go to a terminal.</summary>
public sealed class OutputSpecs : IDisposable
{
    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Watch_exits_when_the_reader_of_its_pipe_exits()
    {
        var (exitCode, output) = await RunAsync("status --watch", "| head -n 1");

        Assert.Equal(0, exitCode);
        Assert.StartsWith("manager manager-2", output, StringComparison.Ordinal);
        Assert.Single(output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [SkippableFact]
    public async Task Output_to_a_full_disk_prints_an_error_and_exits_with_1()
    {
        Skip.IfNot(File.Exists("/dev/full"), "there is no /dev/full here");

        Assert.Equal((1, "Cannot write the output: No space left on device.\n"), await RunAsync("status", "> /dev/full"));
    }

    [Fact]
    public async Task A_build_server_gets_no_escape_codes()
    {
        var (exitCode, output) = await RunAsync("status", "", "GITHUB_ACTIONS=true TF_BUILD=True CI=true");

        Assert.Equal(0, exitCode);
        Assert.StartsWith("manager manager-2", output, StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', output);
    }

    private async Task<(int ExitCode, string Output)> RunAsync(string command, string where, string environment = "")
    {
        Requires.Linux("a shell");
        await using var manager = ScriptedServer.Start(ShowAsync);
        var program = Programs.Node;
        return await Tools.RunAsync("sh", _folder.Path, "-c", $"{environment} dotnet '{program}' {command} --manager {manager.Address} {where}");
    }

    private static async Task ShowAsync(ScriptedConnection connection)
    {
        await connection.AcceptAsync();
        while ((await connection.ReadFrameAsync()).First == 0x81)
            await connection.SendTextAsync(Views.Wire(Views.Mixed));
        await connection.SendAsync([0x88, 0x00]);
    }
}
