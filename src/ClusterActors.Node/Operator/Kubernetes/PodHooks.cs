using ClusterActors.Client;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Kubernetes;

/// <summary>
/// What a worker's pod does before it stops and after it starts. Kubernetes does not tell a pod why it stops, so the pod compares
/// its ordinal with the size of its StatefulSet. The marker file tells a later pod on the same volume to undo the decommission.
/// </summary>
internal sealed class PodHooks(ManagerClient client, OperatorConsole console, StatefulSetPod pod, string marker, bool json)
{
    private const int MaxApiAttempts = 3;

    // A restarted worker keeps its volume, so a fleet that never becomes safe must not hold up an upgrade for long.
    private static readonly TimeSpan SafetyTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LongestMove = TimeSpan.FromMinutes(1);

    /// <summary>Prepares the worker for SIGTERM, and returns the exit code.</summary>
    public async Task<int> PreStopAsync(Func<CancellationToken, Task<int>> readReplicas, CancellationToken cancellation)
    {
        var replicas = await ReadAsync(readReplicas, cancellation);

        // No other worker stays that could take data or clients.
        if (replicas == 0 || (replicas == 1 && pod.Ordinal == 0))
            return ExitCodes.Left;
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
        return isSafe && replicas is not null ? ExitCodes.Left : ExitCodes.Failed;
    }

    /// <summary>Undoes the decommission of an earlier scale-in, and returns the exit code.</summary>
    public async Task<int> PostStartAsync(CancellationToken cancellation)
    {
        if (!File.Exists(marker))
            return ExitCodes.Left;
        await SendAsync(new ServerCommand.Decommission(false), cancellation);
        File.Delete(marker);
        return ExitCodes.Left;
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
    private async Task SendAsync(ServerCommand command, CancellationToken cancellation)
    {
        string? shown = null;
        while (true)
        {
            try
            {
                var outcome = await client.CommandAsync(pod.Name, command, by: console.By, cancellation: cancellation);
                console.WriteLine(json ? ReplyJson.Of(outcome) : CommandLines.Of(outcome));
                return;
            }
            catch (FleetException failure) when (failure is not RequestRefusedException { Code: FailureCode.UnknownAction or FailureCode.NotAuthorized })
            {
                if (failure.Message != shown)
                    console.WriteError($"{failure.Message} Retrying.");
                shown = failure.Message;
            }

            await Task.Delay(console.WatchInterval, console.Time, cancellation);
        }
    }

    /// <summary>A failure is only reported, because the shutdown closes the remaining clients.</summary>
    private async Task MoveClientsAsync(CancellationToken cancellation)
    {
        using var expiry = new CancellationTokenSource(LongestMove * 2, console.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, expiry.Token);
        try
        {
            var clients = (await client.CommandAsync(pod.Name, new ServerCommand.Drain(true) { IsPaced = true }, by: console.By, cancellation: limit.Token)).Clients ?? 0;
            var pace = new MovePace(clients > MovePace.DefaultRate * LongestMove.TotalSeconds ? LongestMove : null);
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
