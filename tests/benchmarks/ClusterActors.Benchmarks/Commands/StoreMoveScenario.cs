using System.Diagnostics;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Benchmarks.Commands;

/// <summary>
/// Moves a local store to another worker and back, while a client writes to it without a pause. The client asks the manager for the
/// primary again whenever a write fails.
/// </summary>
internal static class StoreMoveScenario
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    // The former primary must be a replica again before the next move.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5);

    /// <summary>Prints one line of <c>key=value</c> for <c>backup adopt</c> and one for <c>backup restore</c>.</summary>
    /// <returns>0; 1 when a move failed.</returns>
    public static async Task<int> RunAsync(int port, string secretFile, string origin, string other)
    {
        if (!SharedSecret.TryCreate(await File.ReadAllBytesAsync(secretFile), out var secret, out var reason))
            throw new InvalidDataException($"{secretFile}: {reason}");
        var settings = new ClientSettings { Key = new AccessKey(secret, AccessScope.Operator, "bench") };
        await using var manager = new ManagerClient([new ServerAddress("127.0.0.1", port)], settings);
        try
        {
            await MoveAsync("adopt", other, new ServerCommand.Backup(BackupOrder.Adopt, origin, Force: false));
            await MoveAsync("restore", origin, new ServerCommand.Backup(BackupOrder.Restore, Origin: null, Force: false));
            return 0;
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"store-move: {failure.Message}");
            return 1;
        }

        async Task MoveAsync(string kind, string target, ServerCommand command)
        {
            using var timeout = new CancellationTokenSource(Timeout);
            var writes = WriteUntilMovedAsync(manager.Managers, origin, target, timeout.Token);
            await Task.Delay(Rest);
            await manager.CommandAsync(target, command);
            var pause = await writes;
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"kind={kind} pause_s={pause.TotalSeconds:F2}"));
        }
    }

    /// <summary>Returns the time between the last write at the former primary and the first at the target.</summary>
    private static async Task<TimeSpan> WriteUntilMovedAsync(IReadOnlyList<ServerAddress> managers, string origin, string target, CancellationToken cancellation)
    {
        await using var manager = new ManagerClient(managers);
        var writtenAt = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                var connection = await new FleetClient(manager).ConnectAsync(origin: origin, cancellation: cancellation);
                await using var data = new DataClient(connection);
                for (; ; writtenAt = Stopwatch.GetTimestamp())
                {
                    await data.PutAsync("moving", "value", cancellation: cancellation);
                    if (connection.Allocation.Node == target)
                        return Stopwatch.GetElapsedTime(writtenAt);
                }
            }
            catch (FleetException)
            {
                await Task.Delay(RetryAfter, cancellation);
            }
        }
    }
}
