using System.Globalization;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

/// <summary>Which manager a <see cref="ManagerClient"/> asks, and which next.</summary>
public class ManagerChoiceSpecs
{
    private const string Allocated = "ip=10.0.0.7&port=9090&node=alpha&lease=tok_1&expires=10";

    private static readonly ClientSettings Impatient = Managers.Patient with { AuthorityWait = TimeSpan.Zero };

    public class With_several_managers
    {
        [Fact]
        public async Task A_dead_manager_is_skipped()
        {
            await using var server = ScriptedServer.Start(AllocateOnce);
            var client = Managers.ClientOf(ScriptedServer.Nobody(), server.Address);

            Assert.Equal(server.Address, (await client.AllocateAsync()).Manager);
        }

        [Fact]
        public async Task The_next_manager_is_dialed_concurrently_when_the_first_is_slow()
        {
            var time = new FakeTimeProvider();
            var settings = new ClientSettings();
            await using var frozen = ScriptedServer.Start(async connection =>
            {
                await connection.ReadHandshakeAsync();
                time.Advance(settings.HandshakeTimeout);
                await connection.ReadToEndAsync();
            });
            await using var server = ScriptedServer.Start(AllocateOnce);
            var client = new ManagerClient([frozen.Address, server.Address], settings, time);

            Assert.Equal(server.Address, (await client.AllocateAsync()).Manager);
            Assert.Equal(settings.HandshakeTimeout, time.GetUtcNow() - time.Start);
        }

        [Fact]
        public async Task A_working_link_is_reused_for_later_requests()
        {
            await using var server = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                for (var seq = 1; seq <= 3; seq++)
                {
                    Assert.Equal($"action=0&seq={seq}", await connection.ReadTextAsync());
                    await connection.SendTextAsync($"action=1000&seq={seq}&{Allocated}");
                }
            });
            var client = Managers.ClientOf(server.Address);

