using System.Globalization;
using Xunit.Abstractions;

namespace ClusterActors.Manager.Tests.Leadership.Registers;

public class RegisterSimulationSpecs(ITestOutputHelper output)
{
    private const int Seeds = 800;

    /// <summary>Environment variable with another number of seeds.</summary>
    private const string SeedsVariable = "CLUSTERACTORS_REGISTER_SEEDS";

    public static TheoryData<RegisterBend> Bends => [.. Enum.GetValues<RegisterBend>().Where(bend => bend != RegisterBend.None)];

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Registers_stay_consistent_and_become_available_again_under_random_faults()
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable(SeedsVariable), CultureInfo.InvariantCulture, out var asked) ? asked : Seeds;
        var served = 0L;
        for (var seed = 0; seed < seeds; seed++)
        {
            var (wrong, count) = RegisterSimulation.Run(seed, RegisterBend.None);
            Assert.True(wrong is null, $"seed {seed}: {wrong}");
            served += count;
        }

        output.WriteLine($"{served / seeds} answers a seed");
        Assert.True(served / seeds > 40, $"{served} answers are too few to prove anything");
    }

    [Theory]
    [MemberData(nameof(Bends))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void The_simulation_detects_a_deliberately_broken_rule(RegisterBend bend)
    {
        var noticed = Enumerable.Range(0, 25 * Seeds).Select(seed => (seed, RegisterSimulation.Run(seed, bend).Wrong)).FirstOrDefault(run => run.Wrong is not null);

        Assert.True(noticed.Wrong is not null, $"{bend} was not noticed");
        output.WriteLine($"{bend}: after {noticed.seed + 1} seeds: {noticed.Wrong}");
    }
}
