using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

/// <summary>Without this setting, a program exits with 150 on a machine that has only a newer .NET.</summary>
public class RollForwardSpecs
{
    [Theory]
    [InlineData("ClusterActors.Node")]
    [InlineData("ClusterActors.Architecture.Tests")]
    public void The_program_and_the_tests_run_on_a_newer_runtime(string program) => Assert.Contains(
        "\"rollForward\": \"Major\"", File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.runtimeconfig.json")), StringComparison.Ordinal);

    [Fact]
    public void The_programs_of_the_templates_run_on_a_newer_runtime()
    {
        var programs = Directory.GetFiles(Repository.PathOf("templates/content"), "*.csproj", SearchOption.AllDirectories).Select(File.ReadAllText).ToList();

        Assert.NotEmpty(programs);
        Assert.All(programs, project => Assert.Contains("<RollForward>Major</RollForward>", project, StringComparison.Ordinal));
    }
}
