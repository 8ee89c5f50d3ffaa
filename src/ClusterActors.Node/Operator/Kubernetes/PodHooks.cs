using ClusterActors.Client;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Operator.Rollouts;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Kubernetes;

/// <summary>
/// What a pod does before it stops and after it starts. Kubernetes does not tell a pod why it stops, so a worker compares its
/// ordinal with the size of its StatefulSet. The marker file tells a later pod on the same volume to undo the decommission.
/// </summary>
internal sealed class PodHooks(ManagerClient client, OperatorConsole console, StatefulSetPod pod, string marker, bool json)
{
    private const int MaxApiAttempts = 3;

    // A restarted worker keeps its volume, so a fleet that never becomes safe must not hold up an upgrade for long.
    private static readonly TimeSpan SafetyTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MaxMoveDuration = TimeSpan.FromMinutes(1);

    // A worker with its own data can serve it without a leader, but its pod has no DNS name until the hook has ended.
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The file that shows that a pod on this volume has had its local store.</summary>
    private string CheckedMarker => marker + ".checked";

    /// <summary>Prepares the worker for SIGTERM, and returns the exit code.</summary>
    public async Task<int> PreStopAsync(Func<CancellationToken, Task<int>> readReplicas, CancellationToken cancellation)
    {
        var replicas = await ReadAsync(readReplicas, cancellation);

        // No other worker stays that could take data or clients.
        if (replicas == 0 || (replicas == 1 && pod.Ordinal == 0))
            return ExitCodes.Success;
        if (pod.Ordinal >= replicas)
        {
            // The clients go first, because their handler may need the local store.
            await MoveClientsAsync(cancellation);
            await File.WriteAllTextAsync(marker, "", cancellation);
            await SendAsync(new ServerCommand.Decommission(true), cancellation);
            return await DecommissionCommand.FollowAsync(client, console, pod.Name, json, cancellation);
        }

        var isSafe = await WaitUntilSafeAsync(cancellation);
        await MoveClientsAsync(cancellation);
        return isSafe && replicas is not null ? ExitCodes.Success : ExitCodes.Failed;
    }

    /// <summary>Waits until the other voters are a majority without this manager, and returns the exit code.</summary>
    public async Task<int> PreStopVoterAsync(CancellationToken cancellation)
    {
        string? shown = null;
        await RetryAsync(MayStopAsync, cancellation);
        return ExitCodes.Success;

        async Task<bool> MayStopAsync(CancellationToken token)
        {
            var voters = (await client.ViewAsync(token)).Voters;

            // Waiting is pointless if the others can never be a majority, or if the majority is lost already.
            var isHopeless = voters.Count < 3 || voters.Count(voter => voter.Linked) <= voters.Count / 2;
            if (isHopeless || StopVerdict.Quorum(pod.Name, voters).FirstOrDefault() is not { } reason)
                return true;
            if (reason != shown)
                console.WriteError($"{pod.Name} cannot stop safely yet: {reason}.");
            shown = reason;
            return false;
        }
    }

    /// <summary>Undoes the decommission of an earlier scale-in, gets the worker's local store back, and returns the exit code.</summary>
    public async Task<int> PostStartAsync(CancellationToken cancellation)
    {
        var isScaledIn = File.Exists(marker);
        if (isScaledIn)
            await SendAsync(new ServerCommand.Decommission(false), cancellation);
        var mustFinish = isScaledIn || !File.Exists(CheckedMarker);
        using var expiry = new CancellationTokenSource(mustFinish ? Timeout.InfiniteTimeSpan : CheckTimeout, console.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, expiry.Token);
        try
        {
            await RetryAsync(TryReclaimStoreAsync, limit.Token);
        }
        catch (OperationCanceledException) when (expiry.IsCancellationRequested)
        {
            console.WriteError($"Could not check where the local store of {pod.Name} is. If another worker serves it, run 'backup restore {pod.Name}'.");
            return ExitCodes.Success;
        }

        File.Delete(marker);
        if (!File.Exists(CheckedMarker))
            await File.WriteAllTextAsync(CheckedMarker, "", cancellation);
        return ExitCodes.Success;
    }

