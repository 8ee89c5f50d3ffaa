using Akka.Actor;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Tests.Clients;

public sealed class ReaderWriterActorSpecs : ActorKit
{
    private readonly TestProbe _io;
    private readonly IActorRef _actor;
    private int _count = 2;

    public ReaderWriterActorSpecs()
        : base("akka { loglevel = OFF, stdout-loglevel = OFF }")
    {
        _io = CreateTestProbe();
        _actor = Sys.ActorOf(ReaderWriterActor.Props(_io.Ref, () => _count, ResizeRule.ReaderWriters(new WorkerLimits(9, 5, 9))));
    }

    private void Tell(long run, ServerCommand command) => _actor.Tell(new WorkerCommands.Execute(run, command), TestActor);

    private WorkerEvents.Executed Executed() => ExpectMsg<WorkerEvents.Executed>(Eventually.Limit);

    [Fact]
    public void Add_and_remove_commands_become_a_resize_to_an_absolute_loop_count()
    {
        Tell(1, new ServerCommand.AddReaderWriters(3));
        _io.ExpectMsg(new IoActor.Resize(5), Eventually.Limit);
        _actor.Tell(new IoActor.Resized(2, 5), _io.Ref);
        var done = Assert.IsType<CommandOutcome.Done>(Executed().Outcome);
        Assert.Equal(("2", "5", 5), (done.Before, done.After, done.Change!.ReaderWriters));
        _count = 5;

        Tell(2, new ServerCommand.RemoveReaderWriters(4));

        _io.ExpectMsg(new IoActor.Resize(1), Eventually.Limit);
    }

    [Fact]
    public void A_failed_resize_is_refused_and_the_next_command_gets_its_own_result()
    {
        Tell(1, new ServerCommand.AddReaderWriters(1));
        Tell(2, new ServerCommand.AddReaderWriters(1));
        _actor.Tell(new IoActor.ResizeFailed(2, "no descriptors"), _io.Ref);
        _actor.Tell(new IoActor.Resized(2, 4), _io.Ref);

        var refused = Executed();
        Assert.Equal((1L, FailureCode.Internal, "no descriptors"), (refused.Run, ((CommandOutcome.Refused)refused.Outcome).Code, ((CommandOutcome.Refused)refused.Outcome).Reason));
        Assert.Equal(2L, Executed().Run);
    }

    [Fact]
    public void A_resize_is_refused_when_16_are_already_pending()
    {
        for (var run = 1; run <= 16; run++)
            Tell(run, run % 2 == 1 ? new ServerCommand.AddReaderWriters(1) : new ServerCommand.RemoveReaderWriters(1));

        Tell(17, new ServerCommand.AddReaderWriters(1));

        var refused = Executed();
        Assert.Equal((17L, FailureCode.NoCapacity), (refused.Run, ((CommandOutcome.Refused)refused.Outcome).Code));
    }

    [Fact]
    public void A_resize_builds_on_the_target_of_the_pending_resize()
    {
        Tell(1, new ServerCommand.AddReaderWriters(2));
        Tell(2, new ServerCommand.AddReaderWriters(1));
        _io.ExpectMsg(new IoActor.Resize(4), Eventually.Limit);
        _io.ExpectMsg(new IoActor.Resize(5), Eventually.Limit);
        Tell(3, new ServerCommand.AddReaderWriters(1));
        Assert.IsType<CommandOutcome.Refused>(Executed().Outcome);

        _actor.Tell(new IoActor.Resized(2, 4), _io.Ref);
        _actor.Tell(new IoActor.Resized(4, 5), _io.Ref);

        Assert.Equal([1L, 2L], [Executed().Run, Executed().Run]);
    }

    [Fact]
    public void A_loop_count_outside_the_limits_is_refused()
    {
        Tell(1, new ServerCommand.AddReaderWriters(int.MaxValue));
        Tell(2, new ServerCommand.RemoveReaderWriters(2));

        Assert.Equal("out-of-range", Assert.IsType<CommandOutcome.Refused>(Executed().Outcome).Code);
        Assert.Equal("out-of-range", Assert.IsType<CommandOutcome.Refused>(Executed().Outcome).Code);
        _io.ExpectNoMsg(TimeSpan.Zero);
    }
}
