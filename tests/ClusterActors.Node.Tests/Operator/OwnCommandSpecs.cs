using ClusterActors.Node.Run;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator;

public sealed class OwnCommandSpecs
{
    [SkippableFact]
    public void A_program_is_on_the_path_through_a_link_with_its_name()
    {
        Skip.If(OperatingSystem.IsWindows(), "symbolic links need a privilege on Windows");
        using var folder = new ScratchFolder();
        var (program, tools) = (Path.Combine(folder.Path, "ClusterActors.Node"), Directory.CreateDirectory(Path.Combine(folder.Path, "tools")).FullName);
        File.WriteAllText(program, "");
        File.CreateSymbolicLink(Path.Combine(tools, Banner.ProgramName), "../ClusterActors.Node");

        Assert.True(Banner.IsOnPath(program, $"{folder.Path}::{tools}"));
        Assert.False(Banner.IsOnPath(program, folder.Path));
        Assert.False(Banner.IsOnPath($"{program}.other", tools));
    }
}
