using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>A worker takes over an origin whose primary <c>p</c> has ownership 3, and needs one of its replicas <c>a</c> and <c>b</c>.</summary>
public class TakeoverSpecs
{
    private const long Number = 6;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly BackupRules Rules = new() { Lease = Lease, Replicas = 2, Acks = AckLevel.One, Degrades = true };
    private static readonly Ownership Active = new(3, Id("p"), new ReplicaSet(1, 1, [Id("a"), Id("b")]));
    private static readonly OriginRegister Register = new(Number - 1, Active);
    private static readonly FailoverState Taker = new() { Rules = Rules, Node = "t", Own = null, IsOrdered = true, IsForced = false, IsPrepared = true };
    private static readonly OwnStore Own = new("p", new StoreMetadata("store-p", new LogTerm(3, 1), 3, Active.Set, null), Last(3, 9), IsConfirmed: false);

    [Fact]
    public void Force_makes_a_waiting_takeover_ask_all_workers_with_the_same_number()
    {
        var step = FailoverRules.Step(Fencing(Taker).State, FailoverInput.Forced.Instance, Now);

        Assert.True(Assert.Single(step.Effects) is FailoverEffect.Fence { Ownership: Number, AndOthers: true, Stores.Length: 3 });
    }

    [Fact]
    public void Force_makes_a_restarted_primary_that_waits_for_its_replicas_take_a_new_number()
    {
        var checking = Begin(Taker with { Node = "p", Own = Own, MayResume = true, IsOrdered = false });

        var step = Answer(FailoverRules.Step(checking.State, FailoverInput.Forced.Instance, Now), Register);

        Assert.Equal(new FailoverEffect.Change(7, Register.Issue()), Assert.Single(step.Effects));
    }

    [Fact]
    public void A_forced_takeover_waits_two_leases_for_a_newer_store_and_four_for_any()
    {
        var none = Fencing(Taker with { IsForced = true });
        var one = Reply(none, "a", Last(3, 9));

        Assert.Equal((null, new FailoverEffect.Fetch(Id("a"))), (After(one, 1.9), After(one, 2)));
        Assert.Equal((null, new FailoverEffect.BecomePrimary(Number, FailoverSource.Nothing, MayLackWrites: true)), (After(none, 3.9), After(none, 4)));
    }

    [Theory]
    [InlineData(null, "a")]
    [InlineData(3, "x")]
    public void A_forced_takeover_avoids_a_store_that_never_served_unless_the_register_may_have_forgotten_it(int? forgottenAfter, string source)
    {
        var step = Reply(Reply(Fencing(Taker with { IsForced = true, ForgottenAfter = forgottenAfter }), "a", Last(3, 9)), "x", Last(4, 1));

        Assert.Equal(new FailoverEffect.Fetch(Id(source)), After(step, 2));
    }

    [Fact]
    public void A_forced_takeover_prefers_an_outdated_own_store_to_an_empty_one()
    {
        var register = Register with { Active = Active with { Set = Active.Set with { Version = 5 } } };

        var step = Fencing(Taker with { Node = "p", Own = Own, IsForced = true }, register);

        Assert.Equal(new FailoverEffect.BecomePrimary(Number, FailoverSource.Kept, MayLackWrites: true), After(step, 2));
    }

    [Theory]
    [InlineData(null, "p")]
    [InlineData(3, "x")]
    public void The_store_of_the_old_primary_is_the_source_unless_the_register_has_forgotten_its_successor(int? forgottenAfter, string source)
    {
        var step = Reply(Reply(Fencing(Taker with { ForgottenAfter = forgottenAfter }), "x", Last(4, 20)), "p", Last(3, 9));

        Assert.Equal(new FailoverEffect.Fetch(Id(source)), Assert.Single(step.Effects));
    }

    [Fact]
    public void A_primary_store_that_has_gone_back_to_an_earlier_ownership_is_no_witness() =>
        Assert.Empty(Reply(Fencing(Taker), "p", Last(2, 9)).Effects);

    [Fact]
    public void Two_unconfirmed_stores_wait_one_lease_for_the_third()
    {
        var step = Reply(Reply(Fencing(Taker), "a", Last(3, 9), committed: 0), "b", Last(3, 12), committed: 0);

        Assert.Empty(step.Effects);
        Assert.Equal((null, new FailoverEffect.Fetch(Id("b"))), (After(step, 0.9), After(step, 1)));
    }

    [Fact]
    public void A_store_that_has_accepted_the_fence_still_counts_when_its_worker_reports_none()
    {
        var step = FailoverRules.Step(Reply(Fencing(Taker), "a", Last(3, 12)).State, new FailoverInput.Replied("a", null), Now);

        Assert.Equal(new FailoverEffect.Fetch(Id("a")), Assert.Single(Reply(step, "b", Last(3, 9)).Effects));
    }

