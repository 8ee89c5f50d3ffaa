using ClusterActors.Core;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>Keeps a node whose version is too old out of the fleet (PROTOCOL.md section 4.5). Each link to or from a manager has one.</summary>
/// <remarks>
/// A node finds the leader, the other workers and the Akka.Cluster only through these links. Operators and CshBBrain servers send no
/// status and name no release, so they are not affected. Used by one actor only.
/// </remarks>
internal sealed class ReleaseCheck
{
    private static readonly Version Oldest = new(0, 17);

    /// <summary>Stands in for the answer to a cluster query while the peer must neither join this cluster nor form one beside it.</summary>
    public static ClusterAnswer Undecided { get; } = new([], Forming: true);

    /// <summary>Whether the peer has sent the status of a supported version.</summary>
    public bool HasPassed { get; private set; }

    /// <summary>Why the link must be closed; otherwise null. It fits into a close frame, so the peer can log it too.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Returns whether a received message may be handled. None may after a refusal.</summary>
    public bool Admits(Message message)
    {
        if (HasPassed || Refusal is not null)
            return HasPassed;
        if (message is AuthorityNote { Action: LeadershipCodec.StatusAction } note && LeadershipMessageReader.ReadStatus(note, out _) is { } status)
        {
            Refusal = status.Release is { } release ? RefusalOf(release) : Explain($"a version before {Oldest}");
            HasPassed = Refusal is null;
        }
        else if (message is ReportMessage { Report.Release: { } reported })
        {
            // The first report can overtake the status.
            Refusal = RefusalOf(reported);
        }

        return Refusal is null;
    }

    private static string? RefusalOf(string release) =>
        Version.TryParse(release.Split('-', '+')[0], out var version) && version < Oldest ? Explain($"version {version}") : null;

    private static string Explain(string peer) =>
        $"{peer} cannot run beside {RunningProgram.Release}; upgrade all nodes to {Oldest} first, or stop the whole fleet to upgrade it";
}
