using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>A worker that wants its data while nobody can say who owns it: a fleet that starts has elected somebody in a moment, one that is broken has not.</summary>
public class AskingAgainSpecs
{
    private static readonly BackupRules Rules = new() { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true };
    private static readonly FailoverInput Nobody = new FailoverInput.RegisterAnswered(new RegisterAnswer.Unavailable("no holder is known"));

    private static FailoverState Begin() => new() { Rules = Rules, Node = "worker-1", Own = null, IsOrdered = false, IsForced = false };

    [Fact]
    public void Register_reads_back_off_from_a_short_pause_to_the_poll_interval()
    {
        var step = FailoverRules.Start(Begin(), TimeSpan.Zero);
        var now = TimeSpan.Zero;
        List<TimeSpan> pauses = [];
        for (var i = 0; i < 8; i++)
        {
            Assert.Same(FailoverEffect.Read.Instance, Assert.Single(step.Effects));
            step = FailoverRules.Step(step.State, Nobody, now);
            Assert.Empty(step.Effects);
            pauses.Add(step.State.DueAt - now);
            now = step.State.DueAt;
            step = FailoverRules.Step(step.State, FailoverInput.Tick.Instance, now);
        }

        Assert.True(pauses[0] <= TimeSpan.FromMilliseconds(100), $"the first pause was {pauses[0]}");
        Assert.Equal(pauses.Order(), pauses);
        Assert.Equal([Rules.RegisterPollInterval, Rules.RegisterPollInterval], pauses[^2..]);
    }

    [Fact]
    public void A_register_reply_resets_the_failure_count()
    {
        var step = FailoverRules.Start(Begin(), TimeSpan.Zero);
        step = FailoverRules.Step(step.State, Nobody, TimeSpan.Zero);
        step = FailoverRules.Step(step.State, FailoverInput.Tick.Instance, step.State.DueAt);
        step = FailoverRules.Step(step.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(0, OriginRegister.Empty)), step.State.DueAt);

        Assert.Equal(0, step.State.Failures);
    }
}
