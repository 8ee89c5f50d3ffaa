using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Tests.Operator;

public class CommandLineSpecs
{
    public static TheoryData<string[], string?, string[]> Runs => new()
    {
        { [], null, [] },
        { ["run"], null, [] },
        { ["--config", "a.hocon"], "a.hocon", [] },
        { ["run", "--config", "a.hocon", "--set", "port=[1,2]", "--set", "node=x"], "a.hocon", ["port=[1,2]", "node=x"] },
        { ["-c", "a.hocon", "-s", "node=@x"], "a.hocon", ["node=@x"] },
        { ["--config", "a.hocon", "run", "--set", "node=x"], "a.hocon", ["node=x"] },
    };

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task Run_passes_its_options_to_the_node_and_returns_its_exit_code(string[] args, string? file, string[] sets)
    {
        ArgumentNullException.ThrowIfNull(args);
        var console = new CapturedConsole();

        Assert.Equal(42, await console.RunAsync(args));

        Assert.Equal(new RunOptions(file, []), console.Run! with { Sets = [] });
        Assert.Equal(sets, console.Run!.Sets);
    }

    public static TheoryData<string[], string> Misuses => new()
    {
        { ["statsu"], "Unrecognized command or argument 'statsu'. Did you mean 'status'?\nRun 'clusteractors --help' for usage.\n" },
        { ["status", "--wach"], "Unrecognized command or argument '--wach'. Did you mean '--watch'?\nRun 'clusteractors status --help' for usage.\n" },
        { ["status", "--manager", "nine"], "--manager 'nine' has no port; it must be host:port, as in 127.0.0.1:9292 or [::1]:9292.\nRun 'clusteractors status --help' for usage.\n" },
        { ["try", "--timeout", "0"], "--timeout '0' must be a number of seconds above 0 and at most 3600, such as 5 or 0.5.\nRun 'clusteractors try --help' for usage.\n" },
        { ["allocate", "--timeout", "NaN"], "--timeout 'NaN' must be a number of seconds above 0 and at most 3600, such as 5 or 0.5.\nRun 'clusteractors allocate --help' for usage.\n" },
        { ["allocate", "--count", "0"], "--count '0' must be a whole number from 1 to 1000000.\nRun 'clusteractors allocate --help' for usage.\n" },
        { ["allocate", "--key", ""], "--key has 0 characters; it must have 1 to 256.\nRun 'clusteractors allocate --help' for usage.\n" },
        { ["run", "--config"], "Required argument missing for option: '--config'.\nRun 'clusteractors run --help' for usage.\n" },
        { ["check-config"], "Required argument 'FILE' missing for command: 'check-config'.\nRun 'clusteractors check-config --help' for usage.\n" },
        { ["command"], "Required command was not provided.\nRun 'clusteractors command --help' for usage.\n" },
        { ["command", "w-1"], "Required command was not provided.\nRun 'clusteractors command --help' for usage.\n" },
        { ["command", "w-1", "add-threads", "2"], "Required command was not provided.\nUnrecognized command or argument 'add-threads'.\nUnrecognized command or argument '2'.\nRun 'clusteractors command --help' for usage.\n" },
        { ["command", "w-1", "add-worker", "2"], "Unrecognized command or argument 'add-worker'. Did you mean 'add-workers'?\nRun 'clusteractors command --help' for usage.\n" },
        { ["drian", "w-1"], "Unrecognized command or argument 'drian'. Did you mean 'drain'?\nRun 'clusteractors --help' for usage.\n" },
        { ["command", "add-workers", "2"], "Specify a worker as NODE, or use --all.\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["command", "w-1", "--all", "add-workers", "2"], "Specify NODE or --all, not both.\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["command", "--all", "add-workers", "2", "--seq", "x"], "--seq identifies a single command and cannot be used with --all.\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["command", "w-1", "add-workers", "2", "--seq", ""], "--seq must have 1 to 32 characters.\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["command", "w-1", "add-workers", "0"], "COUNT '0' must be a whole number from 1 to 2147483647.\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["command", "w-1", "remove-workers", "two"], "COUNT 'two' must be a whole number from 1 to 2147483647.\nRun 'clusteractors command remove-workers --help' for usage.\n" },
        { ["command", "w-1", "open-port", "65536"], "PORT '65536' must be a whole number from 1 to 65535.\nRun 'clusteractors command open-port --help' for usage.\n" },
        { ["command", "w-1", "close-port", "9091", "--drain", "5s"], "--drain '5s' must be a whole number from 0 to 2147483647.\nRun 'clusteractors command close-port --help' for usage.\n" },
        { ["command", "", "add-workers", "2"], "NODE '' is not a valid node id. It must have 1 to 128 bytes and no control characters.\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["drain", ""], "NODE '' is not a valid node id. It must have 1 to 128 bytes and no control characters.\nRun 'clusteractors drain --help' for usage.\n" },
        { ["drain", "--all"], "Unknown option --all for this command.\nRun 'clusteractors drain --help' for usage.\n" },
        { ["--", "status"], "Unrecognized command or argument 'status'.\nRun 'clusteractors --help' for usage.\n" },
        { ["stat"], "Unrecognized command or argument 'stat'. Did you mean 'status'?\nRun 'clusteractors --help' for usage.\n" },
        { ["help", "stauts"], "Unrecognized command or argument 'stauts'. Did you mean 'status'?\nRun 'clusteractors --help' for usage.\n" },
        { ["scrub"], "Unrecognized command or argument 'scrub'. Did you mean 'backup scrub'?\nRun 'clusteractors --help' for usage.\n" },
        { ["frobnicate"], "Unrecognized command or argument 'frobnicate'.\nRun 'clusteractors --help' for usage.\n" },
        { ["drain", "--manger"], "Unknown option --manger for this command. Did you mean '--manager'?\nRun 'clusteractors drain --help' for usage.\n" },
        { ["command", "--al", "add-workers", "2"], "Unknown option --al for this command. Did you mean '--all'?\nRun 'clusteractors command add-workers --help' for usage.\n" },
        { ["drain", "w-1", "--timeout", "5s"], "--timeout requires --wait.\nRun 'clusteractors drain --help' for usage.\n" },
        { ["drain", "w-1", "--wait", "--timeout", "0s"], "--timeout '0s' must be a duration above 0 and at most 168h, such as 60s, 5m, 1h or 60 (seconds).\nRun 'clusteractors drain --help' for usage.\n" },
        { ["drain", "w-1", "--wait", "--timeout", "soon"], "--timeout 'soon' must be a duration above 0 and at most 168h, such as 60s, 5m, 1h or 60 (seconds).\nRun 'clusteractors drain --help' for usage.\n" },
        { ["backup"], "Required command was not provided.\nRun 'clusteractors backup --help' for usage.\n" },
        { ["backup", "scrub"], "Specify a worker as NODE, or use --all.\nRun 'clusteractors backup scrub --help' for usage.\n" },
        { ["backup", "scrub", "w-1", "--all"], "Specify NODE or --all, not both.\nRun 'clusteractors backup scrub --help' for usage.\n" },
        { ["backup", "restore", "w-1", "--yes"], "--yes requires --force.\nRun 'clusteractors backup restore --help' for usage.\n" },
        { ["backup", "adopt", "w-1"], "Option '--by' is required.\nRun 'clusteractors backup adopt --help' for usage.\n" },
        { ["backup", "adopt", "w-1", "--by", ""], "--by '' is not a valid node id. It must have 1 to 128 bytes and no control characters.\nRun 'clusteractors backup adopt --help' for usage.\n" },
        { ["backup", "export", "file", "--origin", "fleet/7"], "fleet/7 is a partition. Omit --origin to export the fleet store.\nRun 'clusteractors backup export --help' for usage.\n" },
        { ["backup", "import"], "Required argument 'FILE' missing for command: 'import'.\nRun 'clusteractors backup import --help' for usage.\n" },
        { ["allocate", "--origin", ""], "--origin '' is not a valid node id. It must have 1 to 128 bytes and no control characters.\nRun 'clusteractors allocate --help' for usage.\n" },
        { ["handover"], "Required argument 'NODE' missing for command: 'handover'.\nRun 'clusteractors handover --help' for usage.\n" },
        { ["handover", "--force"], "Unknown option --force for this command.\nRun 'clusteractors handover --help' for usage.\n" },
        { ["takeover", "w-1"], "Unrecognized command or argument 'w-1'.\nRun 'clusteractors takeover --help' for usage.\n" },
        { ["takeover", "-m", "a:1", "-m", "b:1"], "takeover acts on one server. Specify --manager only once.\nRun 'clusteractors takeover --help' for usage.\n" },
        { ["readmit", ""], "NODE '' is not a valid node id. It must have 1 to 128 bytes and no control characters.\nRun 'clusteractors readmit --help' for usage.\n" },
        { ["force-authority", "-m", "a:1", "-m", "b:1"], "force-authority acts on one server. Specify --manager only once.\nRun 'clusteractors force-authority --help' for usage.\n" },
        { ["force-authority", "--voters", "a:1,b"], "--voters 'b' has no port; it must be host:port, as in 127.0.0.1:9292 or [::1]:9292.\nRun 'clusteractors force-authority --help' for usage.\n" },
        { ["force-authority", "--voters", "a:1,a:1"], "--voters must be 1 to 5 different addresses separated by commas.\nRun 'clusteractors force-authority --help' for usage.\n" },
        { ["force-authority", "--voters", "a:1,a:2,a:3,a:4,a:5,a:6"], "--voters must be 1 to 5 different addresses separated by commas.\nRun 'clusteractors force-authority --help' for usage.\n" },
        { ["--config", "a.hocon", "status"], "--config applies to run, not to status.\nRun 'clusteractors status --help' for usage.\n" },
    };

    [Theory]
    [MemberData(nameof(Misuses))]
    public async Task A_usage_error_is_printed_to_standard_error_and_exits_with_2(string[] args, string sentence)
    {
        ArgumentNullException.ThrowIfNull(args);
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync(args));

        Assert.Equal(sentence, console.Errors);
        Assert.Empty(console.Output);
        Assert.Null(console.Run);
    }

    [Theory]
    [InlineData("help", "--help")]
    [InlineData("help drain", "drain --help")]
    [InlineData("backup help", "backup --help")]
    [InlineData("help backup restore", "backup restore --help")]
    [InlineData("status help", "status --help")]
    [InlineData("version", "--version")]
    [InlineData("-v", "--version")]
    public async Task Help_and_version_also_work_as_subcommands(string words, string flags)
    {
        ArgumentNullException.ThrowIfNull(words);
        ArgumentNullException.ThrowIfNull(flags);
        var (asWord, asFlag) = (new CapturedConsole(), new CapturedConsole());

        Assert.Equal(0, await asWord.RunAsync(words.Split(' ')));
        Assert.Equal(0, await asFlag.RunAsync(flags.Split(' ')));

        Assert.NotEmpty(asFlag.Output);
        Assert.Equal(asFlag.Output, asWord.Output);
    }

    [Theory]
    [InlineData("---9292", true)] // what version 0.5 called a server whose machine has no Latin name
    [InlineData("--9292", true)]
    [InlineData("-w", true)]
    [InlineData("--wait", false)]
    public void A_node_id_may_begin_with_dashes_as_long_as_it_does_not_look_like_an_option(string node, bool isOne) =>
        Assert.Equal(isOne, CommandTarget.Validate(node) is null);

    [Fact]
    public async Task Help_lists_the_commands()
    {
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("--help"));

        Assert.All(["run", "check-config", "status", "dashboard", "allocate", "try", "command", "drain", "undrain", "backup", "handover", "takeover", "readmit", "force-authority"], command => Assert.Contains($"  {command} ", console.Output, StringComparison.Ordinal));
    }
}
