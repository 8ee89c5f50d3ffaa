using System.Collections.Immutable;
using ClusterActors.Core;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetStore.Inventory;

/// <summary>
/// Decides which local stores must move: into custody when their worker is gone, back when it returns, and off a
/// decommissioned worker, whether it runs or is lost (<i>dismissed</i>). Every move is an ordinary failover without <c>--force</c>, so a wrong or
/// repeated order loses no write. Pure: time is passed in.
/// </summary>
internal static class CustodyRules
{
    /// <summary>How many leases a worker may be away after it has left gracefully.</summary>
    public const int LeasesAfterLeave = 6;

    /// <summary>How many leases a worker may be away after it was lost.</summary>
    public const int LeasesAfterLoss = 12;

    /// <summary>The time between two orders for a store. A takeover that has started appears in a report by then.</summary>
    public static readonly TimeSpan OrderInterval = TimeSpan.FromSeconds(5);

    // When the whole fleet stops, the other workers announce that within this time, and nothing is moved to them.
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(1);

    private const int MaxTakeoversPerWorker = 4;

    private static Reply Unsettled =>
        Reply.Failed(FailureCode.NotAuthority, "the manager has just started, and workers may not have reported yet; try again in a moment");

    public static CustodyStep Decide(CustodyState state, FleetFacts fleet, TimeSpan lease, TimeSpan now)
    {
        var stores = fleet.LocalStores();
        var orphaned = stores.Where(store => store.IsOrphaned(fleet))
            .ToImmutableDictionary(store => store.Name, store => state.OrphanedSince.GetValueOrDefault(store.Name, now));
        var ordered = state.OrderedAt.Where(order => now < order.Value + OrderInterval).ToImmutableDictionary();
        var effects = ImmutableArray.CreateBuilder<CustodyEffect>();
        var busy = new HashSet<string>();
        foreach (var store in stores.Where(store => !ordered.ContainsKey(store.Name)))
        {
            var effect = Next(store, fleet, orphaned.TryGetValue(store.Name, out var since) ? now - since : null, lease);

            // One order per worker at a time, so that the next choice sees the load of this one.
            if (effect is null || (effect is CustodyEffect.Order order && !busy.Add(order.Node)))
                continue;
            effects.Add(effect);
            if (effect is CustodyEffect.Order)
                ordered = ordered.Add(store.Name, now);
        }

        return new CustodyStep(new CustodyState(orphaned, ordered), effects.ToImmutable());
    }

    /// <summary>Chooses the worker that should take over a store; null if none can.</summary>
    public static string? ChooseSuccessor(LocalStoreFacts store, FleetFacts fleet, bool asCustodian) => fleet.Workers.Values
        .Where(worker => worker is
        {
            AcceptsStores: true,
            OwnState: not (OriginState.Waiting or OriginState.Broken),
            Origins.Count: < OriginView.MaxOrigins - 1,
        })
        .Where(worker => worker.Node != store.Primary && (!asCustodian || worker.Node != store.Name))
        .Where(worker => worker.Origins.Count(origin => origin.State == OriginState.Restoring) < MaxTakeoversPerWorker)
        .OrderByDescending(worker => worker.Node == store.Name)
        .ThenByDescending(worker => store.InSync.Contains(worker.Node))
        .ThenBy(worker => worker.Origins.Count)
        .ThenBy(worker => worker.Node, StringComparer.Ordinal)
        .FirstOrDefault()?.Node;

    /// <summary>Lists the local stores that a stopping worker must wait for. <paramref name="fleet"/> shows it as stopping.</summary>
    public static LastCopiesReply LastCopies(FleetFacts fleet, string node)
    {
        var last = (
            from store in fleet.LocalStores()
            where store.Primary == node || store.InSync.Contains(node)
            let view = LocalStoreViews.Of(store, fleet)!
            where !view.IsSafeWith(other => Stays(fleet.Worker(other)))
            select (store.Name, IsMovable: IsMovable(store, view, fleet))).ToList();
        return new LastCopiesReply(
            [.. last.Select(store => store.Name)],
            last.Any(store => store.IsMovable),
            [.. fleet.Workers.Values.Where(worker => worker.IsLive && worker.IsLeaving).Select(worker => worker.Node).Order(StringComparer.Ordinal)]);
    }

