using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Partitions;

/// <summary>Action 84: makes a worker read again what it holds in memory of the fleet store, after an import (PROTOCOL.md section 4.23).</summary>
/// <param name="By">Parameter <c>by</c>: the caller's name for the audit log.</param>
internal sealed record RefreshRequest(string? By) : Message
{
    public const int Action = 84;

    /// <summary>How long a worker may take. It reads the record of each running room.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
}
