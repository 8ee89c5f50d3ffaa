using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ClusterActors.Node.Operator.Rollouts;

/// <summary>The operator's program that restarts one node. It shares the terminal, so that it can ask for a password.</summary>
/// <param name="words">The program and its arguments, with placeholders.</param>
internal sealed partial class RestartCommand(IReadOnlyList<string> words)
{
    private const string NodeMark = "{node}";
    private const string HostMark = "{host}";

    /// <summary>Returns why the words cannot be a restart command, or null.</summary>
    public static string? WhyInvalid(string program, IReadOnlyList<string> words) =>
        program.StartsWith('-') ? $"Unknown option {program} for this command."
        : words.Any(word => word.Contains(NodeMark, StringComparison.Ordinal) || word.Contains(HostMark, StringComparison.Ordinal)) ? null
        : $"COMMAND must contain {NodeMark} or {HostMark}, as in: rollout -- ssh {HostMark} sudo systemctl restart clusteractors";

    /// <summary>Returns the program and its arguments for a node.</summary>
    /// <exception cref="RolloutException">The node's name or host is not a plain word.</exception>
    public IReadOnlyList<string> For(RolloutNode node)
    {
        // The names come from the network, and ssh or sh would interpret anything else.
        if (new[] { node.Name, node.Host }.FirstOrDefault(name => !PlainWord().IsMatch(name)) is { } unsafeName)
            throw new RolloutException($"the name '{unsafeName}' is not safe in a command; restart that node yourself, and leave it out with --skip");
        return [.. words.Select(word => word.Replace(NodeMark, node.Name, StringComparison.Ordinal).Replace(HostMark, node.Host, StringComparison.Ordinal))];
    }

    /// <summary>Runs the command to its end. If it takes too long or is cancelled, it is ended.</summary>
    /// <exception cref="RolloutException">The command could not start, failed, or took too long.</exception>
    public async Task RunAsync(RolloutNode node, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        var call = For(node);
        using var process = Start(call);
        try
        {
            await process.WaitForExitAsync(cancellation).WaitAsync(timeout, time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new RolloutException($"the restart command for {node.Name} did not finish within {HumanUnits.Duration(timeout)}");
        }
        finally
        {
            // Not its children: the new node may be one of them.
            process.Kill();
        }

        if (process.ExitCode != 0)
            throw new RolloutException($"the restart command for {node.Name} exited with code {process.ExitCode}");
    }

    private static Process Start(IReadOnlyList<string> call)
    {
        try
        {
            return Process.Start(call[0], call.Skip(1));
        }
        catch (Exception failure) when (failure is Win32Exception or InvalidOperationException)
        {
            throw new RolloutException($"cannot run '{call[0]}': {failure.Message.TrimEnd('.')}");
        }
    }

    [GeneratedRegex(@"^[A-Za-z0-9_:][A-Za-z0-9._:-]*\z")]
    private static partial Regex PlainWord();
}
