using ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>What one call or thread sends to a client arrives in that order, whichever route each message takes.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class DeliveryOrderSpecs
{
    private const int Rounds = 20;
    private const int Sends = 30;

    private readonly DispatchScript _script = new();

    public DeliveryOrderSpecs() => _script.Connected = client =>
    {
        _script.Host.Groups.Add(client, "room");
        client.Send("joined");
    };

    /// <summary>Sends numbered messages over a seeded mix of routes, and then closes the client.</summary>
    private void SendAndClose(IClient client, int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < Sends; i++)
        {
            Assert.True(random.Next(5) switch
            {
                0 => _script.Host.SendToGroup("room", $"{i}"),
                1 => _script.Host.SendToUser("ann", $"{i}"),

                // Outside a call, a broadcast is refused while 64 earlier ones wait for any event loop.
                2 => SpinWait.SpinUntil(() => _script.Host.SayToAll($"{i}"), Eventually.Limit),
                _ => client.Send($"{i}"),
            });
        }

        client.Close("done");
    }

    private static async Task AssertOrderedAsync(TestNode node, Func<FramePeer, int, Task> trigger)
    {
        for (var round = 0; round < Rounds; round++)
        {
            using var client = await FramePeer.UpgradeAsync(node.BusinessPort, "/?user=ann");
            Assert.Equal("joined", await client.ReadTextAsync());
            await trigger(client, round);

            for (var i = 0; i < Sends; i++)
                Assert.Equal($"{i}", await client.ReadTextAsync());
            Assert.Equal("done", (await client.ReadCloseAsync()).CloseReason);
        }
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AllModes), MemberType = typeof(DispatchScript))]
    public async Task The_sends_and_the_close_of_one_call_arrive_in_order(Mode mode)
    {
        _script.Message = (client, text) => SendAndClose(client, int.Parse(text));
        await using var node = await _script.StartAsync(mode);

        await AssertOrderedAsync(node, (client, round) => client.SendAsync(Wire.Masked($"{round}")));
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AsyncModes), MemberType = typeof(DispatchScript))]
    public async Task Sends_and_a_close_after_an_await_arrive_in_order(Mode mode)
    {
        _script.MessageAsync = async (client, text, _) =>
        {
            await Task.Yield();
            SendAndClose(client, int.Parse(text));
        };
        await using var node = await _script.StartAsync(mode);

        await AssertOrderedAsync(node, (client, round) => client.SendAsync(Wire.Masked($"{round}")));
    }

    [Fact]
    public async Task Sends_and_a_close_from_a_thread_outside_any_call_arrive_in_order()
    {
        await using var node = await _script.StartAsync(Mode.Inline);

        await AssertOrderedAsync(node, (_, round) => Task.Run(() => SendAndClose(_script.Clients.Last(), round)));
    }

    [Fact]
    public async Task A_history_larger_than_the_output_limit_is_replayed_before_later_messages()
    {
        const int Kept = 200;
        _script.MessageAsync = async (client, _, _) =>
        {
            var isComplete = await _script.Host.Groups.AddAsync(client, "archive");
            _script.Host.SendToGroup("archive", "live");
            client.Send($"{isComplete}");
        };
        await using var node = await _script.StartAsync(
            Mode.AsyncOnLoop, "connection { maxMessageBytes = 64KiB, outputHighWater = 64KiB, outputLimit = 256KiB }");
        for (var i = 0; i < Kept; i++)
            Assert.True(_script.Host.SendToGroup("archive", $"{i}".PadRight(32 * 1024), keepAs: $"{i}"));
        using var client = await FramePeer.OpenAsync(node.BusinessPort, receiveBuffer: 16 * 1024);
        Assert.Equal("joined", await client.ReadTextAsync());

        await client.SendTextAsync("join");

        for (var i = 0; i < Kept; i++)
            Assert.Equal($"{i}", (await client.ReadTextAsync()).TrimEnd());
        Assert.Equal(("live", "True"), (await client.ReadTextAsync(), await client.ReadTextAsync()));
    }
}