    [Theory]
    [InlineData(3, 9, true, 9)]
    [InlineData(3, 12, false, 12)]
    [InlineData(2, 9, true, 4)]
    public void A_local_replica_is_awaited_and_then_completed_from_where_it_is_sure_to_match(long ownership, long last, bool lacksRecords, long after)
    {
        var waiting = Reply(Fencing(Taker with { Node = "a", LocalReplica = "store-a", MayPromote = true }), "p", Last(3, 12));
        Assert.Empty(waiting.Effects);
        Assert.Equal(new FailoverEffect.Fetch(Id("p")), After(waiting, 2));

        var promote = Assert.IsType<FailoverEffect.Promote>(Assert.Single(Reply(waiting, "a", Last(ownership, last)).Effects));

        Assert.Equal(("store-a", lacksRecords, after), (promote.Store, promote.From is not null, promote.After));
    }

    [Theory]
    [InlineData("t")]
    [InlineData("p")]
    public void A_later_takeover_ends_this_one_unless_this_worker_is_still_the_primary(string node)
    {
        var fencing = Fencing(Taker with { Node = node, IsForced = true });

        var step = Answer(FailoverRules.Step(fencing.State, FailoverInput.Tick.Instance, Now + Lease), Register with { Issued = Number + 1 });

        Assert.Equal(node == "t", step.Effects is [FailoverEffect.GiveUp]);
        Assert.Equal(node == "p", step.State is { Phase: FailoverPhase.Reading, IsForced: false, IsOrdered: false });
    }

    [Theory]
    [InlineData("t", "p", true, 1, true)]
    [InlineData("a", "p", false, 1, true)]
    [InlineData("t", "p", false, 1, false)]
    [InlineData("a", "p", false, 0, false)]
    [InlineData("a", "q", true, 1, false)]
    public void An_order_lapses_if_its_primary_has_changed_or_the_successor_of_a_lost_one_may_lack_writes(
        string node, string from, bool isPlanned, int needed, bool proceeds)
    {
        var register = Register with { Active = Active with { Set = Active.Set with { Needed = needed } } };

        var step = Begin(Taker with { Node = node, Succession = new Succession(from, isPlanned) }, register);

        Assert.IsType(proceeds ? typeof(FailoverEffect.Change) : typeof(FailoverEffect.GiveUp), Assert.Single(step.Effects));
    }

