using System.Globalization;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

/// <summary>What a <see cref="ManagerClient"/> does while nobody holds management authority.</summary>
public class HolderWaitSpecs
{
    private const string Unknown = "action=2000&code=not-authority&msg=no holder";
    private const string Allocated = "action=1000&ip=10.0.0.7&port=9090&node=alpha&lease=tok_1&expires=10&epoch=8";

    [Fact]
    public async Task The_client_retries_the_managers_in_turn_until_one_is_the_leader()
    {
        await using var first = ScriptedServer.Start(Answering(Unknown, Unknown, Unknown));
        await using var second = ScriptedServer.Start(Answering(Unknown, Unknown, Allocated));
        await using var client = Managers.ClientOf(first.Address, second.Address);

        Assert.Equal(second.Address, (await client.AllocateAsync("k")).Manager);
        await client.DisposeAsync();
        await first.PlayedAsync();
    }

    [Fact]
    public async Task The_client_retries_when_it_is_redirected_to_a_dead_leader()
    {
        var dead = ScriptedServer.Nobody();
        await using var server = ScriptedServer.Start(Answering(NotMe(dead), NotMe(dead), Allocated));
        await using var client = Managers.ClientOf(server.Address);

        Assert.Equal("alpha", (await client.AllocateAsync()).Node);
    }

    [Fact]
    public async Task The_client_finds_the_new_leader_when_the_connected_leader_dies()
    {
        var holder = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            await connection.ReadTextAsync();
            await connection.SendTextAsync(Allocated);
        });
        await using var other = ScriptedServer.Start(Answering(NotMe(holder.Address), Unknown, Allocated));
        await using var client = Managers.ClientOf(other.Address);
        Assert.Equal(holder.Address, (await client.AllocateAsync()).Manager);
        await holder.DisposeAsync();

        Assert.Equal(other.Address, (await client.AllocateAsync()).Manager);
    }

    [Fact]
    public async Task A_command_keeps_its_seq_through_all_rounds()
    {
        var seen = new List<string>();
        Func<ScriptedConnection, Task> Script(string reply) => async connection =>
        {
            await connection.AcceptAsync();
            seen.Add(await connection.ReadTextAsync());
            await connection.SendTextAsync(reply);
            await connection.FinishAsync();
        };
        await using var server = ScriptedServer.Start(
            Script(Unknown), Script("action=2000&code=stale-epoch&msg=epoch 8 is newer than 7"), Script("action=1000&before=2&after=4"));
        await using var client = Managers.ClientOf(server.Address);

        Assert.Equal("4", (await client.CommandAsync("w-1", new ServerCommand.AddThreads(2))).After);
        await client.DisposeAsync();
        await server.PlayedAsync();

        Assert.Equal(3, seen.Count);
        Assert.Single(seen.Distinct());
        Assert.Matches("^action=2&seq=[0-9a-f]{24}&count=2&node=w-1$", seen[0]);
    }

    [Fact]
    public async Task The_client_gives_up_after_the_timeout_and_reports_why_there_is_no_leader()
    {
        var time = new FakeTimeProvider();
        await using var server = ScriptedServer.Start([.. Enumerable.Repeat(Answering(Unknown)[0], 100)]);
        var settings = new ClientSettings { Timeout = TimeSpan.FromHours(1), HandshakeTimeout = TimeSpan.FromHours(1) };
        await using var client = new ManagerClient([server.Address], settings, time);

        var start = time.GetUtcNow();
        var asking = client.AllocateAsync();
        while (!asking.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Delay(1);
        }

        var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => asking);
        Assert.Equal(("not-authority", "no holder"), (refusal.Code, refusal.Reason));
        Assert.True(time.GetUtcNow() - start >= TimeSpan.FromSeconds(15));
    }

    [Fact]
    public async Task Cancellation_stops_the_wait_for_a_leader_immediately()
    {
        using var stop = new CancellationTokenSource();
        await using var server = ScriptedServer.Start(async connection =>
        {
            await Managers.Reply(connection, Unknown);
            await stop.CancelAsync();
        });
        await using var client = new ManagerClient([server.Address], new ClientSettings { AuthorityWait = TimeSpan.FromHours(1) }, new FakeTimeProvider());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.AllocateAsync(cancellation: stop.Token));
    }

    [Fact]
    public async Task The_client_does_not_wait_for_a_leader_when_no_manager_is_reachable()
    {
        // With this clock a pause would never end.
        await using var client = new ManagerClient([ScriptedServer.Nobody()], time: new FakeTimeProvider());

        await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.AllocateAsync());
    }

    [Fact]
    public async Task A_view_request_does_not_wait_for_a_leader()
    {
        await using var server = ScriptedServer.Start(Answering(Unknown));
        await using var client = new ManagerClient([server.Address], time: new FakeTimeProvider());

        await Assert.ThrowsAsync<RequestRefusedException>(() => client.ViewAsync());
    }

    [Theory]
    [InlineData(0, 0, 50)]
    [InlineData(0, 1, 100)]
    [InlineData(1, 1, 200)]
    [InlineData(3, 0.5, 600)]
    [InlineData(4, 1, 1000)]
    [InlineData(int.MaxValue, 0, 500)]
    public void Pauses_grow_from_100_ms_to_1_s_and_are_spread(int round, double random, int milliseconds) =>
        Assert.Equal(milliseconds, LeaderBackoff.Of(round, random).TotalMilliseconds);

    private static Func<ScriptedConnection, Task>[] Answering(params string[] replies) =>
        [.. replies.Select<string, Func<ScriptedConnection, Task>>(reply => connection => Managers.Reply(connection, reply))];

    private static string NotMe(ServerAddress holder) => string.Create(
        CultureInfo.InvariantCulture, $"action=2000&code=not-authority&msg=ask {holder}&ip={holder.Host}&port={holder.Port}&epoch=7");
}
