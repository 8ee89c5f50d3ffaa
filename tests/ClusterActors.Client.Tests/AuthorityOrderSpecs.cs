using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

/// <summary>Orders of a <see cref="ManagerClient"/> about management authority.</summary>
public class AuthorityOrderSpecs
{
    private const string Moved = "action=1000&node=w-2&ip=127.0.0.1&port=9294&epoch=8&took=43.5";

    public class Handing_over
    {
        [Fact]
        public async Task A_handover_is_redirected_to_the_leader_and_returns_the_new_leader()
        {
            await using var holder = ScriptedServer.Start(connection => AnswerAsync(connection, "^action=6&seq=[0-9a-f]{24}&node=w-2&by=alice$", Moved));
            await using var other = ScriptedServer.Start(connection => AnswerAsync(
                connection, "^action=6&", $"action=2000&code=not-authority&msg=ask&ip={holder.Address.Host}&port={holder.Address.Port}&epoch=7"));
            await using var client = Managers.ClientOf(other.Address);

            var outcome = await client.HandOverAsync("w-2", "alice");

            Assert.Equal(new AuthorityOutcome("w-2", new ServerAddress("127.0.0.1", 9294), 8, TimeSpan.FromMilliseconds(43.5)), outcome);
        }

        [Fact]
        public async Task A_handover_is_retried_while_there_is_no_leader()
        {
            await using var server = ScriptedServer.Start(
                connection => Managers.Reply(connection, "action=2000&code=not-authority&msg=no holder"), connection => Managers.Reply(connection, Moved));
            await using var client = Managers.ClientOf(server.Address);

            Assert.Equal("w-2", (await client.HandOverAsync("w-2")).Node);
        }

        [Fact]
        public async Task A_handover_whose_reply_was_lost_is_resent_with_the_same_seq()
        {
            var seen = new List<string>();
            await using var server = ScriptedServer.Start(connection => BreakAsync(connection, seen), connection => AnswerAsync(connection, seen, Moved));
            await using var client = Managers.ClientOf(server.Address);

            Assert.Equal(8, (await client.HandOverAsync("w-2")).Epoch);

            Assert.Equal(2, seen.Count);
            Assert.Single(seen.Distinct());
        }

        [Fact]
        public async Task A_handover_that_gets_no_reply_reports_that_the_leader_may_have_changed()
        {
            await using var server = ScriptedServer.Start(connection => BreakAsync(connection, []), connection => BreakAsync(connection, []));
            await using var client = Managers.ClientOf(server.Address);

            var failure = await Assert.ThrowsAsync<AuthorityUncertainException>(() => client.HandOverAsync("w-2"));

            Assert.Equal(
                $"No manager answered: {server.Address} closed the connection. "
                + "However, w-2 may have become the leader. Check with 'clusteractors status'.",
                failure.Message);
        }

        [Theory]
        [InlineData("ip=127.0.0.1&port=9294&epoch=8", "the leader's id is missing")]
        [InlineData("node=w-2&ip=127.0.0.1&port=0&epoch=8", "the leader's address is missing")]
        [InlineData("node=w-2&ip=127.0.0.1&port=9294&epoch=x", "the epoch is missing")]
        public async Task A_reply_without_the_leaders_id_address_or_epoch_is_invalid(string values, string words)
        {
            Task Script(ScriptedConnection connection) => AnswerAsync(connection, [], "action=1000&" + values);
            await using var server = ScriptedServer.Start(Script, Script);
            await using var client = Managers.ClientOf(server.Address);

            var failure = await Assert.ThrowsAsync<AuthorityUncertainException>(() => client.HandOverAsync("w-2"));

            Assert.Contains($"{server.Address} sent a reply that cannot be read: {words}.", failure.Message, StringComparison.Ordinal);
        }

        [Theory]
        [InlineData("", "a")]
        [InlineData("w\n2", "a")]
        [InlineData("w-2", "")]
        public async Task A_request_with_invalid_arguments_is_not_sent(string node, string by)
        {
            var client = Managers.ClientOf(ScriptedServer.Nobody());

            await Assert.ThrowsAsync<ArgumentException>(() => client.HandOverAsync(node, by));
        }
    }

    public class Forcing_and_readmitting
    {
        private static readonly ServerAddress[] Voters = [new("10.0.0.7", 9292), new("::1", 9292)];

