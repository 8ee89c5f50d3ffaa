using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Dev;

/// <summary>Runs the operator's commands against the fleet of <c>dev</c>, whose addresses and secret it adds.</summary>
internal sealed partial class DevOperator(DevLayout layout)
{
    /// <summary>Splits a typed line as a shell would. The program's name may come first, as it does in the manual.</summary>
    public static string[] Split(string line)
    {
        string[] words = [.. Word().Matches(line).Select(word => string.Concat(word.Groups["text"].Captures.Select(part => part.Value)))];
        return words is [Banner.ProgramName, .. var rest] ? rest : words;
    }

    /// <summary>Whether a word names one of the program's commands.</summary>
    public static bool IsCommand(string word, OperatorConsole console) => Tree(console).Subcommands.Any(command => command.Name == word);

    /// <summary>Runs a command, and returns one of <see cref="ExitCodes"/>.</summary>
    public async Task<int> RunAsync(string[] words, OperatorConsole console, CancellationToken cancellation)
    {
        var tree = Tree(console);
        var parsed = tree.Parse(words);
        if (words is ["run" or "dev" or "dashboard", ..] || parsed.GetResult("--watch") is OptionResult { Implicit: false })
        {
            console.WriteError($"This command does not end by itself. Run it in another terminal, with {console.Program} in front.");
            return ExitCodes.Configuration;
        }

        var security = layout.Nodes[0].Settings.Security;
        if (IsOmitted("--secret-file") && (security.OperatorSecret ?? security.Secret)?.FilePath is { } secret)
            words = [.. words, "--secret-file", secret];
        if (IsOmitted("--manager"))
        {
            // Some commands act on one server, and refuse a second address.
            string[] all = [.. words, .. layout.Managers.SelectMany(manager => new[] { "--manager", manager.ToString() })];
            words = tree.Parse(all).Errors.Count > parsed.Errors.Count ? all[..(words.Length + 2)] : all;
        }

        // Standard input belongs to dev, so a command cannot ask for a confirmation.
        return await CommandLine.RunAsync(words, console with { In = null }, NoNode, cancellation);

        bool IsOmitted(string option) => parsed.GetResult(option) is OptionResult { Implicit: true };
    }

    private static RootCommand Tree(OperatorConsole console) => CommandLine.Tree(new RunCommand(), console, NoNode);

    private static Task<int> NoNode(RunOptions options, CancellationToken cancellation) => Task.FromResult(ExitCodes.Configuration);

    [GeneratedRegex("""(?:"(?<text>[^"]*)"|'(?<text>[^']*)'|(?<text>[^\s"']+|["']))+""")]
    private static partial Regex Word();
}
