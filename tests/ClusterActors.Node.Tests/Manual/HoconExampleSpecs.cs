using ClusterActors.Actors.Configuration;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Reads every HOCON block of the Markdown files as a settings file.</summary>
public sealed class HoconExampleSpecs : IDisposable
{
    private readonly ScratchFolder _folder = new();

    public HoconExampleSpecs()
    {
        // An example may include one of the shipped files.
        foreach (var file in Directory.GetFiles(Path.Combine(Repository.Root, "hocon")))
            File.Copy(file, Path.Combine(_folder.Path, Path.GetFileName(file)));
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_examples_parse_and_use_only_known_keys()
    {
        var examples = ManualPage.All.SelectMany(page => page.Examples("hocon").Select(example => (page.Path, example.Line, example.Code))).ToList();
        var errors = examples.SelectMany(example => Errors(example.Code).Select(error => $"{example.Path}({example.Line}): {error}")).ToList();

        Assert.NotEmpty(examples);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    [Theory]
    [InlineData("clusterActors.worker { threads = 2")]
    [InlineData("clusterActors.worker.treads = 2")]
    [InlineData("clusterActors.workers { threads = 2 }")]
    [InlineData("worker.threads = 2")]
    [InlineData("node = shop-1")]
    public void The_check_finds_errors(string code) => Assert.NotEmpty(Errors(code));

    // An example is a part of a configuration and names files that do not exist here, so its values are not checked.
    private IEnumerable<ConfigurationError> Errors(string code)
    {
        var file = Path.Combine(_folder.Path, "example.hocon");
        File.WriteAllText(file, code);
        try
        {
            ConfigurationLoader.Load(file, []);
            return [];
        }
        catch (ConfigurationException invalid)
        {
            return invalid.Errors.Where(error => error.Key.Length == 0 || error.Problem.Contains("unknown", StringComparison.OrdinalIgnoreCase));
        }
    }
}
