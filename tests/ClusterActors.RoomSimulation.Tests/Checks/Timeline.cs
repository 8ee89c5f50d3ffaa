using ClusterActors.RoomSimulation.Tests.Application;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>What the store has made durable for one room, in order.</summary>
internal sealed class Timeline
{
    // A deletion has no run.
    private readonly List<(long Step, Run? Run)> _changes = [];

    /// <summary>The run that has saved the stored state; <see langword="null"/> if there is no state.</summary>
    public Run? Head => _changes is [.., var last] ? last.Run : null;

    /// <summary>How many runs and deletions it has.</summary>
    public int Length => _changes.Count;

    public int Deletions => _changes.Count(change => change.Run is null);

    public int DeletionsAsked { get; set; }

    /// <summary>The step of the last write that may have carried a deletion.</summary>
    public long LastResetAt { get; set; }

    /// <summary>Whether an operator has ordered to drop or cancel its work.</summary>
    public bool MayHaveDroppedWork { get; set; }

    /// <summary>Whether a write of an instance without the projection has arrived after that instance had gone, or just before the fleet crashed.</summary>
    public bool NeedsRebuild { get; set; }

    public IEnumerable<Run> Runs => _changes.Select(change => change.Run).OfType<Run>();

    /// <summary>The runs since the last deletion.</summary>
    public IEnumerable<Run> Current => _changes.Skip(_changes.FindLastIndex(change => change.Run is null) + 1).Select(change => change.Run!);

    public void Add(long step, Run? run) => _changes.Add((step, run));

    public void TakeBack(long afterStep) => _changes.RemoveAll(change => change.Step > afterStep);

    /// <summary>Whether a run may have shared its write with a deletion, so that it was durable although the store never showed it.</summary>
    public bool MayHaveHidden(Run run) => DeletionsAsked > 0 && LastResetAt >= run.Step;

    /// <summary>Whether the state of a run, or the initial state, was already replaced when the timeline had a length, and has not returned.</summary>
    public bool WasReplaced(Run? run, int length) =>
        _changes.FindLastIndex(change => change.Run == run) is var index && index < length - 1 && (index >= 0 || run is null);

    /// <summary>Whether a user has no access in the stored state.</summary>
    public bool Bans(string user) => Head?.Banned.Contains(user) == true;

    /// <summary>Whether a user has had access in the state of a run, or in a later one.</summary>
    public bool HasAllowedSince(Run run, string user) => _changes.FindIndex(change => change.Run == run) is var index
        && (index < 0 || _changes.Skip(index).Any(change => change.Run?.Banned.Contains(user) != true));

    /// <summary>Returns the run of each entry that the history must have.</summary>
    public SortedDictionary<long, int> Entries(int? kept)
    {
        SortedDictionary<long, int> entries = [];
        foreach (var run in Current)
        {
            if (run.Plan.Erases)
                entries.Remove(run.Edited);
            else if (entries.ContainsKey(run.Edited))
                entries[run.Edited] = run.Id;
            for (var count = 1; count <= run.Plan.Appends; count++)
                entries[run.LastEntry + count] = run.Id;
        }

        foreach (var number in entries.Keys.Where(number => number < FirstEntry(kept)).ToList())
            entries.Remove(number);
        return entries;
    }

    /// <summary>Returns the first entry that is not trimmed.</summary>
    public long FirstEntry(int? kept) => Head is { } head && kept is { } count ? Math.Max(head.LastEntry + head.Plan.Appends - count + 1, 1) : 1;
}
