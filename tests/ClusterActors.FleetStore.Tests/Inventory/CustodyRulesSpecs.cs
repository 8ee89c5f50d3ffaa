using ClusterActors.FleetStore.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;
using static ClusterActors.FleetStore.Tests.Inventory.Facts;

namespace ClusterActors.FleetStore.Tests.Inventory;

public class CustodyRulesSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly WorkerFacts Left = new("a") { HasLeft = true };
    private static readonly WorkerFacts Returned = Live("a", new OriginView("a", OriginState.Elsewhere));

    /// <summary>Decides once a second, and returns the first effect within two minutes.</summary>
    private static string? First(FleetFacts fleet) => Effects(fleet).FirstOrDefault();

    private static IEnumerable<string> Effects(FleetFacts fleet)
    {
        var state = CustodyState.Empty;
        for (var second = 0; second < 120; second++)
        {
            (state, var effects) = CustodyRules.Decide(state, fleet, Lease, TimeSpan.FromSeconds(second));
            foreach (var effect in effects)
                yield return effect is CustodyEffect.Order order ? $"{second} s, {order.Node}: {order.Command.ToWords()}" : $"home {((CustodyEffect.SetHome)effect).Node}";
        }
    }

    [Fact]
    public void A_healthy_store_causes_no_order() => Assert.Null(First(Of(Live("a"), Live("b"), Live("c")).Naming("a", 1, "b")));

    [Fact]
    public void The_worker_with_the_replica_becomes_the_custodian_after_a_delay_and_the_order_repeats()
    {
        Assert.Equal(["60 s, c: backup keep a", "65 s, c: backup keep a"], Effects(Of(Live("b"), Live("c")).Naming("a", 1, "c")).Take(2));
        Assert.Equal("30 s, c: backup keep a", First(Of(Left, Live("b"), Live("c")).Naming("a", 1, "c")));
    }

    [Fact]
    public void Another_worker_becomes_the_custodian_immediately_when_the_last_replica_stops()
    {
        Assert.Equal("0 s, c: backup keep a", First(Of(Left, Live("b").Stopping(), Live("c")).Naming("a", 1, "b")));
        Assert.Equal("30 s, c: backup keep a", First(Of(Left, Live("b").Stopping(seconds: 0.2), Live("c")).Naming("a", 1, "b")));
    }

    [Fact]
    public void No_custody_is_ordered_that_would_need_force_or_add_no_replica()
    {
        Assert.Null(First(Of(Live("b"), Live("c")).Naming("a", 0, "b")));
        Assert.Null(First(Of(Live("b"), Live("c")).Naming("a", 1, "b", "x")));
        Assert.Null(First(Of(Live("b")).Naming("a", 1, "b")));
        Assert.Null(First(Of(Live("b").Stopping(), Live("c")).Naming("a", 1, "b") with { IsSettled = false }));
    }

    [Fact]
    public void The_store_of_a_dismissed_worker_is_adopted_immediately_unless_that_needs_force()
    {
        static FleetFacts Dismissing(FleetFacts fleet) => fleet.With(FleetFacts.DismissedRegister, "x,a");

        Assert.Equal("0 s, c: backup adopt a", First(Dismissing(Of(Live("b"), Live("c")).Naming("a", 1, "c"))));
        Assert.Equal("0 s, b: backup adopt a", First(Dismissing(Of(Live("b", Custody), Live("c")).Naming("b", 1, "c"))));
        Assert.Null(First(Dismissing(Of(Live("b"), Live("c")).Naming("a", 0, "c"))));
        Assert.Null(First(Dismissing(Of(Live("a"), Live("c")).Naming("a", 1, "c"))));
    }

    [Fact]
    public void Only_a_worker_that_is_gone_can_be_dismissed_and_stay_so()
    {
        var fleet = Of(Live("a"), new WorkerFacts("b") { IsUnheard = true }, new WorkerFacts("c")).With(FleetFacts.DismissedRegister, "a,c");

        Assert.Equal(["conflict", "conflict", null, "bad-request"], "a b c c,d".Split(' ').Select(node => CustodyRules.GetDismissRefusal(fleet, node)?.Code));
        Assert.Equal((true, "c"), (fleet.HasDismissedReturned, FleetFacts.WriteDismissed(fleet.Dismissed)));
        Assert.True(RegisterRequest.IsValue(FleetFacts.WriteDismissed(Enumerable.Range(0, 100).Select(number => $"{number}".PadLeft(64, 'w')))));
    }

    [Fact]
    public void Workers_that_cannot_keep_a_store_are_passed_over()
    {
        var (full, withoutStores) = (Live("c", new OriginView("c", OriginState.Waiting)), Live("d") with { Origins = [] });
        var crowded = Live("e", [.. Enumerable.Range(0, OriginView.MaxOrigins).Select(number => Serving($"s{number}"))]);

        Assert.Equal("60 s, g: backup keep a", First(Of(full, withoutStores, crowded, Live("f").Decommissioned(), Live("g", Serving("z"))).Naming("a", 1, "d")));
    }

    [Fact]
    public void A_running_takeover_is_not_disturbed() =>
        Assert.Null(First(Of(Live("b"), Live("c", new OriginView("a", OriginState.Restoring))).Naming("a", 1, "b")));

    [Fact]
    public void A_worker_gets_its_store_back_from_the_custodian()
    {
        Assert.Equal("0 s, a: backup restore", First(Of(Returned, Live("b", Custody)).Naming("b", 0)));
        Assert.Equal("60 s, a: backup restore", First(Of(Returned, Live("c")).Naming("b", 1, "c")));
    }

    [Fact]
    public void An_adopted_store_stays_with_its_adopter_and_returns_to_it()
    {
        var adopted = Of(Returned, Live("b", Serving("a")), Live("c")).Naming("b", 1, "c");

        Assert.Equal("home b", First(adopted));
        Assert.Null(First(adopted.With("home/a", "b")));
        Assert.Equal("0 s, b: backup adopt a", First(Of(Returned, Live("b"), Live("c", Custody)).Naming("c", 0).With("home/a", "b")));
    }

    [Fact]
    public void A_decommissioned_worker_passes_on_served_stores_and_custody()
    {
        Assert.Equal("0 s, c: backup adopt a", First(Of(Live("a").Decommissioned(), Live("b"), Live("c")).Naming("a", 1, "c")));
        Assert.Equal("0 s, c: backup keep a", First(Of(Live("b", Custody).Decommissioned(), Live("c")).Naming("b", 1, "c")));
        Assert.Null(First(Of(Returned.Decommissioned(), Live("b", Custody)).Naming("b", 0)));
    }

    [Fact]
    public void The_custodian_of_a_retired_store_discards_it()
    {
        var retired = Retirement.Mark(OriginRegister.Empty);

        Assert.Equal("0 s, b: backup discard a", First(Of(Live("b", Custody)).With("origin/a", retired)));
        Assert.Null(First(Of(Live("b", Custody)).With("origin/a", new OriginRegister(1, null).Write())));
    }

    [Fact]
    public void Only_a_store_that_no_worker_has_open_can_be_retired()
    {
        static string? Code(FleetFacts fleet) => CustodyRules.GetRetireRefusal(fleet, fleet.LocalStores().FirstOrDefault(store => store.Name == "a"), "a")?.Code;

        Assert.Null(Code(Of(Live("b", Custody)).Naming("b", 0)));
        Assert.Null(Code(Of().Naming("a", 0)));
        Assert.Equal(FailureCode.BadRequest, Code(Of(Live("a", new OriginView("a", OriginState.Waiting))).Naming("a", 0)));
        Assert.Equal(FailureCode.NotAuthority, Code(Of().Naming("a", 0) with { IsSettled = false }));
        Assert.Equal(FailureCode.UnknownNode, Code(Of(Live("b"))));
    }

    [Fact]
    public void A_stopping_worker_waits_only_for_last_copies_that_can_move()
    {
        static string Last(string node, FleetFacts fleet) =>
            CustodyRules.LastCopies(fleet, node) is { Stores: ["a"] } last ? last.CanHandOver ? "waits" : "cannot" : "free";

        Assert.Equal("free", Last("a", Of(Live("a").Stopping(), Live("b")).Naming("a", 1, "b")));
        Assert.Equal("free", Last("b", Of(Live("a"), Live("b").Stopping()).Naming("a", 1, "b")));
        Assert.Equal("waits", Last("a", Of(Live("a").Stopping(), Live("b")).Naming("a", 0, "b")));
        Assert.Equal("waits", Last("b", Of(Live("a").Stopping(), Live("b").Stopping(), Live("c")).Naming("a", 1, "b")));
        Assert.Equal("waits", Last("b", Of(Left, Live("b").Stopping(), Live("c")).Naming("a", 1, "b")));
        Assert.Equal("waits", Last("b", Of(Left, Live("b").Stopping(), Live("c")).Naming("c", 1, "b"))); // c has not reported the store yet
        Assert.Equal("waits", Last("b", Of(Live("b", Custody with { State = OriginState.Restoring }).Stopping(), Live("c")).Naming("b", 0)));
        Assert.Equal("cannot", Last("b", Of(Left, Live("b").Stopping()).Naming("a", 1, "b")));
        Assert.Equal("cannot", Last("a", Of(Live("a", Serving("a") with { Wanted = 0 }).Stopping(), Live("b")).Naming("a", 0)));
    }
}
