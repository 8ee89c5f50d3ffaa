using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>The fleet did not do what was asked. The message is a sentence for the person who asked.</summary>
/// <param name="message">What happened, where, and what would help.</param>
public abstract class FleetException(string message) : Exception(message);

/// <summary>One connection failed.</summary>
/// <param name="reason">What the far end did, in words that follow its address: "refuses connections".</param>
internal sealed class LinkException(string reason) : Exception(reason)
{
    /// <summary>Whether the far end has answered, so that it lives, and only does not want what was asked.</summary>
    public bool IsAnswer { get; init; }

    /// <summary>The HTTP status of a refused handshake, if the peer sent one.</summary>
    public int? Status { get; init; }
}

/// <summary>The connection to a worker has ended, by a close of the worker or by a failure.</summary>
/// <param name="worker">Its business port.</param>
/// <param name="reason">What happened, in words that follow its address.</param>
public sealed class ConnectionLostException(ServerAddress worker, string reason)
    : FleetException($"The worker at {worker} {reason}.")
{
    /// <summary>The worker's business port.</summary>
    public ServerAddress Worker { get; } = worker;
}

/// <summary>A command was sent and no manager answered: it may have been executed or not.</summary>
/// <param name="node">The worker that was meant.</param>
/// <param name="seq">The name of the command.</param>
/// <param name="cause">What happened at the managers.</param>
public sealed class CommandUncertainException(string node, string seq, FleetException cause)
    : FleetException($"{cause.Message} The command may have been executed by {node} all the same: the same again with seq {seq} asks for its outcome.")
{
    /// <summary>The worker that was meant.</summary>
    public string Node { get; } = node;

    /// <summary>The name of the command, to ask for its outcome with.</summary>
    public string Seq { get; } = seq;
}

/// <summary>An order about management authority was sent and no answer came: it may have been carried out or not.</summary>
/// <param name="what">What may have happened, in words: "worker-2 may hold management authority".</param>
/// <param name="cause">What happened at the managers.</param>
public sealed class AuthorityUncertainException(string what, FleetException cause)
    : FleetException($"{cause.Message} All the same {what}: the view of the fleet (status) tells.");

/// <summary>A worker did not do what it was asked to do with its data (PROTOCOL.md section 8).</summary>
/// <param name="worker">The worker's business port.</param>
/// <param name="code">One of <see cref="DataCode"/>, or a newer word.</param>
/// <param name="reason">The worker's sentence.</param>
/// <param name="present">In a conflict the version that is there.</param>
public sealed class DataRefusedException(ServerAddress worker, string code, string reason, EntryVersion? present)
    : FleetException($"The worker at {worker} refused ({code}): {reason.TrimEnd('.')}.")
{
    /// <summary>The worker's business port.</summary>
    public ServerAddress Worker { get; } = worker;

    /// <summary>
    /// One of <see cref="DataCode"/>, or a newer word. After <see cref="DataCode.Timeout"/> it is not known whether the write was
    /// done; with every other code nothing was done.
    /// </summary>
    public string Code { get; } = code;

    /// <summary>The worker's sentence.</summary>
    public string Reason { get; } = reason;

    /// <summary>In a <see cref="DataCode.Conflict"/> the version that is there; <see langword="null"/> when there is no entry.</summary>
    public EntryVersion? Present { get; } = present;
}

/// <summary>None of the managers answered.</summary>
/// <param name="attempts">What happened at each, in the order they were tried.</param>
public sealed class ManagerUnreachableException(IReadOnlyList<ManagerAttempt> attempts)
    : FleetException($"No manager answered: {string.Join("; ", attempts.Select(attempt => $"{attempt.Manager} {attempt.Reason}"))}.")
{
    /// <summary>What happened at each manager, in the order they were tried.</summary>
    public IReadOnlyList<ManagerAttempt> Attempts { get; } = attempts;
}

/// <summary>A manager answered a request with action 2000 (PROTOCOL.md section 3).</summary>
/// <param name="manager">The manager.</param>
/// <param name="code">One of <see cref="FailureCode"/>, or a newer word.</param>
/// <param name="reason">Its sentence.</param>
/// <param name="explanation">For an allocation that was to be explained: every worker and why it was not chosen.</param>
public sealed class RequestRefusedException(
    ServerAddress manager, string code, string reason, IReadOnlyList<AllocationCandidate> explanation)
    : FleetException($"The manager at {manager} refused ({code}): {reason.TrimEnd('.')}.")
{
    /// <summary>The manager that refused.</summary>
    public ServerAddress Manager { get; } = manager;

    /// <summary>One of <see cref="FailureCode"/>, or a newer word.</summary>
    public string Code { get; } = code;

    /// <summary>The manager's sentence.</summary>
    public string Reason { get; } = reason;

    /// <summary>Every worker and why it was not chosen; empty unless an explanation was asked for and given.</summary>
    public IReadOnlyList<AllocationCandidate> Explanation { get; } = explanation;
}

/// <summary>A worker that was allocated cannot be connected to.</summary>
/// <param name="worker">Its business port.</param>
/// <param name="reason">What it did, in words that follow its address.</param>
public sealed class WorkerUnreachableException(ServerAddress worker, string reason)
    : FleetException($"The worker at {worker} {reason}.")
{
    /// <summary>Its business port.</summary>
    public ServerAddress Worker { get; } = worker;

    /// <summary>
    /// The HTTP status with which the worker refused the client: 401 for a rejected token, 403 when the handler denies
    /// access, 503 when the worker is full. <see langword="null"/> if the worker did not reply or sent no status.
    /// </summary>
    public int? Status { get; init; }
}
