using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Leadership.Registers;

/// <summary>What a new holder finds at the voters, and when it begins to serve.</summary>
public class RegisterRulesSpecs
{
    private const long Epoch = 9;

    private static readonly VoterSet Three = VoterSet.Create(["a", "b", "c"], TimeSpan.FromSeconds(5));
    private static readonly VoterSet Others = VoterSet.Create(["a"], TimeSpan.FromSeconds(5));

    private static RegisterReplica Whole(long epoch, params Register[] registers) => RegisterReplica.Empty with
    {
        Promised = epoch,
        Whole = epoch,
        WholeFor = Three.Id,
        Registers = RegisterReplica.NoRegisters.SetItems(registers.Select(register => KeyValuePair.Create(register.Name, register))),
    };

    /// <summary>Lets the holder of an epoch and those voters that answer do what they have to until nobody says anything more.</summary>
    private static (RegisterLeaderState Holder, Dictionary<string, RegisterReplica> Shelves, List<RegisterEffect> Others) Settle(
        Dictionary<string, RegisterReplica> shelves, string[]? reads = null)
    {
        var step = RegisterRules.StartReading(new ManagerRun("h", "r"), Three, Epoch, TimeSpan.Zero);
        foreach (var name in reads ?? [])
            step = new(RegisterRequests.HandleRequest(step.State, new PendingRegister(1, new RegisterRequest(name), TimeSpan.Zero), TimeSpan.Zero).State, step.Effects);
        var effects = new Queue<RegisterEffect>(step.Effects);
        var others = new List<RegisterEffect>();
        var state = step.State;
        while (effects.TryDequeue(out var effect))
        {
            if (effect is not RegisterEffect.Send send)
            {
                others.Add(effect);
                continue;
            }

            if (!shelves.TryGetValue(send.Voter, out var shelf))
                continue;
            var ballot = Ballot.Fresh(send.Voter, "i", Three) with { Promised = Epoch, Admitted = true };
            (shelves[send.Voter], var reply) = RegisterReplicaRules.Handle(shelf, send.Request, new ManagerRun(send.Voter, "r"), ballot);
            step = RegisterRules.HandleReply(state, reply!, TimeSpan.Zero);
            state = step.State;
            foreach (var next in step.Effects)
                effects.Enqueue(next);
        }

        return (state, shelves, others);
    }

    [Fact]
    public void A_new_leader_serves_after_reading_a_majority_of_complete_replicas()
    {
        var (holder, shelves, _) = Settle(new() { ["a"] = Whole(8, new Register("x", 8, 3, "new")), ["b"] = Whole(7, new Register("x", 7, 5, "never stored")) });

        Assert.True(holder.Serves);
        Assert.Equal((3, "new"), (holder.Find("x").Revision, holder.Find("x").Value));
        Assert.All(shelves.Values, shelf => Assert.Equal((Epoch, "new"), (shelf.Whole, shelf.Registers["x"].Value)));
    }

    [Fact]
    public void A_register_missing_from_the_newest_complete_replica_is_removed()
    {
        var (holder, shelves, _) = Settle(new() { ["a"] = Whole(8), ["b"] = Whole(7, new Register("x", 7, 1, "never stored")) });

        Assert.Equal(0, holder.Find("x").Revision);
        Assert.Empty(shelves["b"].Registers);
    }

    [Fact]
    public void In_a_new_fleet_every_voter_must_answer()
    {
        Assert.False(Settle(new() { ["a"] = RegisterReplica.Empty, ["b"] = RegisterReplica.Empty }).Holder.Serves);

        var (holder, _, others) = Settle(new() { ["a"] = RegisterReplica.Empty, ["b"] = RegisterReplica.Empty, ["c"] = RegisterReplica.Empty });

        Assert.True(holder.Serves);
        Assert.Equal([new RegisterEffect.Found(0, 0, 0)], others);
    }

    [Fact]
    public void When_a_majority_lost_its_disks_every_voter_must_reply_and_the_loss_is_reported()
    {
        var left = Whole(8, new Register("x", 8, 3, "left"));
        Assert.False(Settle(new() { ["a"] = left, ["b"] = RegisterReplica.Empty }).Holder.Serves);

        var (holder, shelves, others) = Settle(new() { ["a"] = left, ["b"] = RegisterReplica.Empty, ["c"] = RegisterReplica.Empty });

        Assert.Equal("left", holder.Find("x").Value);
        Assert.All(shelves.Values, shelf => Assert.Equal("left", shelf.Registers["x"].Value));
        Assert.Equal([new RegisterEffect.Found(1, 1, 1)], others);
    }

