using Akka.Actor;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>Links between workers, from the one gateway to the other.</summary>
public sealed class PeerLinkSpecs : IAsyncLifetime
{
    private const int MiB = 1024 * 1024;

    private PeerPair? _pair;

    public async Task InitializeAsync() => _pair = await PeerPair.StartAsync();

    public async Task DisposeAsync() => await _pair!.DisposeAsync();

    [Fact]
    public async Task Messages_go_both_ways_and_keep_their_order()
    {
        var (owner, copy) = await _pair!.LinkAsync();

        for (var i = 0; i < 1000; i++)
        {
            owner.SendAppend(i, bytes: i);
            copy.Send(new BackupMessage.Ack(default, "s-2", i, i));
        }

        for (var i = 0; i < 1000; i++)
        {
            await copy.TakeAppendAsync(i);
            Assert.Equal(new BackupMessage.Ack(default, "s-2", i, i), (await owner.Actor.NextAsync<PeerLinkEvents.Came>()).Message.Message);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_largest_message_arrives_unchanged()
    {
        var (owner, copy) = await _pair!.LinkAsync();
        var records = new byte[BackupMessage.MaxBodyBytes];
        new Random(1).NextBytes(records);

        owner.Send(new BackupMessage.Append(new(1, 2), new(1, 2, 3), 4, 5, records));

        var (came, _) = await copy.Actor.NextAsync<PeerLinkEvents.Came>();
        Assert.True(Assert.IsType<BackupMessage.Append>(came.Message).Records.Span.SequenceEqual(records));
    }

    [Fact]
    public async Task Delivery_to_a_stalled_replica_pauses_at_8_MiB_and_resumes_when_it_consumes_messages()
    {
        var (owner, copy) = await _pair!.LinkAsync();
        for (var i = 0; i < 20; i++)
            owner.SendAppend(i, MiB);
        await Eventually.EqualsAsync(8, () => copy.Actor.Waiting, "messages that have come");

        // The same loops serve this link: they could have read the other one meanwhile.
        var (another, itsCopy) = await _pair.LinkAsync();
        for (var i = 0; i < 20; i++)
        {
            another.SendAppend(i);
            await itsCopy.TakeAppendAsync(i);
        }

        Assert.Equal(8, copy.Actor.Waiting);
        for (var i = 0; i < 20; i++)
            (await copy.TakeAppendAsync(i)).Taken();
    }

    [Fact]
    public async Task Closing_a_link_notifies_both_ends_with_the_reason()
    {
        var (owner, copy) = await _pair!.LinkAsync();
        owner.SendAppend(1, MiB);

        owner.Link.Tell(new PeerLinkCommands.Close("w-2 is a copy no longer"));

        await copy.TakeAppendAsync(1);
        Assert.Equal("'w-2 is a copy no longer'", await copy.EndAsync());
        Assert.Equal("w-2 is a copy no longer", await owner.EndAsync());
    }

    [Fact]
    public async Task A_link_closes_when_the_actor_that_uses_it_stops()
    {
        var (owner, copy) = await _pair!.LinkAsync();

        _pair.Owner.System.Stop(owner.Actor.Ref);

        Assert.Equal("'this server no longer uses the link'", await copy.EndAsync());
    }

    [Fact]
    public async Task A_link_failure_is_reported_to_both_ends()
    {
        var (owner, copy) = await _pair!.LinkAsync();

        owner.Send(new BackupMessage.Append(default, default, 0, 0, new byte[BackupMessage.MaxBytes]));

        Assert.Equal("the link failed", await owner.EndAsync());
        Assert.NotEmpty(await copy.EndAsync());
    }

    [Fact]
    public async Task A_stopping_server_closes_its_peer_links_only_after_its_other_connections()
    {
        var (owner, copy) = await _pair!.LinkAsync();
        var host = _pair.Owner;
        using var idle = await FramePeer.OpenAsync(host.Port);
        using var busy = await FramePeer.OpenAsync(host.Port);
        await busy.SendTextAsync("action=9");
        var (_, asker) = await host.Manager.NextAsync<ManagerQueries.ViewFleet>();

        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        host.System.ActorOf(LeaveActor.Props(host.Io, null, host.Gateway, null, host.Loops, left.SetResult));
        await idle.ReadCloseAsync();
        idle.Dispose();
        for (var i = 0; i < 20; i++)
        {
            owner.SendAppend(i);
            await copy.TakeAppendAsync(i);
        }

        Assert.Equal("this server is leaving", (await _pair.Dial().NextAsync<PeerLinkEvents.Failed>()).Message.Reason);
        asker.Tell(ManagerQueries.NotAuthority.Instance);
        await busy.ReadTextAsync();
        await busy.ReadCloseAsync();
        busy.Dispose();

        Assert.Equal("'this server is leaving'", await copy.EndAsync());
        Assert.Equal("this server is leaving", await owner.EndAsync());
        await left.Task.WaitAsync(Eventually.Limit);
    }
}
