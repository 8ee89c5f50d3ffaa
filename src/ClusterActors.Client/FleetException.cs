using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>The base class for failed requests to a fleet. The message is suitable for display.</summary>
/// <param name="message">What failed, where, and what to do.</param>
public abstract class FleetException(string message) : Exception(message);

/// <summary>One connection failed.</summary>
/// <param name="reason">A phrase that follows the peer's address, such as "refuses connections".</param>
internal sealed class LinkException(string reason) : Exception(reason)
{
    /// <summary>Whether the peer replied with a refusal, which proves that it is alive.</summary>
    public bool IsAnswer { get; init; }

    /// <summary>The HTTP status of a refused handshake, if the peer sent one.</summary>
    public int? Status { get; init; }
}

/// <summary>The worker closed the connection, or the connection failed.</summary>
/// <param name="worker">The worker's client port.</param>
/// <param name="reason">What happened, as a phrase that follows the address.</param>
public sealed class ConnectionLostException(ServerAddress worker, string reason)
    : FleetException($"The worker at {worker} {reason}.")
{
    /// <summary>The worker's client port.</summary>
    public ServerAddress Worker { get; } = worker;
}

/// <summary>A command was sent, but no manager replied. It may have been executed.</summary>
/// <param name="node">The target worker.</param>
/// <param name="seq">The id of the command.</param>
/// <param name="cause">The failure at the managers.</param>
internal sealed class CommandUncertainException(string node, string seq, FleetException cause)
    : FleetException($"{cause.Message} The command may have been executed by {node}. Repeat it with seq {seq} to get its result.")
{
    /// <summary>The target worker.</summary>
    public string Node { get; } = node;

    /// <summary>The id of the command. Send it again to get the result.</summary>
    public string Seq { get; } = seq;
}

/// <summary>A request to change the leader or the voters was sent, but no reply arrived. It may have been executed.</summary>
/// <param name="what">What may have happened, such as "worker-2 may be the leader".</param>
/// <param name="cause">The failure at the managers.</param>
internal sealed class AuthorityUncertainException(string what, FleetException cause)
    : FleetException($"{cause.Message} However, {what}. Check with 'clusteractors status'.");

/// <summary>An order about a job or a schedule was sent, but no reply arrived.</summary>
/// <param name="cause">The failure at the managers.</param>
internal sealed class OrderUncertainException(FleetException cause)
    : FleetException($"{cause.Message} The order may have been carried out. Check with 'clusteractors jobs list' before you repeat it.");

/// <summary>A worker refused a data request (PROTOCOL.md section 8).</summary>
/// <param name="worker">The worker's client port.</param>
/// <param name="code">One of <see cref="DataCode"/>, or a code of a newer version.</param>
/// <param name="reason">The worker's message.</param>
/// <param name="present">The current version, after a conflict.</param>
public sealed class DataRefusedException(ServerAddress worker, string code, string reason, EntryVersion? present)
    : FleetException($"The worker at {worker} refused ({code}): {reason.TrimEnd('.')}.")
{
    /// <summary>The worker's client port.</summary>
    public ServerAddress Worker { get; } = worker;

    /// <summary>
    /// One of <see cref="DataCode"/>, or a code of a newer version. After <see cref="DataCode.Timeout"/> the write may have been
    /// applied. After any other code it was not.
    /// </summary>
    public string Code { get; } = code;

    /// <summary>The worker's message.</summary>
    public string Reason { get; } = reason;

    /// <summary>
    /// The current version after a <see cref="DataCode.Conflict"/>, or <see langword="null"/> if there is no entry.
    /// </summary>
    public EntryVersion? Present { get; } = present;
}

/// <summary>No manager replied.</summary>
/// <param name="attempts">The failure at each manager, in the order of the attempts.</param>
public sealed class ManagerUnreachableException(IReadOnlyList<ManagerAttempt> attempts)
    : FleetException($"No manager answered: {string.Join("; ", attempts.Select(attempt => $"{attempt.Manager} {attempt.Reason}"))}.")
{
    /// <summary>The failure at each manager, in the order of the attempts.</summary>
    public IReadOnlyList<ManagerAttempt> Attempts { get; } = attempts;
}

/// <summary>A manager refused a request (action 2000, PROTOCOL.md section 3).</summary>
/// <param name="manager">The manager.</param>
/// <param name="code">One of <see cref="FailureCode"/>, or a code of a newer version.</param>
/// <param name="reason">The manager's message.</param>
/// <param name="explanation">Why each worker was not chosen, if an allocation requested that.</param>
public sealed class RequestRefusedException(
    ServerAddress manager, string code, string reason, IReadOnlyList<AllocationCandidate> explanation)
    : FleetException($"The manager at {manager} refused ({code}): {reason.TrimEnd('.')}.")
{
    /// <summary>The manager that refused.</summary>
    public ServerAddress Manager { get; } = manager;

    /// <summary>One of <see cref="FailureCode"/>, or a code of a newer version.</summary>
    public string Code { get; } = code;

    /// <summary>The manager's message.</summary>
    public string Reason { get; } = reason;

    /// <summary>Why each worker was not chosen. Empty unless an explanation was requested and returned.</summary>
    public IReadOnlyList<AllocationCandidate> Explanation { get; } = explanation;
}

/// <summary>The client could not connect to the allocated worker.</summary>
/// <param name="worker">The worker's client port.</param>
/// <param name="reason">What happened, as a phrase that follows the address.</param>
public sealed class WorkerUnreachableException(ServerAddress worker, string reason)
    : FleetException($"The worker at {worker} {reason}.")
{
    /// <summary>The worker's client port.</summary>
    public ServerAddress Worker { get; } = worker;

    /// <summary>
    /// The HTTP status with which the worker refused the client: 401 for a rejected token, 403 when the handler denies
    /// access, 503 when the worker is full. <see langword="null"/> if the worker did not reply or sent no status.
    /// </summary>
    public int? Status { get; init; }
}
