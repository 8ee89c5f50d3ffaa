using Akka.Actor;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Logs;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway.Tests.Logs;

public class LogLevelsSpecs() : ActorKit("akka.loglevel = INFO")
{
    private sealed class Talker : ReceiveActor
    {
        public Talker()
        {
            var log = Context.GetPartLogger();
            ReceiveAny(what =>
            {
                log.Debug("in detail {What}", what);
                log.Info("shortly {What}", what);
            });
        }
    }

    private IActorRef Talk(string part)
    {
        var talker = Sys.ActorOf(Akka.Actor.Props.Create<Talker>(), part);
        Sys.EventStream.Subscribe(TestActor, typeof(LogEvent));
        return talker;
    }

    private string Next(IActorRef talker) =>
        FishForMessage<LogEvent>(entry => entry.LogSource.Contains(talker.Path.Name, StringComparison.Ordinal)).Message.ToString()!;

    [Fact]
    public void A_part_logs_debug_messages_only_while_its_level_is_Debug()
    {
        var (talker, levels) = (Talk("manager"), LogLevels.Of(Sys));
        talker.Tell(1);
        Assert.Equal("shortly 1", Next(talker));

        Assert.True(levels.TrySet("manager", PartLogLevel.Debug, out var before));
        Assert.Equal(PartLogLevel.Info, before);
        talker.Tell(2);
        Assert.Equal("in detail 2", Next(talker));
        Assert.Equal("shortly 2", Next(talker));

        Assert.True(levels.TrySet("manager", PartLogLevel.Configured, out _));
        talker.Tell(3);
        Assert.Equal("shortly 3", Next(talker));
    }

    [Fact]
    public void Changing_the_level_of_one_part_does_not_affect_other_parts()
    {
        var (talker, other, levels) = (Talk("manager"), Talk("worker"), LogLevels.Of(Sys));
        talker.Tell(1);
        _ = Next(talker); // A part exists only after its actor has started.
        other.Tell(1);
        _ = Next(other);
        Assert.True(levels.TrySet("manager", PartLogLevel.Debug, out _));
        other.Tell(2);
        Assert.Equal("shortly 2", Next(other));
        Assert.Equal(PartLogLevel.Info, levels.All["worker"]);
    }

    [Fact]
    public void Setting_the_level_of_an_unknown_part_fails() => Assert.False(LogLevels.Of(Sys).TrySet("kitchen", PartLogLevel.Debug, out _));
}
