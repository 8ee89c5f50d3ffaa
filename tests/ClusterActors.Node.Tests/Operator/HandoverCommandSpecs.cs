using ClusterActors.Client.Tests;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Operator;

/// <summary><c>handover NODE</c> and <c>takeover</c>.</summary>
public class HandoverCommandSpecs
{
    private const string Moved = "action=1000&node=worker-2&ip=127.0.0.1&port=9294&epoch=8&took=43";
    private const string Line = "worker-2 is now the leader: epoch 8, 127.0.0.1:9294, after 43 ms\n";

    private static readonly string WithoutVoters = Views.Wire(new ViewReply(0, null, 7, "worker-2", []));

    private static string SendOn(ScriptedServer to) => $"action=2000&code=not-authority&msg=ask&ip={to.Address.Host}&port={to.Address.Port}&epoch=7";

    private static async Task AnswerAsync(ScriptedConnection connection, string pattern, string reply)
    {
        await connection.AcceptAsync();
        Assert.Matches(pattern, await connection.ReadTextAsync());
        await connection.SendTextAsync(reply);

        // The command then checks the voters.
        if (reply == Moved)
        {
            await connection.ReadTextAsync();
            await connection.SendTextAsync(WithoutVoters);
        }

        await connection.FinishAsync();
    }

    public class Handing_over
    {
        [Fact]
        public async Task Handover_finds_the_leader_through_any_manager_and_prints_the_new_leader()
        {
            await using var holder = ScriptedServer.Start(connection => AnswerAsync(connection, "^action=6&seq=[0-9a-f]{24}&node=worker-2&by=alice@ops-1$", Moved));
            await using var other = ScriptedServer.Start(connection => Managers.Reply(connection, SendOn(holder)));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("handover", "worker-2", "--manager", other.Address.ToString()));

            Assert.Equal((Line, ""), (console.Output, console.Errors));
        }

        [Fact]
        public async Task The_JSON_output_is_one_object()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Moved + ".256", WithoutVoters));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("handover", "worker-2", "--json", "--manager", manager.Address.ToString()));

            Assert.Equal("""{"node":"worker-2","ip":"127.0.0.1","port":9294,"epoch":8,"took":43.26}""", console.Lines[0]);
        }

        [Theory]
        [InlineData("m", "needs the vote of m. If you stop it, the fleet has no leader.", "voters add worker-2\n  clusteractors voters remove m\n")]
        [InlineData("m worker-2", "needs the vote of m.", "move the vote:\n  clusteractors voters remove m\n")]
        [InlineData("m n", "needs the vote of m and n. If you stop one of them", "add a third voter:\n  clusteractors voters add worker-2\n")]
        [InlineData("m worker-2 down", "needs the vote of m.", "start or readmit down.\n")]
        [InlineData("m n worker-2", "", "")]
        [InlineData("worker-2", "", "")]
        public async Task A_handover_warns_if_the_new_leader_needs_the_vote_of_another_server(string voters, string warning, string steps)
        {
            var view = new ViewReply(0, "worker-2", 8, "m", [])
            {
                Voters = [.. voters.Split(' ').Select(node => new VoterView($"{node}:9292") { Node = node, Linked = node != "down", Admitted = true })],
            };
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Moved, Views.Wire(view)));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("handover", "worker-2", "--manager", manager.Address.ToString()));

            Assert.Equal(Line, console.Output);
            Assert.Equal(warning.Length == 0, console.Errors.Length == 0);
            Assert.Contains(warning, console.Errors, StringComparison.Ordinal);
            Assert.EndsWith(steps, console.Errors, StringComparison.Ordinal);
        }

        [Theory]
        [InlineData(false)]
        [InlineData(true)]
        public async Task A_refusal_prints_its_code_and_reason_and_exits_with_1(bool json)
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, "action=2000&code=unknown-node&msg=no such server"));
            var console = new CapturedConsole();

            Assert.Equal(1, await console.RunAsync(["handover", "worker-9", "--manager", manager.Address.ToString(), .. json ? ["--json"] : Array.Empty<string>()]));

            Assert.Equal($"worker-9  refused (unknown-node): no such server  (manager {manager.Address})\n", console.Errors);
            Assert.Equal(json ? """{"node":"worker-9","code":"unknown-node","msg":"no such server"}""" : "", console.Lines[0]);
        }

        [Fact]
        public async Task A_lost_reply_is_reported_as_uncertain_and_exits_with_1()
        {
            static async Task BreakAsync(ScriptedConnection connection)
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendAsync([0x88, 0x00]);
            }

            await using var manager = ScriptedServer.Start(BreakAsync, BreakAsync);
            var console = new CapturedConsole();

            Assert.Equal(1, await console.RunAsync("handover", "worker-2", "--manager", manager.Address.ToString()));

            Assert.EndsWith("However, worker-2 may have become the leader. Check with 'clusteractors status'.\n", console.Errors, StringComparison.Ordinal);
        }
    }

    public class Taking_over
    {
        private static readonly string View = Views.Wire(new ViewReply(0, null, 7, "worker-2", []));

        [Fact]
        public async Task Takeover_asks_the_leader_to_hand_over_to_the_given_manager()
        {
            await using var holder = ScriptedServer.Start(connection => AnswerAsync(connection, "^action=6&seq=[0-9a-f]{24}&node=worker-2&by=alice@ops-1$", Moved));
            await using var manager = ScriptedServer.Start(
                connection => Managers.Reply(connection, View),
                connection => AnswerAsync(connection, "^action=6&seq=[0-9a-f]{24}&node=worker-2&by=alice@ops-1$", SendOn(holder)));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("takeover", "--manager", manager.Address.ToString()));

            Assert.Equal((Line, ""), (console.Output, console.Errors));
        }

        [Fact]
        public async Task Without_a_leader_the_manager_replies_to_a_takeover_once_it_is_elected()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, View), connection => Managers.Reply(connection, Moved, WithoutVoters));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("takeover", "--json", "--manager", manager.Address.ToString()));

            Assert.Equal("""{"node":"worker-2","ip":"127.0.0.1","port":9294,"epoch":8,"took":43}""", console.Lines[0]);
        }

        [Fact]
        public async Task Takeover_at_a_node_that_is_not_a_manager_fails_and_follows_no_redirect()
        {
            await using var other = ScriptedServer.Start(connection => Managers.Reply(connection, View));
            await using var worker = ScriptedServer.Start(connection => Managers.Reply(connection, SendOn(other)));
            var console = new CapturedConsole();

            Assert.Equal(1, await console.RunAsync("takeover", "--manager", worker.Address.ToString()));

            Assert.Equal($"The manager at {worker.Address} refused (not-authority): ask.\n", console.Errors);
        }
    }
}
