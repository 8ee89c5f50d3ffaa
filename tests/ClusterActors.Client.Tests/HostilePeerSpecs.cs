using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

/// <summary>What a <see cref="ManagerClient"/> makes of a far end that does not do its part.</summary>
public class HostilePeerSpecs
{
    public class During_the_handshake
    {
        [Theory]
        [InlineData("CshBBrain\r\nHost:x\r\nAccept:AAAAAAAAAAAAAAAAAAAAAAAAAAA=\r\nProtocol:Clusters\r\n",
            "did not accept the handshake: Accept 'AAAAAAAAAAAAAAAAAAAAAAAAAAA=' does not match the key that was sent")]
        [InlineData("CshBBrain\r\nHost:x\r\nProtocol:Clusters\r\n",
            "did not accept the handshake: there is no Accept line; it must precede Protocol")]
        [InlineData("CshBBrain\r\nError:go away\r\n",
            "did not accept the handshake: refused by the peer: go away")]
        [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n",
            "did not accept the handshake: the first line is 'HTTP/1.1 400 Bad Request'; it must be CshBBrain")]
        [InlineData("CshBBrain\r\nHo", "closed the connection during the handshake")]
        public async Task An_invalid_handshake_reply_is_reported_with_its_cause(string answer, string reason)
        {
            await using var server = ScriptedServer.Start(async connection =>
            {
                await connection.ReadHandshakeAsync();
                await connection.SendAsync(System.Text.Encoding.ASCII.GetBytes(answer));
            });

            // The clock stands still, so that a stall does not end the call with its timeout.
            await using var client = new ManagerClient([server.Address], new ClientSettings(), new FakeTimeProvider());

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync().WaitAsync(Eventually.Limit));

            Assert.Equal($"No manager answered: {server.Address} {reason}.", failure.Message);
        }

        [Fact]
        public async Task The_client_times_out_when_neither_handshake_form_gets_a_reply()
        {
            var time = new FakeTimeProvider();
            var settings = new ClientSettings();
            Func<ScriptedConnection, Task> Silent(TimeSpan after) => async connection =>
            {
                await connection.ReadHandshakeAsync();
                time.Advance(after);
                Assert.Empty(await connection.ReadToEndAsync());
            };

            await using var server = ScriptedServer.Start(Silent(settings.HandshakeTimeout), Silent(settings.Timeout - settings.HandshakeTimeout));
            await using var client = new ManagerClient([server.Address], settings, time);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync());

            Assert.Equal("accepted the connection but did not answer the handshake within 5 s", Assert.Single(failure.Attempts).Reason);
        }

        [Fact]
        public async Task A_slow_handshake_reply_is_accepted_within_the_timeout()
        {
            var time = new FakeTimeProvider();
            var settings = new ClientSettings();
            var isDialedAgain = new TaskCompletionSource();
            await using var server = ScriptedServer.Start(
                async connection =>
                {
                    var request = await connection.ReadHandshakeAsync();
                    time.Advance(settings.HandshakeTimeout);
                    await isDialedAgain.Task;
                    time.Advance(settings.HandshakeTimeout);
                    await connection.SendAsync(ScriptedConnection.Response(request, "Clusters"));
                    await connection.ReadTextAsync();
                    await connection.SendTextAsync("action=1000&seq=1&count=0&epoch=0&manager=m&nodes=[]");
                },
                async connection =>
                {
                    await connection.ReadHandshakeAsync();
                    isDialedAgain.SetResult();
                    Assert.Empty(await connection.ReadToEndAsync());
                });
            await using var client = new ManagerClient([server.Address], settings, time);

            Assert.Equal("m", (await client.ViewAsync()).Manager);
            await server.PlayedAsync();
        }

        [Fact]
        public async Task A_port_that_closes_every_connection_without_a_reply_is_reported_as_possibly_wrong()
        {
            static Task Close(ScriptedConnection connection) => connection.ReadHandshakeAsync();
            await using var server = ScriptedServer.Start(Close, Close);
            await using var client = Managers.ClientOf(server.Address);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync());

            Assert.Equal("accepts connections but closes them without answering the handshake (is this its port?)", Assert.Single(failure.Attempts).Reason);
        }
    }

    public class After_the_request
    {
        public static TheoryData<string, byte[], string> Answers => new()
        {
            { "half a frame", [0x81, 0x20, .. "action=1000"u8], "closed the connection in the middle of a message" },
            { "half a message", [0x01, 0x03, .. "act"u8], "closed the connection in the middle of a message" },
            { "nothing", [], "closed the connection" },
            { "a close", [0x88, 0x00], "closed the connection" },
            { "a close with a reason", [0x88, 0x07, 0x03, 0xf5, .. "later"u8], "closed the connection with code 1013: later" },
            { "a reserved opcode", [0x83, 0x00], "violated the protocol: opcode 3 is reserved" },
            { "binary", [0x82, 0x01, 0x00], "sent a binary message instead of a reply" },
            { "a done reply without what was asked for", [0x81, 0x11, .. "action=1000&seq=1"u8], "sent a reply that cannot be read: the reply has no count" },
            { "a reply that is none", [0x81, 0x15, .. "action=1000&seq=1&a=%"u8], "sent a reply that cannot be read" },
        };

        [Theory]
        [MemberData(nameof(Answers))]
        public async Task An_invalid_or_missing_reply_is_reported_with_its_cause(string what, byte[] answer, string reason)
        {
            Assert.NotEmpty(what);
            await using var server = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendAsync(answer);
            });
            await using var client = Managers.ClientOf(server.Address);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync());

            Assert.StartsWith(reason, Assert.Single(failure.Attempts).Reason, StringComparison.Ordinal);
        }

        [Fact]
        public async Task A_close_is_answered()
        {
            byte[] rest = [];
            await using var server = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendAsync([0x88, 0x00]);
                rest = await connection.ReadToEndAsync();
            });
            await using var client = Managers.ClientOf(server.Address);

            await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync());
            await server.PlayedAsync();

            Assert.Equal([0x88, 0x00], rest);
        }

        [Fact]
        public async Task A_request_without_a_reply_times_out_and_the_next_manager_is_tried()
        {
            var time = new FakeTimeProvider();
            await using var silent = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                time.Advance(TimeSpan.FromSeconds(5));
                await connection.ReadToEndAsync();
            });
            var nobody = ScriptedServer.Nobody();
            await using var client = new ManagerClient([silent.Address, nobody], time: time);

            var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.ViewAsync());

            Assert.Equal([silent.Address, nobody], failure.Attempts.Select(attempt => attempt.Manager));
            Assert.Equal("is connected but did not answer within 5 s", failure.Attempts[0].Reason);
        }

        [Fact]
        public async Task The_request_after_a_canceled_request_succeeds_on_a_new_link()
        {
            using var giveUp = new CancellationTokenSource();
            await using var server = ScriptedServer.Start(
                async connection =>
                {
                    await connection.AcceptAsync();
                    await connection.ReadTextAsync();
                    await giveUp.CancelAsync();
                    await connection.ReadToEndAsync();
                },
                async connection =>
                {
                    await connection.AcceptAsync();
                    await connection.ReadTextAsync();
                    await connection.SendTextAsync("action=1000&seq=1&count=0&epoch=0&manager=m&nodes=[]");
                });
            await using var client = Managers.ClientOf(server.Address);

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.ViewAsync(giveUp.Token));

            Assert.Equal("m", (await client.ViewAsync()).Manager);
        }
    }
}
