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

    [SkippableFact]
    public void An_installed_tool_is_named_by_its_link()
    {
        Skip.If(OperatingSystem.IsWindows(), "symbolic links need a privilege on Windows");
        using var folder = new ScratchFolder();
        var (program, link) = (Path.Combine(folder.Path, ".store/1.0/ClusterActors.Node"), Path.Combine(folder.Path, Banner.ProgramName));
        Directory.CreateDirectory(Path.GetDirectoryName(program)!);
        File.WriteAllText(program, "");
        Assert.Equal(program, Banner.ToolLinkOrSelf(program));

        File.CreateSymbolicLink(link, ".store/1.0/ClusterActors.Node");

        Assert.Equal(link, Banner.ToolLinkOrSelf(program));
    }
}
