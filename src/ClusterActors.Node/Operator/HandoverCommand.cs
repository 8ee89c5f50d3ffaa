using System.CommandLine;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>Formats the outcome of a leadership command as one line.</summary>
internal static class AuthorityLines
{
    /// <summary><c>worker-2 is now the leader: epoch 8, 127.0.0.1:9294, after 43 ms</c>.</summary>
    public static string Moved(AuthorityOutcome outcome) =>
        $"{outcome.Node ?? HumanUnits.Unknown} is now the leader: {Details("epoch", outcome)}";

    /// <summary>Lists the new voters, and the leader if it is already known.</summary>
    public static string Forced(ServerAddress server, IReadOnlyList<ServerAddress> voters, AuthorityOutcome outcome) =>
        $"{server} continues with {(voters.Count == 1 ? "one voter" : "the voters")}, {string.Join(", ", voters)}. " +
        (outcome is { Node: not null, Address: not null } ? $"{Moved(outcome)}." : "Run 'clusteractors status' to see the leader after the election.");

    /// <summary><c>manager-3 is readmitted: promised epoch 9, after 5,100 ms</c>.</summary>
    public static string Readmitted(string node, AuthorityOutcome outcome)
    {
        var details = Details("promised epoch", outcome with { Address = null });
        return $"{node} is readmitted{(details.Length == 0 ? "" : $": {details}")}";
    }

    /// <summary>Returns a warning if the new leader loses its majority when another voter stops, with the steps that prevent it.</summary>
    public static IEnumerable<string> NeededVoters(string leader, IReadOnlyList<VoterView> voters)
    {
        static string NameOf(VoterView voter) => voter.Node ?? voter.Address;
        var voting = voters.Where(voter => voter is { Linked: true, Admitted: not false }).ToList();
        var others = voting.Select(NameOf).Where(name => name != leader).ToList();
        if (others.Count == 0 || voting.Count - 1 > voters.Count / 2)
            yield break;
        yield return $"Warning: {leader} needs the vote of {string.Join(" and ", others)}. If you stop {(others.Count == 1 ? "it" : "one of them")}, "
            + "the fleet has no leader.";
        if (voting.Count < voters.Count)
        {
            yield return $"Before maintenance, start or readmit {string.Join(" and ", voters.Except(voting).Select(NameOf))}.";
            yield break;
        }

        yield return others.Count == 1 ? "Before maintenance, move the vote:" : "Before maintenance, add a third voter:";
        if (voters.All(voter => voter.Node != leader))
            yield return $"  clusteractors voters add {leader}";
        if (others is [var only])
            yield return $"  clusteractors voters remove {only}";
    }

    private static string Details(string epochOf, AuthorityOutcome outcome)
    {
        var parts = new List<string>();
        if (outcome.Epoch is { } epoch)
            parts.Add(string.Create(CultureInfo.InvariantCulture, $"{epochOf} {epoch}"));
        if (outcome.Address is { } address)
            parts.Add(address.ToString());
        if (outcome.Took is { } took)
            parts.Add(string.Create(CultureInfo.InvariantCulture, $"after {took.TotalMilliseconds:#,0.##} ms"));
        return string.Join(", ", parts);
    }
}

/// <summary><c>handover NODE</c> and <c>takeover</c>: transfer leadership to a given server (action 6).</summary>
internal static class HandoverCommand
{
    public static Command CreateHandover(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id of the new leader, as shown by 'status'.");
        var command = new Command("handover", "Transfer leadership (management authority) to another server.") { node };
        return command.Runs(console, call => HandOverAsync(call, call.Get(node)!));
    }

    public static Command CreateTakeover(OperatorConsole console) =>
        new Command("takeover", "Make the server given by --manager the leader. If there is no leader, it starts an election.")
            .Runs(console, async call => await HandOverAsync(call, await NameAsync(call)), oneManager: true);

    private static async Task<int> HandOverAsync(OperatorCall call, string node)
    {
        var exitCode = await call.PrintAsync(node, call.Client.HandOverAsync(node, call.Console.By, call.Cancellation), ReplyJson.Of, AuthorityLines.Moved);
        if (exitCode == ExitCodes.Success)
        {
            foreach (var line in await WarningAsync(call, node))
                call.Console.WriteError(line);
        }

        return exitCode;
    }

    private static async Task<IEnumerable<string>> WarningAsync(OperatorCall call, string leader)
    {
        try
        {
            return AuthorityLines.NeededVoters(leader, (await call.Client.ViewAsync(call.Cancellation)).Voters);
        }
        catch (FleetException failure)
        {
            return [$"The voters could not be checked. Run 'clusteractors status' before you stop one. {failure.Message}"];
        }
    }

    // Do not follow redirects: the view would carry the name of another server.
    private static async Task<string> NameAsync(OperatorCall call)
    {
        await using var alone = call.Options.Client(call.Parsed, call.Console, settings => settings with { MaxRedirects = 0 });
        return (await alone.ViewAsync(call.Cancellation)).Manager;
    }
}

/// <summary><c>readmit NODE</c>: lets a voter that lost its disk vote again (action 72).</summary>
internal static class ReadmitCommand
{
    public static Command Create(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id or address of the voter, as shown by 'status'.");
        var command = new Command(
            "readmit",
            "Let a voter that lost its disk vote again. Its vote counts once it has recovered the election state from a majority of the other voters.")
        {
            node,
        };
        return command.Runs(console, async call =>
        {
            var name = call.Get(node)!;
            var voters = (await call.Client.ViewAsync(call.Cancellation)).Voters;
            if (Find(voters, name) is not { } address)
                return console.Fail(DescribeUnknownVoter(voters, name));
            await using var client = new ManagerClient([address], call.Settings, console.Time);
            return await call.PrintAsync(
                name,
                client.ReadmitAsync(console.By, call.Cancellation),
                outcome => ReplyJson.Of(outcome with { Node = outcome.Node ?? name }),
                outcome => AuthorityLines.Readmitted(name, outcome));
        });
    }

    private static ServerAddress? Find(IReadOnlyList<VoterView> voters, string name) =>
        voters.FirstOrDefault(voter => voter.Node == name || voter.Address == name) is { } voter
        && ServerAddress.TryParse(voter.Address, out var address, out _)
            ? address
            : null;

    private static string DescribeUnknownVoter(IReadOnlyList<VoterView> voters, string name) => voters.Count == 0
        ? "The manager reports no voters."
        : $"Unknown voter {name}. "
            + $"The voters are {string.Join(", ", voters.Select(voter => voter.Node is { } node ? $"{node} ({voter.Address})" : voter.Address))}.";
}
