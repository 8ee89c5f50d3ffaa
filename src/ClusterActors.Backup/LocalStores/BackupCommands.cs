using Akka.Actor;

namespace ClusterActors.Backup.LocalStores;

/// <summary>Commands for the <see cref="BackupActor"/>.</summary>
internal static class BackupCommands
{
    /// <summary>This worker waits to stop, so its primaries must have a replica on a worker that stays.</summary>
    /// <param name="Leaving">The workers that are leaving too.</param>
    public sealed record PrepareToStop(IReadOnlyList<string> Leaving) : INoSerializationVerificationNeeded;
}
