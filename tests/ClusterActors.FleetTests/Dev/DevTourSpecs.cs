using System.Text.RegularExpressions;
using ClusterActors.Node.Dev;
using ClusterActors.Node.Dev.Touring;
using ClusterActors.Node.Tests.Manual;
using ClusterActors.Node.Tests.Operator;

namespace ClusterActors.FleetTests.Dev;

/// <summary>The tour, and the operator's commands in the terminal of <c>dev</c>. CI's smoke test also runs the whole tour.</summary>
public sealed class DevTourSpecs : IDisposable
{
    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("  status   --json ", "status", "--json")]
    [InlineData("clusteractors try \"op=say&text=it's me\"", "try", "op=say&text=it's me")]
    [InlineData("exchange a b --data ''", "exchange", "a", "b", "--data", "")]
    [InlineData("try --key='a b' 5\"", "try", "--key=a b", "5\"")]
    [Trait("Category", "Gate")]
    public void A_typed_line_is_split_as_in_a_shell(string line, params string[] words) => Assert.Equal(words, DevOperator.Split(line));

    [Theory]
    [InlineData("status --watch")]
    [InlineData("dashboard")]
    [InlineData("run")]
    [Trait("Category", "Gate")]
    public async Task A_command_that_never_ends_is_refused(string line)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await new DevOperator(Layout(2, "worker.handler=chat")).RunAsync(DevOperator.Split(line), console.Console, default));

        Assert.StartsWith("This command does not end by itself.", console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 2, "worker.handler=chat")]
    [InlineData(false, 1, "worker.handler=chat")]
    [InlineData(false, 2, "worker.handler=echo")]
    [InlineData(false, 2, "worker.handler=chat", "log.format=json")]
    [Trait("Category", "Gate")]
    public void The_tour_needs_the_usual_fleet(bool canRun, int workers, params string[] sets) =>
        Assert.Equal(canRun, Tour.WhyNot(Layout(workers, sets)) is null);

    [Fact]
    [Trait("Category", "Gate")]
    public void The_page_of_duties_has_the_same_commands_in_both_languages() => Assert.Equal(
        ManualPage.At("docs/start/duties.md").Examples("text").Select(example => example.Code),
        ManualPage.At("docs/start/duties.zh.md").Examples("text").Select(example => example.Code));

    [Fact]
    public async Task A_failed_step_is_named_and_the_exit_code_is_1()
    {
        await using var dev = Start("< /dev/null", "tour", "--set", "worker.maxPorts=1");

        Assert.True(await dev.EndAsync() == 1, dev.Output);
        Assert.Contains("worker.maxPorts allows 1", dev.Output, StringComparison.Ordinal);
        Assert.Contains("The tour has failed at step 3.2.", dev.Output, StringComparison.Ordinal);
        await DevFleetSpecs.NothingIsLeftAsync(dev);
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task The_tour_passes_twice_on_one_fleet_and_shows_log_lines_at_each_step()
    {
        await File.WriteAllLinesAsync(Path.Combine(_folder.Path, "commands"), ["tour", "kill worker-2", "tour", "quit"]);
        await using var dev = Start($"< '{_folder.Path}/commands'");

        await dev.PrintsAsync("The tour has passed");
        Assert.True(await dev.EndAsync() == 0, dev.Output);
        string[] numbers = ["1.1", "1.2", "2", "3.1", "3.2", "3.3", "3.4", "3.5", "3.6", "3.7", "3.8"];
        Assert.Equal([.. numbers, .. numbers], dev.Find(@"(?m)^([\d.]+) .*\n(?:  .*\n)*?    \S+ \| \[\w+\]\[/user/.*\n(?:  .*\n)*?  ok: "));
    }

    [Fact]
    public async Task The_commands_of_the_page_of_duties_work_as_written()
    {
        Requires.Linux("named pipes");
        var commands = Path.Combine(_folder.Path, "commands");
        Assert.Equal(0, (await Tools.RunAsync("mkfifo", _folder.Path, commands)).ExitCode);
        await using var dev = Start($"<> '{commands}'");
        await dev.PrintsAsync("\nready: ");
        var port = $"{FreePort.Next()}";

        // "> COMMAND" is followed by parts of what it prints, with "..." for any text.
        var page = string.Join('\n', ManualPage.At("docs/start/duties.md").Examples("text").Select(example => example.Code));
        var steps = Regex.Matches(page.Replace("9111", port, StringComparison.Ordinal), @"(?m)^> (.*)(?:\n([^>\n].*))*");
        Assert.NotEmpty(steps);
        foreach (Match step in steps)
        {
            var (command, output) = (step.Groups[1].Value, "");
            var expected = step.Groups[2].Captures.Select(line => string.Join(".*", line.Value.Split("...").Select(Regex.Escape))).ToList();

            // A reader gives the fleet time. The test repeats a command instead, and the help that "?" prints marks the end of its output.
            await Eventually.HoldsAsync(
                async () =>
                {
                    var before = dev.Output.Length;
                    await Tools.RunAsync("sh", _folder.Path, "-c", "printf '%s\\n?\\n' \"$0\" > commands", command);
                    await dev.PrintsAsync("Also: wipe", before);
                    output = dev.Output[before..];
                    return !output.Contains("failed with exit code", StringComparison.Ordinal) && expected.TrueForAll(line => Regex.IsMatch(output, line));
                },
                () => $"'{command}' prints what the page shows:\n{output}");
        }
    }

    private static DevLayout Layout(int workers, params string[] sets) =>
        DevLayout.Create(new DevOptions(workers, sets, RandomPorts: true, Verbose: false), Path.GetTempPath());

    private NodeProcess Start(string input, params string[] words) => NodeProcess.StartWithin(
        ["env", $"TMPDIR={_folder.Path}", "sh", "-c", $"exec \"$@\" {input} 2>&1", "sh"], ["dev", .. words, "--random-ports"]);
}
