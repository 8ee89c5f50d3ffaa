using System.Diagnostics;
using System.Text.RegularExpressions;
using ClusterActors.TestSupport;

namespace ClusterActors.RoomSimulation.Tests;

public class RoomSimulationSpecs
{
    private const int FirstSeeds = 10;
    private const int AllSeeds = 100_000;

    [Fact]
    public Task Rooms_keep_their_guarantees_for_the_first_seeds() => AssertPassAsync(FirstSeeds);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public Task Rooms_keep_their_guarantees_through_random_faults() => AssertPassAsync(Program.DefaultSeeds);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_seed_repeats_exactly_in_another_process_and_after_other_seeds()
    {
        var alone = await RunAsync("7");
        var afterOthers = await RunAsync("5", "6", "7");

        Assert.Contains("fault: ", alone.Output, StringComparison.Ordinal);
        Assert.EndsWith(alone.Output, afterOthers.Output, StringComparison.Ordinal);
    }

    /// <remarks>Any change to the order of steps changes this recording. It serves refactorings, which must keep it.</remarks>
    [Theory]
    [InlineData(3)]
    [InlineData(6)]
    [InlineData(7)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_seed_makes_the_recorded_attempts_with_the_recorded_outcomes(int seed)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.Version.Major == 11, "needs Linux and .NET 11, whose order of steps is recorded");
        var history = (await RunAsync($"{seed}")).Output.TrimEnd().Split('\n');

        string[] trace = [.. history.Where(line => Regex.IsMatch(line, "  call: | The call | answers ")).Take(150), history[^1]];

        Recording.Compare($"tests/ClusterActors.RoomSimulation.Tests/Recordings/seed-{seed}.txt", string.Join('\n', trace));
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task Rooms_keep_their_guarantees_for_many_more_seeds()
    {
        var share = (AllSeeds / Environment.ProcessorCount) + 1;

        var runs = await Task.WhenAll(Enumerable.Range(0, Environment.ProcessorCount).Select(part => RunAsync((part * share) + 1, (part + 1) * share)));

        Assert.All(runs, run => Assert.True(run.ExitCode == 0, run.Output));
    }

    private static async Task AssertPassAsync(int seeds)
    {
        var (exitCode, output) = await RunAsync($"1-{seeds}", Program.UntilFailure);

        Assert.True(exitCode == 0 && output.Contains($"{seeds} seeds, 0 failed", StringComparison.Ordinal), output);
    }

    private static Task<(int ExitCode, string Output)> RunAsync(int first, int last) => RunAsync(FormattableString.Invariant($"{first}-{last}"));

    private static async Task<(int ExitCode, string Output)> RunAsync(params string[] args)
    {
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        var run = await Process.RunAndCaptureTextAsync(dotnet, [typeof(Program).Assembly.Location, .. args]);
        return (run.ExitStatus.ExitCode, run.StandardOutput + run.StandardError);
    }
}