            for (var i = 0; i < 3; i++)
                Assert.Equal("alpha", (await client.AllocateAsync()).Node);
        }

        [Fact]
        public async Task An_idle_link_that_was_closed_is_redialed()
        {
            await using var server = ScriptedServer.Start(AllocateOnce, AllocateOnce);
            var client = Managers.ClientOf(server.Address);

            Assert.Equal("alpha", (await client.AllocateAsync()).Node);
            Assert.Equal("alpha", (await client.AllocateAsync()).Node);
            await server.PlayedAsync();
        }

        [Fact]
        public async Task When_all_managers_are_dead_the_error_lists_each_with_its_reason()
        {
            var (first, second) = (ScriptedServer.Nobody(), ScriptedServer.Nobody());
            var client = Managers.ClientOf(first, second);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync());

            Assert.Equal([first, second], failure.Attempts.Select(attempt => attempt.Manager));
            Assert.Equal(
                $"No manager answered: {first} refuses connections (is the server running, and is this its port?); "
                + $"{second} refuses connections (is the server running, and is this its port?).",
                failure.Message);
        }

        [Fact]
        public async Task A_second_concurrent_request_throws()
        {
            var asked = new TaskCompletionSource();
            var go = new TaskCompletionSource();
            await using var server = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                asked.SetResult();
                await go.Task;
                await connection.SendTextAsync($"action=1000&seq=1&{Allocated}");
            });
            var client = Managers.ClientOf(server.Address);

            var first = client.AllocateAsync();
            await asked.Task;
            await Assert.ThrowsAsync<InvalidOperationException>(() => client.ViewAsync());
            go.SetResult();

            Assert.Equal("alpha", (await first).Node);
        }

        private static async Task AllocateOnce(ScriptedConnection connection)
        {
            await connection.AcceptAsync();
            await connection.ReadTextAsync();
            await connection.SendTextAsync($"action=1000&seq=1&{Allocated}");
        }
    }

    public class Sent_to_another_manager
    {
        [Fact]
        public async Task The_client_follows_a_redirect_to_the_leader()
        {
            await using var holder = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                Assert.Equal("action=0&seq=1&key=k", await connection.ReadTextAsync());
                await connection.SendTextAsync($"action=1000&seq=1&{Allocated}");
            });
            await using var other = ScriptedServer.Start(connection => SendOn(connection, holder.Address));
            var client = Managers.ClientOf(other.Address);

            Assert.Equal(holder.Address, (await client.AllocateAsync("k")).Manager);
        }

        [Fact]
        public async Task The_client_follows_at_most_two_redirects()
        {
            var asked = 0;
            ScriptedServer? server = null;
            Task Again(ScriptedConnection connection)
            {
                asked++;
                return SendOn(connection, server!.Address);
            }

            server = ScriptedServer.Start(Again, Again, Again, Again);
            await using var _ = server;
            var client = new ManagerClient([server.Address], Impatient);

            var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => client.AllocateAsync());

            Assert.Equal("not-authority", refusal.Code);
            Assert.Equal(3, asked); // once, and twice as told
        }

        [Fact]
        public async Task The_error_names_a_dead_leader()
        {
            var nobody = ScriptedServer.Nobody();
            await using var server = ScriptedServer.Start(connection => SendOn(connection, nobody));
            var client = new ManagerClient([server.Address], Impatient);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.AllocateAsync());

            Assert.Equal(nobody, Assert.Single(failure.Attempts).Manager);
        }

        [Theory]
        [InlineData("")]
        [InlineData("&ip=&port=9292")]
        [InlineData("&ip=127.0.0.1")]
        [InlineData("&ip=127.0.0.1&port=0")]
        [InlineData("&ip=127.0.0.1&port=65536")]
        public async Task The_next_manager_is_tried_when_a_redirect_has_no_valid_address(string holder)
        {
            await using var other = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendTextAsync($"action=2000&seq=1&code=not-authority&msg=I am none{holder}");
            });
            await using var second = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendTextAsync($"action=1000&seq=1&{Allocated}");
            });
            var client = Managers.ClientOf(other.Address, second.Address);

            Assert.Equal(second.Address, (await client.AllocateAsync()).Manager);
        }

        [Fact]
        public async Task A_leader_that_was_found_dead_is_not_dialed_again()
        {
            var nobody = ScriptedServer.Nobody();
            await using var server = ScriptedServer.Start(connection => SendOn(connection, nobody));
            var client = new ManagerClient([nobody, server.Address], Impatient);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.AllocateAsync());

            Assert.Equal(nobody, Assert.Single(failure.Attempts).Manager);
        }

        [Fact]
        public async Task Replies_that_name_no_leader_do_not_count_as_redirects()
        {
            await using var holder = ScriptedServer.Start(connection => Managers.Reply(connection, $"action=1000&{Allocated}"));
            await using var fourth = ScriptedServer.Start(connection => SendOn(connection, holder.Address));
            await using var others = ScriptedServer.Start(Unknowing);
            await using var more = ScriptedServer.Start(Unknowing);
            await using var last = ScriptedServer.Start(Unknowing);
            await using var client = new ManagerClient([others.Address, more.Address, last.Address, fourth.Address], Impatient);

            Assert.Equal(holder.Address, (await client.AllocateAsync()).Manager);
        }

        [Fact]
        public async Task A_missing_leader_is_reported_even_if_another_manager_is_dead()
        {
            await using var server = ScriptedServer.Start(Unknowing);
            var client = new ManagerClient([ScriptedServer.Nobody(), server.Address], Impatient);

            var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => client.AllocateAsync());

            Assert.Equal(("not-authority", "no holder"), (refusal.Code, refusal.Reason));
        }

        private static Task Unknowing(ScriptedConnection connection) => Managers.Reply(connection, "action=2000&code=not-authority&msg=no holder");

        private static async Task SendOn(ScriptedConnection connection, ServerAddress to)
        {
            await connection.AcceptAsync();
            await connection.ReadTextAsync();
            await connection.SendTextAsync(
                string.Create(CultureInfo.InvariantCulture, $"action=2000&seq=1&code=not-authority&msg=ask {to}&ip={to.Host}&port={to.Port}&epoch=3"));
        }
    }
}
