namespace ClusterActors.Rooms.Records;

/// <summary>How far a history had come when the rules let a user read it. The names of its members are part of the wire format.</summary>
/// <param name="Id">The <see cref="HistoryLog.Id"/>.</param>
/// <param name="Last">The newest entry.</param>
/// <param name="Revision">The newest edit.</param>
internal readonly record struct HistoryExtent(string? Id, long Last, long Revision)
{
    public static HistoryExtent Of(HistoryLog log) => new(log.Id, log.Last, log.Revision);

    /// <summary>Whether everything up to another extent was saved by the time of this one.</summary>
    public bool Covers(HistoryExtent other) => other.Last == 0 || (Id == other.Id && Last >= other.Last && Revision >= other.Revision);
}
