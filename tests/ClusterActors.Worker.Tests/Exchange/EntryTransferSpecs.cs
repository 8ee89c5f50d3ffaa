using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Worker.Tests.Exchange;

/// <summary>Entries that go from one store to another, page by page, over a way that fails as the test wants.</summary>
public sealed class EntryTransferSpecs : IAsyncLifetime
{
    private sealed class Way : UntypedActor
    {
        private readonly EntryPageImporter _adoption;
        private readonly Func<int, ExchangeReply?> _fails;
        private int _pages;

        public Way(EntryPageImporter adoption, Func<int, ExchangeReply?> fails) => (_adoption, _fails) = (adoption, fails);

        protected override void OnReceive(object message)
        {
            var send = (ExchangeCommands.Send)message;
            Assert.Equal(("w-2", ExchangeUse.Entries), (send.To, send.Use));
            send.Waiter.OnReply(_fails(++_pages) ?? _adoption.Adopt("w-1", send.Message.Payload));
        }
    }

    private readonly ActorSystem _system = ActorSystem.Create("transfer");
    private readonly MemoryStore _from = new();
    private readonly MemoryStore _to = new();

    public async Task InitializeAsync()
    {
        for (var i = 0; i < 100; i++)
            await _from.PutAsync($"user/{i:00}", new string((char)('a' + (i % 26)), 10_000));
        await _from.PutAsync("zebra", "stays");
    }

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    private CommandOutcome Send(string position, Func<int, ExchangeReply?> fails) => Send(new EntrySelection.ByPrefix("user/"), position, fails);

    private CommandOutcome Send(EntrySelection which, string position, Func<int, ExchangeReply?> fails)
    {
        var way = _system.ActorOf(Props.Create(() => new Way(new EntryPageImporter(_to, NoLogger.Instance), fails)));
        return new EntryTransfer(_from, new FakeTimeProvider(), way).Send(new ServerCommand.SendEntries("w-2", which, position));
    }

    private static string ValueOf(CommandOutcome.Done done, string name) => done.Values.Single(value => value.Name == name).Value;

    [Fact]
    public void A_transfer_by_prefix_copies_exactly_the_matching_entries()
    {
        var done = Assert.IsType<CommandOutcome.Done>(Send("", _ => null));

        Assert.Equal(("100", "100", "0"), (ValueOf(done, "entries"), ValueOf(done, "all"), ValueOf(done, "more")));
        Assert.Equal(_from.Keys("user/"), _to.Keys());
        Assert.All(_to.Keys(), key => Assert.Equal(_from.Read(key), _to.Read(key)));
    }

    [Fact]
    public void A_transfer_resumes_from_its_position_after_a_failure()
    {
        var lost = ExchangeReply.Failed(FailureCode.Timeout, "the link was lost");
        var first = Assert.IsType<CommandOutcome.Done>(Send("", page => page == 2 ? lost : null));
        Assert.Equal("1", ValueOf(first, "more"));
        Assert.Equal(_to.Keys()[^1], first.After);

        Assert.Equal(new CommandOutcome.Refused(FailureCode.Timeout, "the link was lost"), Send(first.After, _ => lost));

        var rest = Assert.IsType<CommandOutcome.Done>(Send(first.After, _ => null));
        Assert.Equal("0", ValueOf(rest, "more"));
        Assert.Equal(100, int.Parse(ValueOf(first, "entries")) + int.Parse(ValueOf(rest, "entries")));
        Assert.Equal(_from.Keys("user/"), _to.Keys());
    }

    [Fact]
    public void A_transfer_by_keys_copies_exactly_those_keys_and_reports_the_missing_keys()
    {
        var keys = new EntrySelection.ByKeys(KeyList.Create(["zebra", "user/1,0", "user/07", "user/", "user/03"]));

        var done = Assert.IsType<CommandOutcome.Done>(Send(keys, "", _ => null));

        Assert.Equal(
            [new("entries", "3"), new("more", "0"), new("all", "5"), new("missing", "user/1%2C0,user/")],
            done.Values);
        Assert.Equal(["user/03", "user/07", "zebra"], _to.Keys());
        Assert.Equal(_from.Read("user/07"), _to.Read("user/07"));
    }

    [Fact]
    public void A_transfer_by_keys_resumes_after_a_failure_and_reports_each_missing_key_once()
    {
        var lost = ExchangeReply.Failed(FailureCode.Timeout, "the link was lost");
        var named = KeyList.Create([.. _from.Keys("user/").Reverse().SelectMany(key => new[] { key, $"{key}?" })]);
        var keys = new EntrySelection.ByKeys(named);

        var first = Assert.IsType<CommandOutcome.Done>(Send(keys, "", page => page == 2 ? lost : null));
        var rest = Assert.IsType<CommandOutcome.Done>(Send(keys, first.After, _ => null));

        Assert.Equal(("1", "0"), (ValueOf(first, "more"), ValueOf(rest, "more")));
        Assert.Equal(named.Keys[^1], rest.After);
        Assert.Equal(_from.Keys("user/"), _to.Keys());
        Assert.Equal(named.Keys.Where(key => key.EndsWith('?')), $"{ValueOf(first, "missing")},{ValueOf(rest, "missing")}".Split(','));
    }

    [Fact]
    public void A_checksum_mismatch_fails_the_transfer_with_conflict() =>
        Assert.Equal(FailureCode.Conflict, Assert.IsType<CommandOutcome.Refused>(Send("", _ => $"26 {EntryPage.Checksum([])}")).Code);
}