        [Fact]
        public async Task The_voters_are_sent_with_the_confirmation()
        {
            await using var server = ScriptedServer.Start(connection => AnswerAsync(
                connection, @"^action=71&seq=[0-9a-f]{24}&voters=10\.0\.0\.7:9292,\[::1\]:9292&confirm=1&by=alice$", "action=1000&epoch=1048580"));
            await using var client = Managers.ClientOf(server.Address);

            Assert.Equal(new AuthorityOutcome(null, null, 1048580, null), await client.ForceAuthorityAsync(Voters, "alice"));
        }

        [Fact]
        public async Task A_readmission_is_sent()
        {
            await using var server = ScriptedServer.Start(connection => AnswerAsync(
                connection, "^action=72&seq=[0-9a-f]{24}&by=alice$", "action=1000&node=m-3&epoch=9&took=5100"));
            await using var client = Managers.ClientOf(server.Address);

            Assert.Equal(new AuthorityOutcome("m-3", null, 9, TimeSpan.FromMilliseconds(5100)), await client.ReadmitAsync("alice"));
        }

        [Fact]
        public async Task A_force_request_is_sent_only_to_the_first_manager_and_follows_no_redirect()
        {
            // The second would be asked if this were any other request: by the order, by the redirect, and by the link that is kept.
            await using var second = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                Assert.StartsWith("action=9&", await connection.ReadTextAsync(), StringComparison.Ordinal);
                await connection.SendTextAsync("action=1000&count=0&epoch=0&manager=m&nodes=[]");
                await connection.FinishAsync();
            });
            var sendOn = $"action=2000&code=not-authority&msg=ask&ip={second.Address.Host}&port={second.Address.Port}&epoch=7";
            await using var first = ScriptedServer.Start(
                connection => Managers.Reply(connection, sendOn), connection => Managers.Reply(connection, sendOn));
            await using var client = new ManagerClient([first.Address, second.Address], time: new FakeTimeProvider());
            await client.ViewAsync();

            var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => client.ForceAuthorityAsync(Voters));

            Assert.Equal((first.Address, "not-authority"), (refusal.Manager, refusal.Code));
        }

        [Fact]
        public async Task Force_and_readmit_are_not_resent_after_a_lost_reply_and_report_an_uncertain_outcome()
        {
            var seen = new List<string>();
            await using var server = ScriptedServer.Start(
                connection => BreakAsync(connection, seen), connection => BreakAsync(connection, seen), connection => BreakAsync(connection, seen));
            await using var client = Managers.ClientOf(server.Address, server.Address);

            var force = await Assert.ThrowsAsync<AuthorityUncertainException>(() => client.ForceAuthorityAsync(Voters));
            var readmit = await Assert.ThrowsAsync<AuthorityUncertainException>(() => client.ReadmitAsync());

            Assert.Equal(["action=71", "action=72"], seen.Select(text => text.Split('&')[0]));
            Assert.Contains($"However, {server.Address} may have switched to these voters. ", force.Message, StringComparison.Ordinal);
            Assert.Contains($"However, {server.Address} may have been readmitted. ", readmit.Message, StringComparison.Ordinal);
        }

        [Fact]
        public async Task A_refused_connection_is_reported_as_unreachable_and_not_as_uncertain()
        {
            var client = Managers.ClientOf(ScriptedServer.Nobody());

            await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ForceAuthorityAsync(Voters));
        }

        [Theory]
        [InlineData(0)]
        [InlineData(6)]
        [InlineData(-1)] // one twice
        public async Task An_invalid_set_of_voters_is_not_sent(int count)
        {
            var client = Managers.ClientOf(ScriptedServer.Nobody());
            ServerAddress[] voters = count < 0 ? [Voters[0], Voters[0]] : [.. Enumerable.Range(1, count).Select(port => new ServerAddress("a", port))];

            await Assert.ThrowsAsync<ArgumentException>(() => client.ForceAuthorityAsync(voters));
        }
    }

    private static async Task AnswerAsync(ScriptedConnection connection, string pattern, string reply)
    {
        await connection.AcceptAsync();
        Assert.Matches(pattern, await connection.ReadTextAsync());
        await connection.SendTextAsync(reply);
        await connection.ReadToEndAsync();
    }

    private static async Task AnswerAsync(ScriptedConnection connection, List<string> seen, string reply)
    {
        await connection.AcceptAsync();
        seen.Add(await connection.ReadTextAsync());
        await connection.SendTextAsync(reply);
        await connection.ReadToEndAsync();
    }

    private static async Task BreakAsync(ScriptedConnection connection, List<string> seen)
    {
        await connection.AcceptAsync();
        seen.Add(await connection.ReadTextAsync());
        await connection.SendAsync([0x88, 0x00]);
    }
}
