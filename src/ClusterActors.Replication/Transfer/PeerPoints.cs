using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Transfer;

/// <summary>Converts terms and points between their log and wire types.</summary>
internal static class PeerPoints
{
    public static PeerTerm ToPeer(this LogTerm term) => new(term.Ownership, term.Start);

    /// <summary>The version of an entry is the point of the record that wrote it.</summary>
    public static EntryVersion ToPeer(this LogPoint point) => new(point.Term.Ownership, point.Term.Start, point.Sequence);

    public static LogTerm ToLog(this PeerTerm term) => new(term.Ownership, term.Start);

    public static LogPoint ToLog(this EntryVersion point) => new(new LogTerm(point.Ownership, point.Start), point.Sequence);
}