    [Fact]
    public void A_planned_move_is_abandoned_if_its_data_cannot_be_fetched_while_the_primary_still_serves()
    {
        var preparing = Begin(Taker with { IsPrepared = false, Succession = new Succession("p", IsPlanned: true) });
        Assert.Equal(new FailoverEffect.Prepare(Id("p")), Assert.Single(preparing.Effects));

        Assert.IsType<FailoverEffect.GiveUp>(Assert.Single(FailoverRules.Step(preparing.State, new FailoverInput.NotFetched("disk full"), Now).Effects));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_takeover_starts_again_if_a_store_has_accepted_a_number_that_the_register_has_forgotten(long above)
    {
        var refusal = new Witness(Id("a"), new LogTerm(Number + above, 1), Last(Number + above, 9), 5);

        var step = Answer(FailoverRules.Step(Fencing(Taker).State, new FailoverInput.Replied("a", refusal), Now), Register.Issue());

        Assert.Equal((FailoverPhase.Reading, Number - 1), (step.State.Phase, step.State.ForgottenAfter));
    }

    [Fact]
    public void A_store_that_the_register_has_never_named_keeps_its_data()
    {
        var own = Own with { File = Own.File with { Set = null } };
        var searching = Begin(Taker with { Node = "p", Own = own, Rules = Rules with { IsPlaced = true } }, OriginRegister.Empty);

        Assert.Equal(FailoverSource.Kept, Assert.IsType<FailoverEffect.BecomePrimary>(Assert.Single(Answer(searching, new(1, null)).Effects)).Source);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(3, false)]
    public void A_primary_that_has_served_needs_no_other_witness_unless_the_register_has_forgotten_a_number(int? forgottenAfter, bool isCertain)
    {
        var state = Taker with { Node = "p", Own = Own with { IsConfirmed = true }, Register = Register, ForgottenAfter = forgottenAfter };

        Assert.Equal(isCertain, state.Witnesses.AreCertain);
    }

    [Fact]
    public void A_primary_store_that_became_a_replica_is_awaited_like_any_other() =>
        Assert.Equal(["a", "b", "p"], (Taker with { Node = "p", LocalReplica = "store-p", Register = Register }).Witnesses.Awaited);

    [Theory]
    [InlineData(2, false)]
    [InlineData(4, true)]
    public void A_worker_that_gives_up_first_rewrites_the_register_if_a_pending_change_could_still_name_its_store(long ownership, bool rewrites)
    {
        var own = new OwnStore("t", new StoreMetadata("store-t", new LogTerm(ownership, 1), ownership, null, null), Last(ownership, 1), IsConfirmed: false);

        var step = Begin(Taker with { Own = own, IsOrdered = false });

        Assert.Equal(rewrites, step.Effects.Contains(new FailoverEffect.Change(7, Register)));
        Assert.IsType<FailoverEffect.GiveUp>(Assert.Single((rewrites ? Answer(step, Register) : step).Effects));
    }

    [Fact]
    public void An_attempt_that_starts_again_has_lost_no_writes_yet() =>
        Assert.True(FailoverRules.Retry(Taker with { MayLackWrites = true, IsLeaderless = true }, Now).State is { MayLackWrites: false, IsLeaderless: false });

    [Fact]
    public void The_search_starts_again_if_the_replica_that_it_has_found_is_gone()
    {
        var found = new OriginRegister(3, new Ownership(3, new ReplicaId("t", "lost"), new ReplicaSet(0, 1, [Id("a")])));
        var fencing = Answer(Begin(Taker with { Found = found }, OriginRegister.Empty), new OriginRegister(4, null));

        var step = FailoverRules.Step(fencing.State, new FailoverInput.Replied("a", null), Now);

        Assert.Equal((FailoverPhase.Reading, null), (step.State.Phase, step.State.Found));
    }

    [Fact]
    public void The_next_replicas_are_the_workers_that_have_the_data() =>
        Assert.Equal(["a", "b", "p"], FailoverRules.PreferredReplicas(Reply(Reply(Fencing(Taker), "x", Last(3, 1)), "p", Last(3, 9)).State).AsEnumerable());

    [Theory]
    [InlineData(false, false, false, true)]
    [InlineData(true, false, false, false)]
    [InlineData(false, true, false, false)]
    [InlineData(true, true, true, true)]
    public void A_worker_searches_for_replicas_of_an_unknown_origin_unless_that_is_known_to_be_new(bool isPlaced, bool isRetired, bool isForced, bool searches)
    {
        var step = Begin(Taker with { Rules = Rules with { IsPlaced = isPlaced }, IsForced = isForced }, OriginRegister.Empty with { IsRetired = isRetired });

        Assert.Equal(searches, step.Effects is [FailoverEffect.ListWorkers]);
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(false, 0.1, false)]
    [InlineData(false, 0.2, true)]
    public void The_search_gives_workers_a_moment_to_reach_a_manager_that_has_just_started(bool isSettled, double leases, bool probes) =>
        Assert.Equal(probes, Listed(isSettled, leases).Effects is [FailoverEffect.Probe]);

    [Fact]
    public void A_replica_that_the_search_has_found_is_fetched_under_a_number_above_its_own()
    {
        var step = FailoverRules.Step(Listed(isSettled: true).State, new FailoverInput.Replied("b", null), Now);
        Assert.Equal((FailoverPhase.Surveying, FailoverPhase.Reading), (Tick(step, 1.9).State.Phase, Tick(step, 2).State.Phase));

        step = FailoverRules.Step(step.State, new FailoverInput.Replied("a", new Witness(Id("a"), new LogTerm(3, 1), Last(3, 9), 5)), Now);
        step = Answer(step, new OriginRegister(Number - 1, null));
        Assert.Equal(new FailoverEffect.Change(7, new OriginRegister(Number, null)), Assert.Single(step.Effects));

        Assert.Equal(new FailoverEffect.Fetch(Id("a")), Assert.Single(Reply(Answer(step, new OriginRegister(Number, null)), "a", Last(3, 9)).Effects));
    }

    private static ReplicaId Id(string node) => new(node, $"store-{node}");

    private static LogPoint Last(long ownership, long sequence) => new(new LogTerm(ownership, 1), sequence);

    private static FailoverStep Begin(FailoverState state, OriginRegister? register = null) => Answer(FailoverRules.Start(state, Now), register ?? Register);

    private static FailoverStep Fencing(FailoverState state, OriginRegister? register = null)
    {
        var step = Answer(Begin(state with { ForgottenAfter = null }, register), (register ?? Register).Issue());
        return step.With(step.State with { ForgottenAfter = state.ForgottenAfter });
    }

    private static FailoverStep Listed(bool isSettled, double leases = 0) =>
        FailoverRules.Step(Begin(Taker, OriginRegister.Empty).State, new FailoverInput.WorkersListed(["a", "b"], isSettled), Now + (Lease * leases));

    private static FailoverStep Answer(FailoverStep step, OriginRegister register) =>
        FailoverRules.Step(step.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(7, register)), Now);

    private static FailoverStep Reply(FailoverStep step, string node, LogPoint last, long committed = 5) =>
        FailoverRules.Step(step.State, new FailoverInput.Replied(node, new Witness(Id(node), new LogTerm(Number, 0), last, committed)), Now);

    private static FailoverStep Tick(FailoverStep step, double leases) => FailoverRules.Step(step.State, FailoverInput.Tick.Instance, Now + (Lease * leases));

    /// <summary>Returns what a takeover decides after some time; null if it goes on waiting.</summary>
    private static FailoverEffect? After(FailoverStep step, double leases) => Tick(step, leases).Effects.SingleOrDefault(effect => effect is not FailoverEffect.Read);
}
