using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>Actions 2-5, 7, 8, 10-14, 32, 78 and 91: a command for a worker (PROTOCOL.md section 4.4).</summary>
/// <param name="Command">The command.</param>
internal sealed record CommandRequest(ServerCommand Command) : Message
{
    /// <summary>The maximum length of <see cref="Node"/>, <see cref="From"/>, <see cref="Run"/> and <see cref="By"/>, in bytes.</summary>
    public const int MaxNameBytes = 128;

    /// <summary>What <see cref="IsName"/> accepts, to follow "must be" in error messages.</summary>
    internal const string NameForm = "1-128 bytes of UTF-8 without control characters";

    /// <summary>Parameter <c>node</c>: the target worker; <see langword="null"/> when a manager forwards the command to it.</summary>
    public string? Node { get; init; }

    /// <summary>Parameter <c>epoch</c>: the epoch of the leader that sends the command, or <see langword="null"/>.</summary>
    public long? Epoch { get; init; }

    /// <summary>
    /// Parameter <c>from</c>: the advertised address of that leader; <see langword="null"/> if an operator sends the
    /// command.
    /// </summary>
    public string? From { get; init; }

    /// <summary>Parameter <c>run</c>: the random id of that manager's current run, because a restart ends its leadership.</summary>
    public string? Run { get; init; }

    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs of every server that handles it.</summary>
    public string? By { get; init; }

    /// <summary>Returns whether a text is a valid name: 1 to <see cref="MaxNameBytes"/> bytes without control characters.</summary>
    public static bool IsName(string? text) =>
        text is { Length: > 0 } && Encoding.UTF8.GetByteCount(text) <= MaxNameBytes && !text.Any(char.IsControl);
}

/// <summary>An operation on a local store and its replicas: parameter <c>what</c> of action 11 (PROTOCOL.md section 4.4).</summary>
internal enum BackupOrder
{
    /// <summary>Compare the replicas with the primary and repair differences.</summary>
    Scrub,

    /// <summary>Restore this worker's local store from its replicas or its current primary.</summary>
    Restore,

    /// <summary>Become the primary for another worker's local store.</summary>
    Adopt,

    /// <summary>Become the custodian of another worker's local store: its primary, without serving clients.</summary>
    Keep,

    /// <summary>Delete a store that is in custody here, because it was retired.</summary>
    Discard,
}
