using System.Globalization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Partitions;

/// <summary>Action 85: makes a worker run no rooms while an import replaces them, or ends that hold (PROTOCOL.md section 4.24).</summary>
/// <param name="Import">Parameter <c>import</c>: the id of one run of the command.</param>
/// <param name="By">Parameter <c>by</c>: the caller's name for the audit log.</param>
/// <param name="Ends">Parameter <c>end</c>: whether to end the hold instead of beginning or renewing it.</param>
/// <param name="IsPartial">Parameter <c>partial</c>: whether the import ends without having restored all rooms.</param>
internal sealed record HoldRequest(string Import, string? By, bool Ends = false, bool IsPartial = false) : Message
{
    public const int Action = 85;

    /// <summary>How long a hold lasts after its last request.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);
}

/// <summary>The reply to a <see cref="HoldRequest"/>.</summary>
/// <param name="Hold">Stays the same for as long as the worker holds its rooms without a break; null if it has none in the fleet store.</param>
/// <param name="Running">The rooms and jobs that have not stopped yet.</param>
/// <param name="FailedCalls">The calls to rooms that have failed on this worker because of the hold.</param>
internal sealed record HoldStatus(string? Hold, long Running = 0, long FailedCalls = 0)
{
    public static HoldStatus Read(Reply reply) => new(reply.Find("hold"), NumberIn(reply, "running"), NumberIn(reply, "failed"));

    public Reply ToReply() => Hold is null
        ? Reply.Done()
        : Reply.Done(
            new Parameter("hold", Hold),
            new Parameter("running", Running.ToString(CultureInfo.InvariantCulture)),
            new Parameter("failed", FailedCalls.ToString(CultureInfo.InvariantCulture)));

    private static long NumberIn(Reply reply, string name) => long.TryParse(reply.Find(name), CultureInfo.InvariantCulture, out var number) ? number : 0;
}
