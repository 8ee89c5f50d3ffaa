using System.Net;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Groups;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>The limits of a watch, with members that have no sockets.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class PresenceLimitSpecs : IAsyncLifetime
{
    private sealed class Handler(Action<IBusinessHost> started) : IAsyncBusinessHandler
    {
        public void Start(IBusinessHost host) => started(host);

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => default;
    }

    private sealed class Member(HostedClients clients) : HostedClient(clients, Guid.NewGuid().ToString())
    {
        public override ClientView Describe() => throw new NotSupportedException();

        protected override ValueTask Write(ExchangeMessage message) => default;

        protected override void CloseConnection(string reason, bool mayReturn) => throw new NotSupportedException();
    }

    private const string Group = "team";

    private TestWorker _worker = null!;
    private BusinessHost _host = null!;

    public async Task InitializeAsync() => _worker = await TestWorker.StartAsync<Handler>(services => services.AddSingleton(new Action<IBusinessHost>(host => _host = (BusinessHost)host)));

    public Task DisposeAsync() => _worker.DisposeAsync().AsTask();

    [Fact]
    public async Task AGroup_with_more_than_1000_members_on_a_worker_cannot_be_watched()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var members = Enumerable.Range(0, 1001).Select(_ => NewMember()).ToList();
        members.ForEach(member => _host.Groups.Add(member, Group));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => _host.GroupService!.WatchAsync(Group, limit.Token).FirstAsync().AsTask());
        _host.Groups.Remove(members[0], Group);

        Assert.Contains("has 1001 members", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1000, (await _host.GroupService!.WatchAsync(Group, limit.Token).FirstAsync()).Joined.Count);
    }

    [Fact]
    public async Task A_watcher_that_falls_behind_fails_and_the_others_continue()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var slow = _host.GroupService!.WatchAsync(Group, limit.Token).GetAsyncEnumerator();
        await using var fast = _host.GroupService.WatchAsync(Group, limit.Token).GetAsyncEnumerator();
        Assert.True(await slow.MoveNextAsync() && await fast.MoveNextAsync());

        for (var (member, changes) = (NewMember(), 0); changes <= MemberWatches.MaxUnread + 2; changes += 2)
        {
            _host.Groups.Add(member, Group);
            _host.Groups.Remove(member, Group);
            Assert.True(await fast.MoveNextAsync() && await fast.MoveNextAsync());
        }

        for (var change = 0; change < MemberWatches.MaxUnread; change++)
            Assert.True(await slow.MoveNextAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => slow.MoveNextAsync().AsTask());
    }

    private Member NewMember() => new(_host.Hosted!) { Remote = new IPEndPoint(IPAddress.Loopback, 1), Admission = ClientAdmission.Anonymous };
}