    /// <summary>Returns why a store must not be retired, or null if it may be.</summary>
    public static Reply? GetRetireRefusal(FleetFacts fleet, LocalStoreFacts? store, string name)
    {
        if (store is null || store.RegisterError is not null || (store.Primary is null && !store.IsRetired))
            return Reply.Failed(FailureCode.UnknownNode, $"no local store named {name} can be retired; 'backup status' lists the stores");
        if (store.Reports.FirstOrDefault(report => report.View is { IsInCustody: false, State: not (OriginState.Restoring or OriginState.Broken) }) is { } open)
            return Reply.Failed(
                FailureCode.BadRequest, $"{open.Node} is running and is the primary of {name}; only a store whose worker is gone can be retired");
        return fleet.IsSettled ? null : Unsettled;
    }

    /// <summary>Returns why a worker must not be decommissioned as a lost one, or null if it may be.</summary>
    public static Reply? GetDismissRefusal(FleetFacts fleet, string node) => fleet.Worker(node) switch
    {
        _ when !NodeFolder.IsNode(node) => Reply.Failed(FailureCode.BadRequest, $"node must be a node id: {NodeFolder.Allowed}"),
        { IsLive: true } => Reply.Failed(FailureCode.Conflict, $"{node} reports to the leader again; repeat the command to move its data"),
        { IsUnheard: true } => Reply.Failed(FailureCode.Conflict, $"{node} still runs; stop it, or open clustersPort and akkaPort between all nodes"),
        _ => fleet.IsSettled ? null : Unsettled,
    };

    /// <summary>Returns the worker that is to serve the store of a dismissed worker; null if there is none, or if that needs force.</summary>
    public static string? HeirOfDismissed(LocalStoreFacts store, StoreView view, FleetFacts fleet)
    {
        if (!fleet.Dismissed.Contains(store.Home))
            return null;
        if (view.IsInCustody)
            return store.IsOpen ? store.Primary : null;
        return store.Primary == store.Home && CanFailOver(view, fleet) ? ChooseSuccessor(store, fleet, asCustodian: false) : null;
    }

    private static bool Stays(WorkerFacts worker) => worker is { IsLive: true, StoppingFor: null };

    private static bool CanFailOver(StoreView view, FleetFacts fleet) => view.IsSafeWith(node => node != view.Primary && fleet.Worker(node).IsLive);

    private static bool IsMovable(LocalStoreFacts store, StoreView view, FleetFacts fleet)
    {
        // A primary that reports a takeover may have completed it since.
        if (store.AtPrimary is { } report)
            return report is { State: not OriginState.Broken, Wanted: > 0 } && fleet.Workers.Values.Any(worker => worker.AcceptsStores);
        if (!CanFailOver(view, fleet))
            return false;

        // A takeover is running or will be ordered. The register may name its worker before that worker reports the store.
        return fleet.Workers.Values.Any(worker => worker.AcceptsStores);
    }

    private static CustodyEffect? Next(LocalStoreFacts store, FleetFacts fleet, TimeSpan? orphanedFor, TimeSpan lease)
    {
        if (store.IsRetired)
            return store.Reports.FirstOrDefault(report => report.View.IsInCustody) is { } keeper ? Order(keeper.Node, BackupOrder.Discard, store) : null;
        if (store.Primary is not { } primary || store.Successor is not null)
            return null;
        if (fleet.IsSettled && fleet.Dismissed.Contains(store.Home) && HeirOfDismissed(store, LocalStoreViews.Of(store, fleet)!, fleet) is { } adopter)
            return Order(adopter, BackupOrder.Adopt, store);
        if (orphanedFor is { } absence)
            return IsDue(store, fleet, absence, lease) ? Rescue(store, fleet) : null;
        if (!store.IsOpen)
            return null;
        var isInCustody = store.AtPrimary!.IsInCustody;
        if (store.AtPrimary.State != OriginState.Waiting && store.Home != primary)
            return new CustodyEffect.SetHome(store.Name, primary);
        if (isInCustody && store.Home != primary && Return(store, fleet) is { } back)
            return back;
        return fleet.Worker(primary).IsDecommissioned && ChooseSuccessor(store, fleet, isInCustody) is { } heir
            ? Order(heir, isInCustody ? BackupOrder.Keep : BackupOrder.Adopt, store)
            : null;
    }

