using System.CommandLine;
using System.CommandLine.Parsing;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary><c>force-authority</c>: replaces the voters after a majority of them is permanently lost (action 71).</summary>
internal static class ForceAuthorityCommand
{
    public static Command Create(OperatorConsole console)
    {
        var voters = new Option<ServerAddress[]?>("--voters")
        {
            Description = "The new voters, by the addresses that the servers use for each other. Default: only the server given by --manager.",
            HelpName = "host:port,...",
            CustomParser = ParseVoters,
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the prompt. You confirm that all other voters are stopped." };
        var command = new Command(
            "force-authority",
            "Replace the voters of the server given by --manager. This is a last resort after a majority of the voters is permanently lost. "
                + "Stop all other voters first.")
        {
            voters,
            yes,
        };
        return command.Runs(console, async call =>
        {
            var server = call.Get(call.Options.Managers)![0];
            await using var client = call.Options.Client(call.Parsed, console, settings => settings with { MaxRedirects = 0 });
            var known = await GetVotersAsync(client, call.Cancellation);
            ServerAddress[] chosen = call.Get(voters) is { Length: > 0 } given ? given : [known.Self ?? server];
            var others = known.Voters.Except(chosen.Select(voter => voter.ToString())).ToList();
            if (!call.Get(yes) && await new ForceConfirmation(console, server, chosen, others).AskAsync(call.Cancellation) is { } no)
                return console.Fail(no);
            return await call.PrintAsync(
                server.ToString(),
                client.ForceAuthorityAsync(chosen, console.By, call.Cancellation),
                outcome => ReplyJson.Of(outcome, chosen),
                outcome => AuthorityLines.Forced(server, chosen, outcome));
        }, oneManager: true);
    }

    /// <summary>Gets the server's own voter address and the list of voters. The command also works without them.</summary>
    private static async Task<(ServerAddress? Self, IReadOnlyList<string> Voters)> GetVotersAsync(ManagerClient client, CancellationToken cancellation)
    {
        try
        {
            var view = await client.ViewAsync(cancellation);
            var self = view.Voters.FirstOrDefault(voter => voter.Node == view.Manager)?.Address;
            return (self is not null && ServerAddress.TryParse(self, out var address, out _) ? address : null, [.. view.Voters.Select(voter => voter.Address)]);
        }
        catch (RequestRefusedException)
        {
            // A witness is not a manager and has no view.
            return (null, []);
        }
    }

    private static ServerAddress[] ParseVoters(ArgumentResult result)
    {
        var voters = new List<ServerAddress>();
        foreach (var text in result.Tokens[0].Value.Split(','))
        {
            if (ServerAddress.TryParse(text, out var address, out var reason))
                voters.Add(address);
            else
                result.AddError($"--voters {reason}.");
        }

        if (voters.Count > ForceAuthorityRequest.MaxVoters || voters.Distinct().Count() != voters.Count)
            result.AddError($"--voters must be 1 to {ForceAuthorityRequest.MaxVoters} different addresses separated by commas.");
        return [.. voters];
    }
}

/// <summary>Explains <c>force-authority</c> and asks for confirmation, because it cannot be undone.</summary>
internal sealed class ForceConfirmation(
    OperatorConsole console, ServerAddress server, IReadOnlyList<ServerAddress> voters, IReadOnlyList<string> others)
{
    private const string Word = "force";

    /// <summary>Returns null if the operator confirmed, otherwise the message to print.</summary>
    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        console.WriteError($"Only {string.Join(", ", voters)} will vote in leader elections from now on. The change starts at {server}.");
        console.WriteError(
            $"Every other voter{(others.Count == 0 ? "" : $" ({string.Join(", ", others)})")} must be stopped now and must not restart with its old state. "
            + "Otherwise the fleet can have two leaders at the same time.");
        console.WriteError("Allocation and commands pause for a few seconds, until the new voters elect a leader. This cannot be undone.");
        return await Confirmation.AskAsync(console, Word, "use --yes if every other voter is stopped", cancellation);
    }
}
