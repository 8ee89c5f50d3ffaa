using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Dev;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator.Setup;

public sealed class InitCommandSpecs : IDisposable
{
    private readonly ScratchFolder _scratch = new();
    private readonly CapturedConsole _console = new();

    private string Folder => Path.Combine(_scratch.Path, "fleet");

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData("10.0.0.1 10.0.0.2:9292 node-3", "10.0.0.1:9292 10.0.0.2:9292 node-3:9292")]
    [InlineData("[fd00::1]:7000 [fd00::2]:7000 [fd00::3]:7000", "[fd00::1]:7000 [fd00::2]:7000 [fd00::3]:7000")]
    [InlineData("fd00::1", "[fd00::1]:9292")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_printed_commands_make_each_manager_a_voter_that_requires_the_secret_and_tokens(string given, string voters)
    {
        Assert.Equal(0, await _console.RunAsync(["init", Folder, .. given.Split(' ')]));
        await CreateTokenKeyAsync();

        // The folder must work wherever it is copied.
        var copy = Path.Combine(_scratch.Path, "copy");
        Directory.Move(Folder, copy);
        var nodes = _console.Lines.Where(line => line.Contains(" run --config ", StringComparison.Ordinal))
            .Select(line => ConfigurationLoader.Load(Path.Combine(copy, "node.hocon"), line.Split(" --set ")[1..]).Settings).ToList();

        Assert.Equal(voters.Split(' '), nodes.Select(node => new HostAndPort(node.ClustersHost, node.ClustersPort).ToString()));
        Assert.Distinct(nodes.Select(node => node.Node));
        Assert.All(nodes, node =>
        {
            Assert.Equal(voters.Split(' '), node.Voters.Select(voter => voter.ToString()));
            Assert.Equal((true, NodeRole.Both), (node.ClustersSwitch, node.ClustersRole));
            Assert.NotNull(node.Security.Secret);
            Assert.Single(node.Tokens.FileKeys!.Keys);
            Assert.Empty(ConfigurationSummary.Warnings(node).Concat(node.Tokens.Warnings()));
        });
    }

    [Theory]
    [InlineData("10.0.0.1 10.0.0.2 10.0.0.3", "token run run run status try")]
    [InlineData("10.0.0.1", "token run bootstrap status try")]
    [InlineData("localhost", "token run status try")]
    public async Task It_ends_with_the_commands_to_run_next(string managers, string commands)
    {
        Assert.Equal(0, await _console.RunAsync(["init", Folder, .. managers.Split(' ')]));

        var printed = _console.Lines.Select(line => line.Trim().Split(' ')).Where(words => words[0] == "clusteractors").Select(words => words[1]).ToList();
        Assert.Equal(commands.Split(' '), printed);
        Assert.All(printed, command => Assert.True(DevOperator.IsCommand(command, _console.Console), command));
    }

    [Fact]
    public async Task A_machine_that_is_given_no_address_is_refused()
    {
        Assert.Equal(0, await _console.RunAsync("init", Folder, "10.0.0.1"));
        await CreateTokenKeyAsync();

        var failure = Assert.Throws<ConfigurationException>(() => ConfigurationLoader.Load(Path.Combine(Folder, "node.hocon"), []));

        Assert.Contains("host = ", Assert.Single(failure.Errors).Sentence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_handler_is_written_as_it_was_given()
    {
        const string Handler = "Shop.Greeter+\"Inner\\1\", Shop";
        Assert.Equal(0, await _console.RunAsync("init", Folder, "10.0.0.1", "--handler", Handler));
        await CreateTokenKeyAsync();

        Assert.Equal(Handler, ConfigurationLoader.Load(Path.Combine(Folder, "node.hocon"), ["host=10.0.0.1"]).Settings.Worker.Handler);
    }

    [Fact]
    public async Task Each_fleet_gets_the_shipped_unit_and_a_private_secret_of_its_own()
    {
        var (other, secret) = (Path.Combine(_scratch.Path, "other"), Path.Combine(Folder, "fleet.secret"));
        Assert.Equal(0, await _console.RunAsync("init", Folder, "10.0.0.1"));
        Assert.Equal(0, await _console.RunAsync("init", other, "10.0.0.1"));

        Assert.Equal(File.ReadAllText(Repository.PathOf("deploy/systemd/clusteractors.service")), File.ReadAllText(Path.Combine(Folder, "clusteractors.service")));
        Assert.NotEqual(File.ReadAllText(Path.Combine(other, "fleet.secret")), File.ReadAllText(secret));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(secret));
    }

    [Theory]
    [InlineData("node.hocon")]
    [InlineData("fleet.secret")]
    [InlineData("clusteractors.service")]
    public async Task Nothing_is_written_if_one_of_the_files_exists(string name)
    {
        var file = Path.Combine(Directory.CreateDirectory(Folder).FullName, name);
        await File.WriteAllTextAsync(file, "mine");

        Assert.Equal(1, await _console.RunAsync("init", Folder, "10.0.0.1"));

        Assert.Contains(file, _console.Errors, StringComparison.Ordinal);
        Assert.Equal("mine", File.ReadAllText(Assert.Single(Directory.GetFiles(Folder))));
    }

    [Fact]
    public async Task A_folder_that_cannot_be_created_is_reported()
    {
        await File.WriteAllTextAsync(Folder, "a file");

        Assert.Equal(1, await _console.RunAsync("init", Folder, "10.0.0.1"));

        Assert.StartsWith($"Cannot create {Folder}", _console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "Required argument")]
    [InlineData("10.0.0.1,10.0.0.2", "is not the address of a machine")]
    [InlineData("10.0.1", "is not the address of a machine")]
    [InlineData("0.0.0.0", "is not the address of a machine")]
    [InlineData("a:0", "is not the address of a machine")]
    [InlineData("a b A", "a is listed more than once")]
    [InlineData("localhost b c", "localhost is a loopback address")]
    [InlineData("a b c:9000", "have different ports")]
    [InlineData("a b c d e f g h", "There are 8 managers")]
    [InlineData("a b --handlr chat", "Did you mean '--handler'?")]
    public async Task Managers_that_cannot_form_a_fleet_are_refused(string managers, string message)
    {
        Assert.Equal(2, await _console.RunAsync(["init", Folder, .. managers.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));

        Assert.Contains(message, _console.Errors, StringComparison.Ordinal);
        Assert.False(Path.Exists(Folder));
    }

    [Theory]
    [InlineData("10.0.0.1")]
    [InlineData("node-1:9292")]
    [InlineData("")]
    public async Task An_address_is_not_taken_for_the_folder(string first)
    {
        Assert.Equal(2, await _console.RunAsync("init", first, "10.0.0.2", "10.0.0.3"));

        Assert.Contains("comes before the addresses", _console.Errors, StringComparison.Ordinal);
    }

    private async Task CreateTokenKeyAsync() => Assert.Equal(
        0, await new CapturedConsole().RunAsync("token", "Ann", "--key", Path.Combine(_scratch.Path, "issuer.key"), "--new-key", Path.Combine(Folder, "tokens.pem")));
}