    // A takeover that cannot fence enough replicas would wait for ever, and would delay the primary when it returns.
    private static bool IsDue(LocalStoreFacts store, FleetFacts fleet, TimeSpan absence, TimeSpan lease)
    {
        var (view, primary) = (LocalStoreViews.Of(store, fleet)!, fleet.Worker(store.Primary!));
        var mayReportSoon = primary.IsLive ? absence < OrderInterval : !fleet.IsSettled && !fleet.Workers.ContainsKey(primary.Node);
        if (mayReportSoon || !CanFailOver(view, fleet))
            return false;
        return absence >= lease * (primary.HasLeft ? LeasesAfterLeave : LeasesAfterLoss)
            || !view.IsSafeWith(node => node != store.Primary && fleet.Worker(node) is { IsLive: true } worker && !(worker.StoppingFor >= StopGrace));
    }

    private static CustodyEffect.Order? Rescue(LocalStoreFacts store, FleetFacts fleet)
    {
        if (Return(store, fleet) is { } back)
            return back;
        if (ChooseSuccessor(store, fleet, asCustodian: true) is not { } custodian)
            return null;

        // If the custodian has the only replica and no other worker can hold one, custody adds no copy.
        return store.InSync.SequenceEqual([custodian]) && !fleet.Workers.Values.Any(worker => worker.AcceptsStores && worker.Node != custodian)
            ? null
            : Order(custodian, BackupOrder.Keep, store);
    }

    private static CustodyEffect.Order? Return(LocalStoreFacts store, FleetFacts fleet) => fleet.Worker(store.Home) switch
    {
        { AcceptsStores: false } => null,
        { Node: var home } when home != store.Name => Order(home, BackupOrder.Adopt, store),
        { OwnState: OriginState.Elsewhere } => new CustodyEffect.Order(store.Name, new ServerCommand.Backup(BackupOrder.Restore, null, Force: false)),
        _ => null,
    };

    private static CustodyEffect.Order Order(string node, BackupOrder what, LocalStoreFacts store) =>
        new(node, new ServerCommand.Backup(what, store.Name, Force: false));
}

/// <summary>What the leader remembers between two decisions. A new leader starts with <see cref="Empty"/>.</summary>
/// <param name="OrphanedSince">Since when each store has been without a live primary.</param>
/// <param name="OrderedAt">When the last order for each store was sent, if that was recently.</param>
internal sealed record CustodyState(ImmutableDictionary<string, TimeSpan> OrphanedSince, ImmutableDictionary<string, TimeSpan> OrderedAt)
{
    public static CustodyState Empty { get; } = new(ImmutableDictionary<string, TimeSpan>.Empty, ImmutableDictionary<string, TimeSpan>.Empty);
}

/// <summary>The next state, and the effects to execute.</summary>
internal sealed record CustodyStep(CustodyState State, ImmutableArray<CustodyEffect> Effects);

/// <summary>An action that follows from <see cref="CustodyRules"/>.</summary>
internal closed record CustodyEffect
{
    private CustodyEffect()
    {
    }

    /// <summary>Send a command to a worker.</summary>
    public sealed record Order(string Node, ServerCommand.Backup Command) : CustodyEffect;

    /// <summary>Record the worker that serves a store, so that a later custodian returns the store to it.</summary>
    public sealed record SetHome(string Origin, string Node) : CustodyEffect;
}
