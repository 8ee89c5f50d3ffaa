using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Backup.LocalStores;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Replication.Tests.LocalStores;

public sealed class DepartureActorSpecs : IAsyncLifetime, IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("departure", "akka { stdout-loglevel = OFF, loggers = [] }");
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TemporaryFiles _files = new();
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ScriptedActor _worker;
    private readonly ScriptedActor _backup;
    private readonly ScriptedActor _partitions;
    private readonly ScriptedActor _gateway;

    public DepartureActorSpecs()
    {
        _system.EventStream.Subscribe(_system.ActorOf(LogKeeper.Props(_log)), typeof(LogEvent));
        (_worker, _backup, _partitions, _gateway) = (new(_system, "worker"), new(_system, "backup"), new(_system, "partitions"), new(_system, "gateway"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_decommission_survives_a_restart_and_can_be_undone()
    {
        await DecommissionAsync(Start(), on: true);
        var restarted = Start();
        await EvacuatesAsync(on: true);
        Assert.True(Departure.Of(_system).IsDecommissioned);

        await DecommissionAsync(restarted, on: false);

        Assert.Equal(new ServerCommand.Backup(BackupOrder.Restore, null, false), (await _backup.NextAsync<WorkerCommands.Execute>()).Message.Command);
        Assert.Empty(Directory.GetFiles(_files.Root));
    }

    [Fact]
    public async Task The_shutdown_waits_until_the_last_copies_are_safe()
    {
        HandOver(Eventually.Limit);
        await ReplyAsync(new LastCopiesReply(["a"], CanHandOver: true, ["b"]).ToReply());
        Assert.Equal(["b"], (await _backup.NextAsync<BackupCommands.PrepareToStop>()).Message.Leaving);
        await ReplyAsync(Reply.Failed(FailureCode.Unreachable, "no leader"));
        Assert.False(_done.Task.IsCompleted);

        await ReplyAsync(new LastCopiesReply([], CanHandOver: false, []).ToReply());

        await EndsWithAsync("[INFO]", "are now safe");
    }

    [Fact]
    public async Task A_store_that_was_safe_gets_another_replica_when_the_worker_with_its_replica_stops_too()
    {
        HandOver(Eventually.Limit);
        await ReplyAsync(new LastCopiesReply([], CanHandOver: false, ["b"]).ToReply());
        await _done.Task.WaitAsync(Eventually.Limit);

        await ReplyAsync(new LastCopiesReply(["b"], CanHandOver: true, ["a", "b"]).ToReply());

        Assert.Equal(["a", "b"], (await _backup.NextAsync<BackupCommands.PrepareToStop>()).Message.Leaving);
    }

    [Fact]
    public async Task The_wait_is_bounded_and_ends_with_an_error()
    {
        var actor = HandOver(TimeSpan.FromSeconds(1));
        actor.Tell(new GatewayEvents.LastCopiesAnswered(new LastCopiesReply(["a"], CanHandOver: true, []).ToReply()));

        await EndsWithAsync("[ERROR]", "the last complete copy of a. Keep");
    }

    [Fact]
    public async Task The_last_worker_stops_immediately_with_a_warning()
    {
        HandOver(Eventually.Limit);
        await ReplyAsync(new LastCopiesReply(["a"], CanHandOver: false, []).ToReply());

        await EndsWithAsync("[WARNING]", "no other worker can take a copy");
    }

    private IActorRef Start() => _system.ActorOf(DepartureActor.Props(new DepartureOptions("b", _files.Root, _gateway.Ref, _worker.Ref, _backup.Ref, _partitions.Ref)));

    private IActorRef HandOver(TimeSpan limit)
    {
        var actor = Start();
        actor.Tell(new DepartureCommands.HandOver(limit, _done.SetResult));
        return actor;
    }

    private async Task ReplyAsync(Reply reply) => (await _gateway.NextAsync<GatewayCommands.AskLastCopies>()).Sender.Tell(new GatewayEvents.LastCopiesAnswered(reply));

    private async Task EndsWithAsync(string level, string text)
    {
        await _done.Task.WaitAsync(Eventually.Limit);
        await Eventually.HoldsAsync(() => _log.Any(line => line.Contains(level, StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal)), text);
    }

    private async Task DecommissionAsync(IActorRef actor, bool on)
    {
        actor.Tell(new WorkerCommands.Execute(1, new ServerCommand.Decommission(on)), _gateway.Ref);
        await _gateway.NextAsync<WorkerEvents.Executed>();
        await EvacuatesAsync(on);
    }

    private async Task EvacuatesAsync(bool on)
    {
        Assert.Equal(new ServerCommand.Drain(on), (await _worker.NextAsync<WorkerCommands.Execute>()).Message.Command);
        Assert.Equal(new WorkerContracts.Evacuate(on), (await _partitions.NextAsync<WorkerContracts.Evacuate>()).Message);
    }
}
