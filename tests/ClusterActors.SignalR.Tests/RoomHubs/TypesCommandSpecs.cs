using ClusterActors.Actors.Hosting;
using ClusterActors.TestSupport;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>Runs the sample AiChat with <c>--room-types</c>.</summary>
public sealed class TypesCommandSpecs
{
    [Theory]
    [InlineData("app.dll --urls x", null)]
    [InlineData("app.dll --room-types-of=a", null)]
    [InlineData("app.dll --room-types", "")]
    [InlineData("app.dll --room-types --urls x", "")]
    [InlineData("app.dll --room-types urls=x", "")]
    [InlineData("app.dll --room-types web/a.d.ts", "web/a.d.ts")]
    [InlineData("app.dll --urls x --room-types=web/a.d.ts", "web/a.d.ts")]
    public void The_argument_can_name_a_file(string commandLine, string? file) => Assert.Equal(file, EntryProgram.RoomTypesFileIn(commandLine.Split(' ')));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("--room-types")]
    [InlineData("--room-types=rooms.d.ts")]
    public async Task The_command_writes_the_types_without_a_port_a_store_or_valid_settings(string argument)
    {
        using var files = new TemporaryFiles();

        var (exitCode, output) = await RunAsync(files, argument);

        Assert.True(exitCode == 0, output);
        var written = Assert.Single(Directory.GetFileSystemEntries(files.Root));
        var committed = Path.Combine(Repository.Root, "samples/AiChat/rooms.d.ts");
        Assert.Equal(await File.ReadAllTextAsync(committed), await File.ReadAllTextAsync(written), ignoreLineEndingDifferences: true);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_command_fails_if_no_hub_has_the_file()
    {
        using var files = new TemporaryFiles();

        var (exitCode, output) = await RunAsync(files, "--room-types=other.d.ts");

        Assert.NotEqual(0, exitCode);
        Assert.Contains("no call of MapRoomHub has the typesFile \"other.d.ts\"", output, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(files.Root));
    }

    private static Task<(int ExitCode, string Output)> RunAsync(TemporaryFiles files, string argument) => Tools.RunAsync(
        "dotnet",
        files.Root,
        Path.Combine(AppContext.BaseDirectory, "AiChat.dll"),
        "--environment=Production",
        "--urls=nonsense",
        "--Model:Script=Hello",
        "--ConnectionStrings:Fleet=Host=/no/socket",
        "--ClusterActors:security:secretFile=missing",
        argument);
}
