namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>
/// Knows what clients were told. Whatever was committed once stands at its place for ever, and every read shows all that anybody was told or shown before it:
/// that is one order of all writes and reads, in which each came between its beginning and its end.
/// </summary>
internal sealed class Judge(Simulation world)
{
    private readonly List<long> _told = [];
    private long _forced;
    private bool _isOpen;

    /// <summary>How many writes are committed.</summary>
    public long Told => _told.Count;

    /// <summary>How often clients were told that something is committed.</summary>
    public long Answers { get; private set; }

    /// <summary>Whether an operator ever gave up what may have been acknowledged.</summary>
    public bool WasForced => _forced > 0;

    /// <summary>An operator has put an owner in force who may lack something. From then on that is the truth; what older owners still say is not judged.</summary>
    public void Force(long ownership)
    {
        world.IsBeyondPromise = false;
        (_forced, _isOpen) = (ownership, true);
    }

    /// <summary>Clients are answered through the last of these writes, of which those from <paramref name="from"/> on are new.</summary>
    public void Commit(SimulatedWorker worker, ReadOnlySpan<long> writes, long from)
    {
        if (!Counts(worker))
            return;
        Answers++;
        if (_isOpen)
            _told.Clear();
        _isOpen = false;
        Compare(worker, writes, (int)Math.Min(from, _told.Count), "commits");
    }

    /// <summary>A client is shown what these writes come to.</summary>
    public void Read(SimulatedWorker worker, ReadOnlySpan<long> writes)
    {
        if (!Counts(worker))
            return;
        Compare(worker, writes, 0, "shows");
        if (writes.Length < _told.Count)
            throw new Violation($"{worker.Name} shows {writes.Length} writes after {_told.Count} were acknowledged or shown");
        foreach (var other in world.Workers)
        {
            if (other != worker && other.Owner?.MayRead == true && Counts(other))
                throw new Violation($"{worker.Name} and {other.Name} serve at once");
        }
    }

    private bool Counts(SimulatedWorker worker) => worker.Owner!.State.Term.Ownership >= _forced;

    private void Compare(SimulatedWorker worker, ReadOnlySpan<long> writes, int from, string does)
    {
        for (var i = from; i < writes.Length; i++)
        {
            if (i == _told.Count)
                _told.Add(writes[i]);
            else if (_told[i] != writes[i])
                throw new Violation($"{worker.Name} {does} write {writes[i]} as number {i + 1}, which was write {_told[i]}");
        }
    }
}