    [Fact]
    public void Registers_of_an_earlier_voter_set_are_used_only_after_all_current_voters_reply()
    {
        var alone = Whole(8, new Register("x", 8, 3, "v")) with { WholeFor = Others.Id };
        Assert.False(Settle(new() { ["a"] = alone, ["b"] = alone }).Holder.Serves);

        var (holder, _, others) = Settle(new() { ["a"] = alone, ["b"] = RegisterReplica.Empty, ["c"] = RegisterReplica.Empty });

        Assert.Equal("v", holder.Find("x").Value);
        Assert.Equal([new RegisterEffect.Found(1, 0, 1)], others);
    }

    [Fact]
    public void The_maximum_number_of_registers_is_read_and_copied_to_all_voters()
    {
        Register[] many = [.. Enumerable.Range(0, RegisterLimits.MaxNames).Select(i => new Register($"origin-{i}", 8, 1, new string('v', 200)))];

        var (holder, shelves, _) = Settle(new() { ["a"] = Whole(8, many), ["b"] = Whole(7), ["c"] = RegisterReplica.Empty });

        Assert.True(holder.Serves);
        Assert.All(shelves.Values, shelf => Assert.Equal(many.Length, shelf.Registers.Count));
    }

    [Fact]
    public void Requests_wait_until_the_leader_serves_or_until_the_queue_timeout()
    {
        var (served, _, answers) = Settle(new() { ["a"] = Whole(8), ["b"] = Whole(8) }, reads: ["x"]);
        Assert.Equal(0, served.Waiting);
        Assert.True(Assert.Single(answers.OfType<RegisterEffect.Answer>()).Reply.IsDone);

        var (unserved, _, _) = Settle(new() { ["a"] = Whole(8) }, reads: ["x", "x", "y"]);
        Assert.Empty(RegisterRules.Tick(unserved, RegisterLimits.QueueTimeout - TimeSpan.FromTicks(1)).Effects.OfType<RegisterEffect.Answer>());
        var late = RegisterRules.Tick(unserved, RegisterLimits.QueueTimeout);
        Assert.Equal(["timeout", "timeout", "timeout"], late.Effects.OfType<RegisterEffect.Answer>().Select(answer => answer.Reply.Code));
        Assert.Equal((0, 0), (late.State.Waiting, late.State.Queues.Count));
    }

    [Fact]
    public void A_request_beyond_the_queue_limit_of_a_register_is_refused_with_no_capacity()
    {
        var state = RegisterRules.StartReading(new ManagerRun("h", "r"), Three, Epoch, TimeSpan.Zero).State;
        for (var i = 0; i < RegisterLimits.MaxWaitingPerName; i++)
            state = Ask("x").State;

        Assert.Equal("no-capacity", Assert.IsType<RegisterEffect.Answer>(Assert.Single(Ask("x").Effects)).Reply.Code);
        Assert.Empty(Ask("y").Effects);

        RegisterStep Ask(string name) => RegisterRequests.HandleRequest(state, new PendingRegister(1, new RegisterRequest(name), TimeSpan.Zero), TimeSpan.Zero);
    }

    [Fact]
    public void A_voter_with_a_higher_register_epoch_makes_the_leader_outbid_that_epoch()
    {
        var (_, _, others) = Settle(new() { ["a"] = Whole(57) });

        Assert.Equal([new RegisterEffect.Outbid("a", 57)], others);
    }

    [Fact]
    public void At_the_register_limit_a_new_name_is_refused_and_existing_registers_can_change()
    {
        Register[] most = [.. Enumerable.Range(0, RegisterLimits.MaxNames).Select(i => new Register($"{i}", 8, 1, ""))];
        var (holder, _, _) = Settle(new() { ["a"] = Whole(8, most), ["b"] = Whole(8, most) });

        Assert.Equal("out-of-range", Assert.IsType<RegisterEffect.Answer>(Assert.Single(Change("new", 0).Effects)).Reply.Code);
        Assert.All(Change("7", 1).Effects, effect => Assert.IsType<RegisterEffect.Send>(effect));

        RegisterStep Change(string name, long revision) => RegisterRequests.HandleRequest(
            holder, new PendingRegister(1, new RegisterRequest(name) { Revision = revision, Value = "v" }, TimeSpan.Zero), TimeSpan.Zero);
    }
}