    /// <summary>A worker accepts no clients while another one serves its local store. Returns false if it is too early to tell.</summary>
    private async Task<bool> TryReclaimStoreAsync(CancellationToken cancellation)
    {
        if ((await client.DataAsync(cancellation)).LocalStores.FirstOrDefault(store => store.Name == pod.Name)?.Primary is not { } primary
            || primary == pod.Name)
            return true;
        if (RolloutRules.Find(await client.ViewAsync(cancellation), pod.Name) is not { State: ServerState.Up or ServerState.Draining, Report: var report })
            return false;

        // The worker opens its ports once it has found out where its store is.
        if (report.Decommissioned != true && report.Origins.Any(store => store.Origin == pod.Name && store.State == OriginState.Elsewhere))
            return await ExecuteAsync(new ServerCommand.Backup(BackupOrder.Restore, null, Force: false), cancellation);
        return report.Decommissioned == true || report.Port > 0;
    }

    private async Task<int?> ReadAsync(Func<CancellationToken, Task<int>> readReplicas, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await readReplicas(cancellation);
            }
            catch (KubernetesException failure) when (attempt == MaxApiAttempts)
            {
                console.WriteError($"{failure.Message} Assuming a restart, so keep the volume of {pod.Name}.");
                return null;
            }
            catch (KubernetesException)
            {
                await Task.Delay(console.WatchInterval, console.Time, cancellation);
            }
        }
    }

    /// <summary>Repeats a command until the worker has executed it. The worker may not have reached a manager yet.</summary>
    private Task SendAsync(ServerCommand command, CancellationToken cancellation) => RetryAsync(token => ExecuteAsync(command, token), cancellation);

    private async Task<bool> ExecuteAsync(ServerCommand command, CancellationToken cancellation)
    {
        var outcome = await client.CommandAsync(pod.Name, command, by: console.By, cancellation: cancellation);
        console.WriteLine(json ? ReplyJson.Of(outcome) : CommandLines.Of(outcome));
        return true;
    }

    /// <summary>Repeats a step until it returns true.</summary>
    private async Task RetryAsync(Func<CancellationToken, Task<bool>> step, CancellationToken cancellation)
    {
        for (string? shown = null; ; await Task.Delay(console.WatchInterval, console.Time, cancellation))
        {
            try
            {
                if (await step(cancellation))
                    return;
            }
            catch (FleetException failure) when (failure is not RequestRefusedException { Code: FailureCode.UnknownAction or FailureCode.NotAuthorized })
            {
                if (failure.Message != shown)
                    console.WriteError($"{failure.Message} Retrying.");
                shown = failure.Message;
            }
        }
    }

    /// <summary>A failure is only reported, because the shutdown closes the remaining clients.</summary>
    private async Task MoveClientsAsync(CancellationToken cancellation)
    {
        using var expiry = new CancellationTokenSource(MaxMoveDuration * 2, console.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, expiry.Token);
        try
        {
            var clients = (await client.CommandAsync(
                pod.Name, new ServerCommand.Drain(true) { IsPaced = true }, by: console.By, cancellation: limit.Token)).Clients ?? 0;
            var pace = new MovePace(clients > MovePace.DefaultRate * MaxMoveDuration.TotalSeconds ? MaxMoveDuration : null);
            if (clients > 0)
                await new WorkerMoves(client, console, WorkerMoves.Printer(console, json)).EmptyAsync(pod.Name, clients, pace, limit.Token);
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            console.WriteError($"The clients of {pod.Name} were not moved: {failure.Message}");
        }
    }

    private async Task<bool> WaitUntilSafeAsync(CancellationToken cancellation)
    {
        var start = console.Time.GetTimestamp();
        while (true)
        {
            var verdict = await StopVerdict.AskAsync(client, pod.Name, cancellation);
            if (verdict.IsSafe || console.Time.GetElapsedTime(start) >= SafetyTimeout)
            {
                foreach (var line in json ? [verdict.ToJson()] : verdict.Lines)
                    console.WriteLine(line);
                return verdict.IsSafe;
            }

            await Task.Delay(console.WatchInterval, console.Time, cancellation);
        }
    }
}
