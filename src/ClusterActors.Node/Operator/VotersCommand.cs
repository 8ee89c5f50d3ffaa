using System.CommandLine;
using System.Text.Json.Nodes;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary><c>voters add NODE</c> and <c>voters remove NODE</c>: change the voters while the fleet serves (action 110).</summary>
internal static class VotersCommand
{
    public static Command Create(OperatorConsole console) => new("voters", "Add or remove a voter while the fleet serves. 'status' lists the voters.")
    {
        CreateChange(console, "add", "Let a running manager or worker vote. All present voters must be running. A worker becomes a witness.", adds: true),
        CreateChange(console, "remove", "Stop counting the vote of a server, which may be running or lost. It must not be the leader.", adds: false),
    };

    private static Command CreateChange(OperatorConsole console, string name, string description, bool adds)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id or cluster address of the server, as shown by 'status'.");
        var command = new Command(name, description) { node };
        return command.Runs(console, async call =>
        {
            var (client, server) = (call.Client, call.Get(node)!);
            var voters = await (adds
                ? client.AddVoterAsync(server, console.By, call.Cancellation)
                : client.RemoveVoterAsync(server, console.By, call.Cancellation));
            if (call.IsJson)
            {
                console.WriteLine(new JsonObject { ["voters"] = new JsonArray([.. voters.Select(voter => JsonValue.Create(voter))]) }.ToJsonString());
            }
            else
            {
                console.WriteLine($"The voters are {string.Join(", ", voters)}. {(voters.Count - 1) / 2} of them may fail.");
                console.WriteLine("If this change is permanent, write them into clustersServer and clustersWitness on every node before its next start.");
                console.WriteLine("A voter that is to lead belongs in clustersServer, and needs clustersRole 2 or 3.");
            }

            return ExitCodes.Success;
        });
    }
}
