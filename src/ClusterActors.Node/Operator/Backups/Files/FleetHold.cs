using System.Collections.Concurrent;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Keeps the rooms of all workers stopped while an import replaces them (PROTOCOL.md section 4.24). Calls must not overlap.</summary>
/// <remarks>The leader only lists the workers. Each of them has its own hold, so a change of the leader ends none.</remarks>
internal sealed class FleetHold(TransferFleet fleet) : IAsyncDisposable
{
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);

    // A round asks the leader and then the workers, and must end well within the lease.
    private static readonly TimeSpan RequestTimeout = HoldRequest.Lease / 3;

    // Long enough for the hold of an import that was killed to lapse.
    private static readonly TimeSpan MinWait = HoldRequest.Lease * 1.5;

    // A client handles one request at a time, and the import asks the leader too.
    private readonly TransferFleet _own = fleet with { Managers = new ManagerClient(fleet.Managers.Managers, fleet.Settings, fleet.Console.Time) };
    private readonly HoldRequest _request = new(Guid.NewGuid().ToString("N"), fleet.Console.By);
    private readonly Dictionary<string, DataWorkerView> _workers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, HoldStatus> _statuses = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _begun = new(StringComparer.Ordinal);

    /// <summary>The calls to rooms that have failed because of the hold.</summary>
    public long FailedCalls => _statuses.Values.Sum(status => status.FailedCalls);

    private TimeProvider Time => fleet.Console.Time;

    /// <summary>Returns the workers whose hold has begun since the last call. They may have run rooms until then.</summary>
    public IReadOnlyList<string> TakeNewlyHeld()
    {
        string[] nodes = [.. _begun.Keys.Order(StringComparer.Ordinal)];
        _begun.Clear();
        return nodes;
    }

    /// <summary>Asks all workers until no room runs on any of them.</summary>
    /// <returns>What was missing when the wait ended, or null.</returns>
    public async Task<string?> ConfirmAsync(CancellationToken cancellation)
    {
        var since = Time.GetTimestamp();
        while (await RenewAsync(cancellation) is { } problem)
        {
            if (Time.GetElapsedTime(since) is var waited && waited >= fleet.Wait && waited >= MinWait)
                return problem;
            await Task.Delay(AskAgainAfter, Time, cancellation);
        }

        return null;
    }

    /// <summary>Renews the holds until a task has ended, and holds the workers that join meanwhile.</summary>
    public async Task<T> KeepDuringAsync<T>(Func<Task<T>> work)
    {
        using var ended = new CancellationTokenSource();
        var renewing = KeepAsync();
        try
        {
            return await work();
        }
        finally
        {
            await ended.CancelAsync();
            await renewing;
        }

        // A round is never cancelled, because its request could then arrive after the end of the hold.
        async Task KeepAsync()
        {
            while (true)
            {
                await Task.Delay(RenewEvery, Time, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (ended.IsCancellationRequested)
                    return;
                await RenewAsync(CancellationToken.None);
            }
        }
    }

    /// <summary>Lets the rooms run again. Returns the live workers that have not confirmed that.</summary>
    /// <param name="isPartial">Whether the rooms may be restored only in part.</param>
    public async Task<IReadOnlyList<string>> EndAsync(bool isPartial) =>
        [.. (await AskAllAsync(_request with { Ends = true, IsPartial = isPartial }, CancellationToken.None)).Select(failed => failed.Node)];

    /// <summary>Has the workers that can be reached record the failure of an import that has held no rooms.</summary>
    public static async Task ReportFailureAsync(TransferFleet fleet)
    {
        await using var hold = new FleetHold(fleet);
        await hold.TryAsync(hold.ListWorkersAsync, CancellationToken.None);
        await hold.EndAsync(isPartial: true);
    }

    public ValueTask DisposeAsync() => _own.Managers.DisposeAsync();

    /// <summary>Asks each worker once. Returns why rooms may still be running, or null.</summary>
    private async Task<string?> RenewAsync(CancellationToken cancellation)
    {
        var unlisted = await TryAsync(ListWorkersAsync, cancellation);
        var failures = await AskAllAsync(_request, cancellation);
        return unlisted is not null ? $"The workers are not known: {unlisted.TrimEnd('.')}."
            : failures is [] ? null
            : string.Join(' ', failures.Select(failed => $"{failed.Node}: {failed.Problem.TrimEnd('.')}."));
    }

    private async Task<string?> ListWorkersAsync(CancellationToken cancellation)
    {
        var view = await _own.DataAsync(cancellation);
        foreach (var known in _workers.Values.ToList())
            _workers[known.Node] = known with { IsLive = false };
        foreach (var worker in view.StoreWorkers)
            _workers[worker.Node] = worker with { Address = worker.Address ?? _workers.GetValueOrDefault(worker.Node)?.Address };
        return view.IsSettled ? null : $"{view.Leader} has only just become the leader";
    }

    /// <summary>Returns the live workers that have a problem. The others are asked too, because a worker that is only late still runs rooms.</summary>
    private async Task<(string Node, string Problem)[]> AskAllAsync(HoldRequest request, CancellationToken cancellation)
    {
        // A worker that has gone may have left its address to a live one.
        var workers = _workers.Values.OrderByDescending(worker => worker.IsLive).DistinctBy(worker => worker.Address ?? worker.Node);
        var replies = await Task.WhenAll(
            workers.Select(async worker => (Worker: worker, Problem: await TryAsync(stop => AskAsync(worker, request, stop), cancellation))));
        return
        [
            .. replies.Where(reply => reply.Problem is not null && reply.Worker.IsLive)
                .Select(reply => (reply.Worker.Node, reply.Problem!))
                .OrderBy(failed => failed.Node, StringComparer.Ordinal),
        ];
    }

    private async Task<string?> AskAsync(DataWorkerView worker, HoldRequest request, CancellationToken cancellation)
    {
        if (!ServerAddress.TryParse(worker.Address ?? "", out var address, out _))
            return "The leader does not know its cluster port";
        await using var client = new ManagerClient([address], fleet.Settings, Time);
        var status = await client.HoldAsync(request, cancellation);
        if (status.Hold is null)
            return null;
        if (status.Hold != _statuses.GetValueOrDefault(worker.Node)?.Hold)
            _begun[worker.Node] = true;
        _statuses[worker.Node] = status;
        return status.Running == 0 || request.Ends ? null : $"{HumanUnits.Count(status.Running)} of its rooms and jobs have not stopped";
    }

    private async Task<string?> TryAsync(Func<CancellationToken, Task<string?>> ask, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(RequestTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await ask(either.Token);
        }
        catch (FleetException failure)
        {
            return failure.Message;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"There was no reply within {HumanUnits.Duration(RequestTimeout)}";
        }
    }
}
