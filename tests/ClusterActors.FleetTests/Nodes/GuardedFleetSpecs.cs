using ClusterActors.Node.Run;
using ClusterActors.Node.Tests.Operator;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Servers that share a secret, and who is let in by them (security.secretFile).</summary>
public sealed class GuardedFleetSpecs(GuardedFleetSpecs.Guarded fleet) : IClassFixture<GuardedFleetSpecs.Guarded>
{
    public sealed class Guarded : IAsyncLifetime
    {
        private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("clusteractors-");

        public NodeProcess Manager { get; private set; } = null!;

        public NodeProcess Worker { get; private set; } = null!;

        public string FileOf(string whose) => Path.Combine(_files.FullName, whose);

        public async Task InitializeAsync()
        {
            foreach (var whose in new[] { "servers", "operators", "viewers", "others" })
                await File.WriteAllTextAsync(FileOf(whose), $"the secret of the {whose}\n");
            Manager = await NodeProcess.RunManagerAsync(
                $"security.secretFile={FileOf("servers")}",
                $"security.operatorSecretFile={FileOf("operators")}",
                $"security.viewerSecretFile={FileOf("viewers")}");
            Worker = await NodeProcess.RunWorkerAsync("worker-1", [Manager.ClusterPort], $"security.secretFile={FileOf("servers")}");
        }

        public async Task DisposeAsync()
        {
            if (Worker is not null)
                await Worker.DisposeAsync();
            if (Manager is not null)
                await Manager.DisposeAsync();
            _files.Delete(recursive: true);
        }
    }

    private async Task<(int Code, CapturedConsole Console)> CallAsync(params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime();
        return (await console.RunAsync([.. arguments, "--manager", fleet.Manager.Manager.ToString()]), console);
    }

    [Fact]
    public async Task An_operator_with_the_secret_can_send_commands()
    {
        var operators = fleet.FileOf("operators");
        await Eventually.HoldsAsync(
            async () => (await CallAsync("command", "worker-1", "add-workers", "1", "--secret-file", operators)).Code == ExitCodes.Success,
            () => $"the worker obeys\n{fleet.Manager.Output}");

        var (code, console) = await CallAsync("status", "--secret-file", operators);

        Assert.True(code == ExitCodes.Success, console.Errors);
        Assert.Contains("worker-1", console.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "refused (not-authorized): only an operator may send this request")]
    [InlineData("viewers --viewer", "refused (not-authorized): only an operator may send this request")]
    [InlineData("viewers", "does not know the given operator secret")]
    [InlineData("servers", "does not know the given operator secret")]
    [InlineData("others", "does not know the given operator secret")]
    [InlineData("none", "Could not find file")]
    public async Task A_command_without_the_operator_secret_is_refused_with_the_reason(string? secret, string reason)
    {
        string[] proof = secret?.Split(' ') is [var whose, .. var rest] ? ["--secret-file", fleet.FileOf(whose), .. rest] : [];

        var (code, console) = await CallAsync(["command", "worker-1", "add-workers", "1", .. proof]);

        Assert.NotEqual(ExitCodes.Success, code);
        Assert.Contains(reason, console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("clients")]
    [InlineData("disconnect", "1")]
    public async Task A_viewer_cannot_list_or_disconnect_clients(params string[] call)
    {
        ArgumentNullException.ThrowIfNull(call);

        var (code, console) = await CallAsync([call[0], "worker-1", .. call[1..], "--secret-file", fleet.FileOf("viewers"), "--viewer"]);

        Assert.Equal(ExitCodes.Failed, code);
        Assert.Contains("refused (not-authorized): only an operator may send this request", console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_works_with_the_viewer_secret_and_is_refused_without_a_secret()
    {
        Assert.Equal(ExitCodes.Success, (await CallAsync("status", "--secret-file", fleet.FileOf("viewers"), "--viewer")).Code);
        var (code, console) = await CallAsync("status");
        Assert.Equal(ExitCodes.Failed, code);
        Assert.Contains("(--secret-file)", console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("others", "it does not know the secret of this server")]
    [InlineData(null, "only a server of this fleet may send this message")]
    public async Task A_node_without_the_fleet_secret_cannot_join(string? secret, string reason)
    {
        string[] settings = secret is null ? [] : [$"security.secretFile={fleet.FileOf(secret)}"];
        await using var stranger = await NodeProcess.RunWorkerAsync("stranger", [fleet.Manager.ClusterPort], settings);

        await Eventually.HoldsAsync(() => stranger.Output.Contains(reason, StringComparison.Ordinal), "the stranger is told why");

        Assert.DoesNotContain("stranger", (await CallAsync("status", "--secret-file", fleet.FileOf("operators"))).Console.Output, StringComparison.Ordinal);
    }
}
