using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Tests.Leadership.Files;

public sealed class LeadershipStoreActorSpecs : IAsyncLifetime, IDisposable
{
    private sealed class ThreadTeller : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Thread.CurrentThread);
    }

    private const string OnThisThread = "on-this-thread";

    private static readonly Fence Fence = new(7, new ManagerRun("m:1", "r"));

    private readonly ActorSystem _system = ActorSystem.Create(
        "store",
        ConfigurationFactory.ParseString("akka { stdout-loglevel = OFF, loggers = [], scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\" }")
            .WithFallback($"{OnThisThread}.type = \"Akka.TestKit.CallingThreadDispatcherConfigurator, Akka.TestKit\"")
            .WithFallback(NodeAkka.Defaults));

    private readonly ConcurrentQueue<string> _log = new();
    private readonly TemporaryFiles _files = new();
    private readonly BallotFile _ballot;
    private readonly FenceFile _fence;
    private readonly ScriptedActor _asker;
    private readonly IActorRef _store;

    public LeadershipStoreActorSpecs()
    {
        _ballot = new BallotFile(_files.Root, "m");
        _fence = new FenceFile(_files.Root, "m");
        _system.EventStream.Subscribe(_system.ActorOf(LogKeeper.Props(_log)), typeof(LogEvent));
        _asker = new ScriptedActor(_system, "asker");
        _store = _system.ActorOf(LeadershipStoreActor.Props(_ballot, _fence));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    public void Dispose() => _files.Dispose();

    private void Tell(object message) => _store.Tell(message, _asker.Ref);

    /// <summary>Lets a second pass, and returns when the store has done what it then does.</summary>
    private async Task PassAsync()
    {
        await IsIdleAsync();
        ((TestScheduler)_system.Scheduler).Advance(TimeSpan.FromSeconds(1));
    }

    // One message after another: when it has answered this one, it has looked at all before.
    private async Task IsIdleAsync()
    {
        var barrier = new ScriptedActor(_system, $"barrier-{Guid.NewGuid():n}");
        _store.Tell(new Identify(1), barrier.Ref);
        await barrier.NextAsync<ActorIdentity>();
    }

    private Task HasLoggedAsync(string part) =>
        Eventually.HoldsAsync(() => _log.Any(line => line.Contains(part, StringComparison.Ordinal)), $"a log line with: {part}");

    [Fact]
    public async Task Each_write_is_acknowledged_in_order_and_saved_to_its_file()
    {
        Tell(new StoreCommands.WriteBallot(1, BallotExamples.Ballot));
        Tell(new StoreCommands.WriteFence(2, Fence));
        Tell(new StoreCommands.WriteBallot(3, BallotExamples.Ballot with { Promised = 13 }));

        Assert.Equal(new LeadershipInput.BallotWritten(1), (await _asker.NextAsync<LeadershipInput.BallotWritten>()).Message);
        Assert.Equal(new LeadershipInput.FenceWritten(2), (await _asker.NextAsync<LeadershipInput.FenceWritten>()).Message);
        Assert.Equal(new LeadershipInput.BallotWritten(3), (await _asker.NextAsync<LeadershipInput.BallotWritten>()).Message);
        Assert.Equal(13, Assert.IsType<Stored<Ballot>.Found>(_ballot.Load()).Value.Promised);
        Assert.Equal(new Stored<Fence>.Found(Fence), _fence.Load());
    }

    [Fact]
    public async Task A_failed_write_is_logged_and_answered_with_the_value_on_disk()
    {
        _ballot.Save(BallotExamples.Ballot);
        _fence.Save(Fence);
        Directory.CreateDirectory(_ballot.FilePath + ".tmp");
        Directory.CreateDirectory(_fence.FilePath + ".tmp");

        Tell(new StoreCommands.WriteBallot(1, BallotExamples.Ballot with { Promised = 13 }));
        var ballot = (await _asker.NextAsync<LeadershipInput.BallotFailed>()).Message;
        Tell(new StoreCommands.WriteFence(2, Fence with { Epoch = 8 }));
        var fence = (await _asker.NextAsync<LeadershipInput.FenceFailed>()).Message;

        Assert.Equal((1, 12), (ballot.Ticket, ballot.OnDisk?.Promised));
        Assert.Equal(new LeadershipInput.FenceFailed(2, Fence), fence);
        await HasLoggedAsync($"{_ballot.FilePath} cannot be written: ");
        await HasLoggedAsync($"{_fence.FilePath} cannot be written: ");
    }

    [Fact]
    public async Task A_failed_write_without_a_file_is_reported_after_a_delay_and_later_writes_succeed()
    {
        Directory.CreateDirectory(_ballot.FilePath + ".tmp");

        Tell(new StoreCommands.WriteBallot(1, BallotExamples.Ballot));
        Tell(new StoreCommands.WriteFence(2, Fence));

        Assert.Equal(new LeadershipInput.FenceWritten(2), (await _asker.NextAsync<LeadershipInput.FenceWritten>()).Message);
        await IsIdleAsync();
        Assert.Equal(0, _asker.Waiting);
        await PassAsync();
        Assert.Equal(new LeadershipInput.BallotFailed(1, null), (await _asker.NextAsync<LeadershipInput.BallotFailed>()).Message);
        Directory.Delete(_ballot.FilePath + ".tmp");
        Tell(new StoreCommands.WriteBallot(3, BallotExamples.Ballot));
        Assert.Equal(new LeadershipInput.BallotWritten(3), (await _asker.NextAsync<LeadershipInput.BallotWritten>()).Message);
    }

    [Fact]
    public async Task After_a_failed_write_a_damaged_file_counts_as_missing_and_is_logged()
    {
        Directory.CreateDirectory(_fence.FilePath + ".tmp");
        await File.WriteAllTextAsync(_fence.FilePath, "{}");

        Tell(new StoreCommands.WriteFence(1, Fence));
        await PassAsync();

        Assert.Equal(new LeadershipInput.FenceFailed(1, null), (await _asker.NextAsync<LeadershipInput.FenceFailed>()).Message);
        await HasLoggedAsync($"{_fence.FilePath} cannot be used any more: format is missing");
    }

    [Fact]
    public async Task The_reply_to_a_failed_write_waits_until_the_file_is_readable()
    {
        Directory.CreateDirectory(_ballot.FilePath);
        Tell(new StoreCommands.WriteBallot(1, BallotExamples.Ballot));
        for (var second = 0; second < 29; second++)
            await PassAsync();
        await IsIdleAsync();
        Assert.Equal(0, _asker.Waiting);

        Directory.Delete(_ballot.FilePath);
        _ballot.Save(BallotExamples.Ballot with { Promised = 5 });
        await PassAsync();

        Assert.Equal(5, (await _asker.NextAsync<LeadershipInput.BallotFailed>()).Message.OnDisk?.Promised);
        await PassAsync();
        await IsIdleAsync();
        Assert.Equal(0, _asker.Waiting);
    }

    [Fact]
    public async Task A_file_that_is_unreadable_for_30_seconds_counts_as_missing()
    {
        Directory.CreateDirectory(_ballot.FilePath);
        Tell(new StoreCommands.WriteBallot(1, BallotExamples.Ballot));
        for (var second = 0; second < 30; second++)
            await PassAsync();

        Assert.Equal(new LeadershipInput.BallotFailed(1, null), (await _asker.NextAsync<LeadershipInput.BallotFailed>()).Message);
        await HasLoggedAsync($"{_ballot.FilePath} cannot be used any more: it cannot be read: ");
    }

    [SkippableFact]
    public async Task A_ballot_that_may_not_be_read_is_never_given_up()
    {
        _ballot.Save(BallotExamples.Ballot with { Promised = 5 });
        Directory.CreateDirectory(_ballot.FilePath + ".tmp");
        var store = ((ActorRefWithCell)((ExtendedActorSystem)_system).Guardian).Underlying is ActorCell guardian
            ? guardian.ActorOf(LeadershipStoreActor.Props(_ballot, _fence).WithDispatcher(OnThisThread))
            : throw new InvalidOperationException("The guardian has not started.");
        var scheduler = (TestScheduler)_system.Scheduler;

        using (new DeniedAccess(_ballot.FilePath))
        {
            store.Tell(new StoreCommands.WriteBallot(1, BallotExamples.Ballot), _asker.Ref);
            for (var second = 0; second < 60; second++)
                scheduler.Advance(TimeSpan.FromSeconds(1));
        }

        scheduler.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(5, (await _asker.NextAsync<LeadershipInput.BallotFailed>()).Message.OnDisk?.Promised);
        await HasLoggedAsync("chown");
    }

    [Fact]
    public async Task An_unknown_message_is_published_as_unhandled()
    {
        var unhandled = new ScriptedActor(_system, "unhandled");
        _system.EventStream.Subscribe(unhandled.Ref, typeof(UnhandledMessage));

        Tell("hello");

        Assert.Equal("hello", (await unhandled.NextAsync<UnhandledMessage>()).Message.Message);
    }

    [Fact]
    public async Task The_store_dispatcher_gives_each_actor_a_dedicated_thread_that_exits_with_the_system()
    {
        // With the clock of a node, by which the dispatcher ends its thread.
        using var system = ActorSystem.Create(
            "threads", ConfigurationFactory.ParseString("akka { stdout-loglevel = OFF, loggers = [] }").WithFallback(NodeAkka.Defaults));
        system.ActorOf(Props.Create<ThreadTeller>().WithDispatcher(LeadershipStoreActor.Dispatcher)).Tell("who", _asker.Ref);
        system.ActorOf(Props.Create<ThreadTeller>().WithDispatcher(LeadershipStoreActor.Dispatcher)).Tell("who", _asker.Ref);
        var one = (await _asker.NextAsync<Thread>()).Message;
        var other = (await _asker.NextAsync<Thread>()).Message;
        Assert.False(one.IsThreadPoolThread);
        Assert.NotEqual(one, other);

        await system.Terminate().WaitAsync(Eventually.Limit);

        await Eventually.HoldsAsync(() => !one.IsAlive && !other.IsAlive, "the threads to end with the system");
    }
}
