using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Replicas;

namespace ClusterActors.FleetStore.Inventory;

/// <summary>Describes a local store, its problem, and the action that the problem needs. Pure.</summary>
internal static class LocalStoreViews
{
    /// <summary>Returns null for a store that is retired, or that never had a primary and that no live worker reports.</summary>
    public static StoreView? Of(LocalStoreFacts store, FleetFacts fleet)
    {
        if (store.RegisterError is { } error)
            return new StoreView(store.Name, OriginState.Unknown)
            {
                Problem = $"the leader cannot read its register: {error}",
                Action = "Upgrade the managers",
            };
        if (store.Primary is not { } primary)
            return store.Reports.FirstOrDefault(report => !report.View.IsInCustody) is { } first ? Reported(first.Node, first.View) : null;
        var view = store.AtPrimary is { } report
            ? Reported(primary, report)
            : new StoreView(store.Name, OriginState.Waiting) { Primary = primary, Wanted = fleet.Copies };
        view = view with { Needed = store.Register.Active!.Set.Needed, Replicas = Replicas(store, fleet) };
        view = store.AtPrimary is null ? WithoutPrimary(view, store, fleet) : WithPrimary(view, store, fleet);
        if (store.Reports.FirstOrDefault(other => EarlierStore.IsReport(other.View)) is { Node: var keeper })
            view = WithEarlierStore(view, keeper);
        if (store.Successor is not { } successor)
            return CustodyRules.HeirOfDismissed(store, view, fleet) is { } heir ? view with { Move = $"moving the store from {store.Home} to {heir}" } : view;
        return view with
        {
            State = store.AtPrimary is null ? OriginState.Restoring : view.State,
            ProgressDone = successor.View.ProgressDone,
            Move = $"moving the primary from {primary} to {successor.Node}{(successor.View.Why is { } step ? $": {step}" : "")}",
        };
    }

    private static StoreView Reported(string node, OriginView report) => new(report.Origin, report.State)
    {
        Primary = node,
        IsInCustody = report.IsInCustody,
        Acks = report.Acks,
        Wanted = report.Wanted,
        Sequence = report.Sequence,
        ScrubbedMs = report.ScrubbedMs,
        Repaired = report.Repaired,
        ProgressDone = report.ProgressDone,
        Replicas = report.Copies,
        Problem = report.Why,
    };

    private static StoreView WithEarlierStore(StoreView view, string keeper) => view with
    {
        State = view.State == OriginState.Serving ? OriginState.Degraded : view.State,
        Problem = $"{keeper} has older data of this name, from before the managers lost their data",
        Action = $"To return to it, export this store and run 'backup adopt {view.Name} --by {keeper} --force'. "
            + $"To give it up, stop {keeper} and move its directory copies/{view.Name} away",
    };

    // The register decides which replicas count, because a report may be older.
    private static CopyView[] Replicas(LocalStoreFacts store, FleetFacts fleet)
    {
        var reported = store.AtPrimary?.Copies ?? [];
        return
        [
            .. reported.Select(copy => copy with { Counts = copy.Counts && store.InSync.Contains(copy.Node) }),
            .. store.InSync.Except(reported.Select(copy => copy.Node)).Select(node => new CopyView(node, true, 0, 0, fleet.Worker(node).IsLive)),
        ];
    }

    private static StoreView WithPrimary(StoreView view, LocalStoreFacts store, FleetFacts fleet) => view switch
    {
        { IsInCustody: true } when fleet.Worker(store.Home).AcceptsStores => view with { Move = $"returning the store from {view.Primary} to {store.Home}" },
        { IsInCustody: true } => view with
        {
            Problem = $"{store.Home} is gone. {view.Primary} keeps this store replicated, but serves no clients",
            Action = $"Start {store.Home} again, or run 'backup adopt {view.Name} --by {view.Primary}'. "
                + $"If the data is not needed, run 'backup retire {view.Name}'",
        },
        { State: OriginState.Broken } => view with { Action = Recovery(view, fleet, mayReturn: false) },
        { State: OriginState.Restoring } when !view.IsSafeWith(node => fleet.Worker(node).IsLive) && view.Needed > 0 =>
            view with { Action = Recovery(view, fleet, mayReturn: false) },
        _ => Evacuation(view, store, fleet),
    };

    private static StoreView WithoutPrimary(StoreView view, LocalStoreFacts store, FleetFacts fleet)
    {
        var primary = fleet.Worker(view.Primary!);
        if (!store.IsOrphaned(fleet))
            return view with
            {
                State = OriginState.Unknown,
                Problem = $"{primary.Node} has more stores than a report can list",
                Action = "Move or retire some of its stores",
            };
        if (!fleet.IsSettled && !fleet.Workers.ContainsKey(primary.Node))
            return view with { State = OriginState.Unknown, Problem = $"{primary.Node} has not reported since the manager started" };
        var absence = primary.IsLive ? "does not have the store open" : primary.HasLeft ? "has left" : "cannot be reached";
        return view with
        {
            State = primary.IsLive ? OriginState.Broken : OriginState.Waiting,
            Problem = $"{primary.Node} {absence}, and no other worker serves this store",
            Action = Recovery(view, fleet, mayReturn: !primary.IsLive),
        };
    }

    /// <summary>Names the worker to adopt from, or the workers that must return.</summary>
    private static string Recovery(StoreView view, FleetFacts fleet, bool mayReturn)
    {
        if (view.Holders.FirstOrDefault(node => fleet.Worker(node).IsUnheard) is { } unheard)
            return $"{unheard} still runs. Check that clustersPort and akkaPort are open between all nodes";
        var replicas = view.Holders.Skip(1).ToList();
        var away = replicas.Where(node => !fleet.Worker(node).IsLive).ToList();
        var start = string.Join(" or ", mayReturn ? away.Prepend(view.Primary!) : away);
        var run = start.Length > 0 ? $"Start {start} again, or run" : "Run";
        if (replicas.Except(away).FirstOrDefault() is not { } holder)
            return $"No live worker has a copy. {run} 'backup retire {view.Name}' if the data is lost or not needed";
        return view.IsSafeWith(node => node != view.Primary && fleet.Worker(node).IsLive)
            ? $"{run} 'backup adopt {view.Name} --by {holder}'"
            : $"{run} 'backup adopt {view.Name} --by {holder} --force', which may lose the last writes";
    }

    /// <summary>Describes the move off a decommissioned worker, or why it has to wait.</summary>
    private static StoreView Evacuation(StoreView view, LocalStoreFacts store, FleetFacts fleet)
    {
        if (view.Holders.FirstOrDefault(node => fleet.Worker(node).IsDecommissioned) is not { } leaving)
            return view;
        if (leaving == view.Primary)
        {
            return CustodyRules.ChooseSuccessor(store, fleet, asCustodian: false) is { } heir
                ? view with { Move = $"moving the primary from {leaving} to {heir}" }
                : Waits($"no other worker can take over the store from {leaving}", "Start another worker");
        }

        return fleet.Workers.Values.Any(worker => worker.AcceptsStores && !view.Holders.Contains(worker.Node))
            ? view with { Move = $"moving a replica off {leaving}" }
            : Waits($"no other worker can take over the replica from {leaving}", "Start another worker");

        StoreView Waits(string problem, string action) => view with { Problem = view.Problem ?? problem, Action = action };
    }
}
