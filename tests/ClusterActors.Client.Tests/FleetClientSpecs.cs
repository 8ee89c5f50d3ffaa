using System.Globalization;
using System.Text;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

public class FleetClientSpecs
{
    [Fact]
    public async Task The_client_claims_its_lease_at_the_worker_and_exchanges_messages()
    {
        await using var worker = ScriptedServer.Start(async connection =>
        {
            var request = await connection.AcceptAsync();
            Assert.Equal("tok_1", request["Lease"]);
            Assert.Equal((0x81, "hello"), await connection.ReadFrameAsync());
            await connection.SendAsync([0x89, 0x00]);
            Assert.Equal((0x8a, ""), await connection.ReadFrameAsync());
            await connection.SendTextAsync("hello you");
            Assert.Equal([0x82, 0x02, 1, 2], await connection.ReadAsync(4));
            await connection.SendAsync([0x82, 0x01, 3]);
            await connection.FinishAsync();
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);

        await using (var connection = await new FleetClient(managers).ConnectAsync())
        {
            Assert.Equal("alpha", connection.Allocation.Node);
            await connection.SendAsync("hello");
            var text = await connection.ReceiveAsync();
            Assert.Equal((true, "hello you"), (text.IsText, text.Text));
            await connection.SendAsync(new byte[] { 1, 2 });
            var binary = await connection.ReceiveAsync();
            Assert.False(binary.IsText);
            Assert.Equal([3], binary.Payload.ToArray());
        }

        await worker.PlayedAsync();
    }

    [Theory]
    [InlineData("CshBBrain\r\nError:the token has expired\r\nStatus:401\r\n", 401)]
    [InlineData("CshBBrain\r\nError:Status:401\r\n", null)] // a worker of version 0.6
    [InlineData("CshBBrain\r\nError:no\r\nStatus:7\r\n", null)]
    [InlineData("HTTP/1.1 403 Forbidden\r\n\r\n", 403)]
    public void A_refusal_has_a_status(string reply, int? status) => Assert.Equal(status, RefusalStatus.Of(Encoding.ASCII.GetBytes(reply)));

    [Fact]
    public async Task A_worker_that_cannot_be_reached_is_named()
    {
        var nobody = ScriptedServer.Nobody();
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, nobody));
        await using var managers = Managers.ClientOf(manager.Address);

        var failure = await Assert.ThrowsAsync<WorkerUnreachableException>(() => new FleetClient(managers).ConnectAsync());

        Assert.Equal(nobody, failure.Worker);
        Assert.Equal($"The worker at {nobody} refuses connections (is the server running, and is this its port?).", failure.Message);
    }

    [Fact]
    public async Task The_refusal_of_a_full_worker_is_reported_with_its_reason()
    {
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.ReadHandshakeAsync();
            await connection.SendAsync([.. "CshBBrain\r\nError:the server is full\r\n"u8]);
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);

        var failure = await Assert.ThrowsAsync<WorkerUnreachableException>(() => new FleetClient(managers).ConnectAsync());

        Assert.EndsWith("did not accept the handshake: refused by the peer: the server is full.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_worker_that_hangs_does_not_hang_the_client()
    {
        var time = new FakeTimeProvider();
        var settings = new ClientSettings { HandshakeTimeout = TimeSpan.FromSeconds(60) };
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.ReadHandshakeAsync();
            time.Advance(settings.Timeout);
            await connection.ReadToEndAsync();
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        await using var managers = new ManagerClient([manager.Address], settings, time);

        var failure = await Assert.ThrowsAsync<WorkerUnreachableException>(() => new FleetClient(managers, settings, time).ConnectAsync());

        Assert.Equal($"The worker at {worker.Address} accepted the connection but did not answer the handshake within 5 s.", failure.Message);
    }

    [Fact]
    public async Task The_client_asks_the_manager_to_avoid_an_unreachable_worker_until_it_accepts_a_connection()
    {
        var (nobody, asked) = (ScriptedServer.Nobody(), new List<string>());
        await using var worker = ScriptedServer.Start(Accept, Accept);
        await using var manager = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            foreach (var (node, address) in new[] { ("a,1", nobody), ("b", nobody), ("b", worker.Address), ("c", worker.Address) })
            {
                asked.Add(await connection.ReadTextAsync());
                await connection.SendTextAsync(string.Create(CultureInfo.InvariantCulture, $"action=1000&ip={address.Host}&port={address.Port}&node={node}&lease=t&expires=10"));
            }
        });
        await using var managers = Managers.ClientOf(manager.Address);
        var client = new FleetClient(managers);

        await Assert.ThrowsAsync<WorkerUnreachableException>(() => client.ConnectAsync());
        await Assert.ThrowsAsync<WorkerUnreachableException>(() => client.ConnectAsync());
        await (await client.ConnectAsync()).DisposeAsync();
        await (await client.ConnectAsync()).DisposeAsync();

        Assert.Equal(["action=0&seq=1", "action=0&seq=2&avoid=a%252C1", "action=0&seq=3&avoid=a%252C1,b", "action=0&seq=4&avoid=a%252C1"], asked);
        static async Task Accept(ScriptedConnection connection)
        {
            await connection.AcceptAsync();
            await connection.FinishAsync();
        }
    }

    [Fact]
    public async Task The_client_falls_back_to_WebSocket_and_uses_it_first_for_that_worker_next_time()
    {
        var closes = new List<byte[]>();
        async Task Serve(ScriptedConnection connection)
        {
            Assert.Equal("GET /?heartbeat=15&lease=tok_1 HTTP/1.1", await connection.UpgradeAsync());
            await connection.SendTextAsync($"<- {await connection.ReadMaskedTextAsync()}");

            // It would take a close frame for a message.
            closes.Add(await connection.ReadToEndAsync());
        }

        await using var worker = ScriptedServer.Start(connection => connection.ReadHandshakeAsync(), Serve, Serve);
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address), connection => Managers.Allocate(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);
        var client = new FleetClient(managers);

        for (var i = 0; i < 2; i++)
        {
            await using var connection = await client.ConnectAsync();
            await connection.SendAsync("hello");
            Assert.Equal("<- hello", (await connection.ReceiveAsync()).Text);
            await connection.DisposeAsync();
            await managers.DisposeAsync();
        }

        await worker.PlayedAsync();
        Assert.Equal([[], []], closes);
    }

    [Fact]
    public async Task A_connection_that_the_worker_closes_is_reported_as_lost_with_the_reason()
    {
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            await connection.SendAsync([0x88, 0x09, 0x03, 0xe9, .. "restart"u8]);
            Assert.Equal([0x88, 0x00], await connection.ReadToEndAsync());
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        await using var managers = Managers.ClientOf(manager.Address);
        await using var connection = await new FleetClient(managers).ConnectAsync();

        var lost = await Assert.ThrowsAsync<ConnectionLostException>(() => connection.ReceiveAsync());
        await connection.DisposeAsync();
        await worker.PlayedAsync();

        Assert.Equal($"The worker at {worker.Address} closed the connection with code 1001: restart.", lost.Message);
    }
}
