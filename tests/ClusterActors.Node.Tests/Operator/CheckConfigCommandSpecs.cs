namespace ClusterActors.Node.Tests.Operator;

public sealed class CheckConfigCommandSpecs : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_valid_file_is_summarized_with_its_overrides()
    {
        await File.WriteAllTextAsync(_file, "clusterActors { node = alpha, port = [7001] }");
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("check-config", _file, "--set", "clustersPort=7002"));

        Assert.StartsWith("Node alpha will be ", console.Lines[0], StringComparison.Ordinal);
        Assert.Contains("port 7001", console.Output, StringComparison.Ordinal);
        Assert.Contains("port 7002", console.Output, StringComparison.Ordinal);
        Assert.Empty(console.Errors);
    }

    [Fact]
    public async Task Every_error_is_one_line_that_names_the_file_key_and_value()
    {
        await File.WriteAllTextAsync(_file, "clusterActors {\n  clustersRole = 4\n}");
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync("check-config", _file, "--set", "worker.threads=many"));

        Assert.Empty(console.Output);
        var sentences = console.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, sentences.Length);
        Assert.Contains(sentences, sentence => sentence.StartsWith(_file, StringComparison.Ordinal) && sentence.Contains("clustersRole = 4", StringComparison.Ordinal));
        Assert.Contains(sentences, sentence => sentence.Contains("worker.threads = many", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("akka.cluster.gossip-interval = \"00:00:01\"", 2, "line 2: akka.cluster.gossip-interval = 00:00:01: Akka.NET cannot read this value")]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://shop@10.0.0.1:1\"]", 0, "line 2: akka.cluster.seed-nodes is ignored")]
    public async Task The_section_akka_is_checked_too(string line, int code, string message)
    {
        await File.WriteAllTextAsync(_file, $"clusterActors {{ }}\n{line}");
        var console = new CapturedConsole();

        Assert.Equal(code, await console.RunAsync("check-config", _file));

        Assert.Contains(message, code == 0 ? console.Output : console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Shop.Greeter, missing/Shop.dll", "Shop.dll, which does not exist")]
    [InlineData("Shop.Greeter, MissingShop", "MissingShop.dll, which does not exist")]
    [InlineData("Shop.Greeter, ClusterActors.Node", "ClusterActors.Node.dll, which has no such type")]
    public async Task A_handler_that_the_start_would_not_find_is_an_error_on_a_worker(string handler, string message)
    {
        await File.WriteAllTextAsync(_file, $"clusterActors.worker.handler = \"{handler}\"");
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync("check-config", _file));

        Assert.Contains(message, console.Errors, StringComparison.Ordinal);
        Assert.Empty(console.Output);
        Assert.Equal(0, await console.RunAsync("check-config", _file, "--set", "clustersRole=2"));
    }

    [Fact]
    public async Task A_missing_file_prints_an_error_and_exits_with_2()
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync("check-config", _file + ".hocon"));

        Assert.Contains(_file + ".hocon", console.Errors, StringComparison.Ordinal);
    }
}
