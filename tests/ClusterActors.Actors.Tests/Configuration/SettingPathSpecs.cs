using ClusterActors.Actors.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Actors.Tests.Configuration;

/// <summary>Where the paths in settings lead, and which spellings of a shell or of YAML are refused.</summary>
public sealed class SettingPathSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("dataDirectory = '/volume'", "single quotes would be a part of the value of clusterActors.dataDirectory")]
    [InlineData("tokens.roleClaims = ['a', 'b']", "single quotes would be a part of the value of clusterActors.tokens.roleClaims")]
    [InlineData("dataDirectory = \"'/volume'\"", "the quotes would be a part of the path")]
    [InlineData("dataDirectory = \"~/volume\"", "~ is not replaced")]
    [InlineData("dataDirectory = \"${HOME}/volume\"", "the variable in it is not replaced")]
    [InlineData("dataDirectory = \"/srv/$USER/volume\"", "the variable in it is not replaced")]
    [InlineData("dataDirectory = \"%APPDATA%/volume\"", "the variable in it is not replaced")]
    [InlineData("security.secretFile = \"~/fleet.secret\"", "~ is not replaced")]
    public void A_spelling_of_a_shell_or_of_YAML_is_refused(string hocon, string problem) =>
        Assert.Contains(problem, Assert.Single(Loading.Errors(() => Load(hocon))).Sentence, StringComparison.Ordinal);

    [Theory]
    [InlineData("tokens.cookie='session'")]
    [InlineData("tokens.roleClaims=['a','b']")]
    public void Single_quotes_that_no_shell_has_removed_are_refused(string set) =>
        Assert.Contains("single quotes", Assert.Single(Loading.Errors(() => Loading.Sets(set))).Sentence, StringComparison.Ordinal);

    [Theory]
    [InlineData("", "data")]
    [InlineData("dataDirectory = \"ann's/C$/a~1\"", "ann's/C$/a~1")]
    [InlineData("dataDirectory = \"../data\"", "../data")]
    public void A_relative_data_directory_starts_at_the_settings_file(string hocon, string relative) =>
        Assert.Equal(Path.GetFullPath(relative, _files.Root), Load(hocon).DataDirectory);

    [Fact]
    public void Relative_files_start_at_the_settings_file()
    {
        var secret = _files.Write("fleet.secret", Guid.NewGuid().ToString());
        var page = _files.Write("page.html", "");

        var settings = Load("security.secretFile = fleet.secret, worker { page = page.html, handler = \"Shop.Orders, Shop.dll\" }");

        Assert.Equal((secret, page), (settings.Security.Secret!.FilePath, settings.Worker.PageFile));
        Assert.Equal($"Shop.Orders, {Path.Combine(_files.Root, "Shop.dll")}", settings.Worker.Handler);
    }

    [Fact]
    public void A_path_on_the_command_line_starts_at_the_working_directory() =>
        Assert.Equal("here", Loading.Text("clusterActors { }", "dataDirectory=here").Settings.DataDirectory);

    [Fact]
    public void A_file_that_is_only_in_the_working_directory_is_named()
    {
        var name = Path.GetFileName(Directory.GetFiles(".", "*.dll")[0]);

        var error = Assert.Single(Loading.Errors(() => Load($"worker.handler = \"Shop.Orders, {name}\"")));

        Assert.Contains("a relative path starts at the settings file", error.Sentence, StringComparison.Ordinal);
    }

    [Fact]
    public void The_default_of_a_service_is_in_its_state_directory()
    {
        Dictionary<string, string> ofSystemd = new() { ["STATE_DIRECTORY"] = "/var/lib/shop" };

        Assert.Equal(Path.Combine("/var/lib/shop", "data"), Loading.File(_files.Write("a.hocon", "clusterActors { }"), ofSystemd).Settings.DataDirectory);
        Assert.Equal(
            Path.Combine(_files.Root, "data"), Loading.File(_files.Write("b.hocon", "clusterActors.dataDirectory = data"), ofSystemd).Settings.DataDirectory);
    }

    private NodeSettings Load(string hocon) => ConfigurationLoader.Load(_files.Write("node.hocon", $"clusterActors {{\n{hocon}\n}}"), [], _ => null, "box").Settings;
}
