namespace ClusterActors.Rooms.Api;

/// <summary>Learns what a watched query reads while its code runs.</summary>
internal interface IQueryReads
{
    /// <summary>Returns the user for whom the query runs.</summary>
    string? ReadCaller();

    void NoteState();

    /// <summary>Notes the read of something whose changes cannot be seen, such as the time.</summary>
    void NoteUntracked();

    void NoteKey(int table, string key);

    void NoteCount(int table);

    /// <summary>Notes that an enumeration begins.</summary>
    /// <param name="table">The table.</param>
    /// <param name="prefix">The beginning of the keys that it reads.</param>
    /// <param name="predicate">The user's condition, if there is one.</param>
    /// <param name="matches">The same for a row of any type.</param>
    ScanProgress NoteScan(int table, string prefix, Delegate? predicate, Func<object, bool>? matches);
}

/// <summary>How far a watched query has enumerated a table.</summary>
internal class ScanProgress
{
    /// <summary>The key of the last row that the query has taken, unless it has asked for a further one.</summary>
    public string? StoppedAt { get; set; }

    /// <summary>About how many rows it has looked at.</summary>
    public long Rows { get; set; }

    /// <summary>Notes a row that has met the scan's predicate.</summary>
    public virtual void NoteMatch(object row)
    {
    }

    /// <summary>Notes that the predicate has thrown, so that the result depends on a row that has not met it.</summary>
    public virtual void NoteFailure()
    {
    }
}
