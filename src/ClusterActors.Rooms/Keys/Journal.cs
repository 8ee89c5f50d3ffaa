using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Keys;

/// <summary>A call that may have changed its room, so that each retry must repeat it.</summary>
/// <param name="Call">Names the call and its target in errors.</param>
/// <param name="SentAt">When it was first recorded, in Unix milliseconds.</param>
/// <param name="Delay">For how many milliseconds its run had been going by then.</param>
internal sealed record JournalChange(string Call, long SentAt, long Delay);

/// <summary>The alias that a nested call first had. A member that its JSON lacks, such as a time, can give a retry another one.</summary>
/// <param name="ByKey">The <see cref="JournalEntry.Id"/> that the call would have without an alias.</param>
/// <param name="Id">The <see cref="KeyAlias.Id"/>.</param>
internal sealed record JournalAlias(UInt128 ByKey, UInt128 Id);

/// <summary>What is known of one nested call. A later entry with the same id replaces it.</summary>
/// <param name="Id">A hash of the target, and of the call's alias or else its key. After a refusal, it is the refused try's id plus 1.</param>
/// <param name="Change"><see langword="null"/> if the call has certainly changed nothing.</param>
/// <param name="Reply">Its result or its refusal; <see langword="null"/> if it has neither.</param>
internal sealed record JournalEntry(UInt128 Id, JournalChange? Change, RoomReply? Reply)
{
    public JournalAlias? Alias { get; init; }

    /// <summary>Whether an equal call has come first, so that its key depends on the order of their starts.</summary>
    public bool FollowsEqual { get; init; }

    /// <summary>Whether its refusal may have ended a run, so that a retry sends it again if the recorded changes do not depend on it.</summary>
    public bool IsReopened { get; init; }

    /// <summary>When its reply has arrived; <see langword="null"/> if that was right after its start.</summary>
    public JournalOverlap? Overlap { get; init; }

    /// <summary>About how many bytes it has in the store.</summary>
    public int Bytes => (Alias is null ? 32 : 64) + (Change?.Call.Length ?? 0) + (Reply?.Json.Length ?? 0) + (Reply?.Error?.Length ?? 0);
}

/// <summary>The nested calls of all runs of one request or alarm, as the current run knows them (R20). It reads no clock and does no I/O.</summary>
internal sealed class Journal
{
    /// <summary>The limit for the entries with their replies.</summary>
    public const int MaxBytes = 8 * 1024 * 1024;

    // An entry must fit into a segment of keys.
    private const int MaxLookupBytes = 512 * 1024;

    private readonly Dictionary<UInt128, JournalEntry> _entries = [];
    private readonly Dictionary<UInt128, UInt128> _idsByKey = [];
    private readonly HashSet<UInt128> _unrepeated = [];

    // For each call of this run, the entry of its last try by that of its first.
    private readonly Dictionary<UInt128, UInt128> _lastTries = [];

    // The changes of the earlier runs. One can turn out to be a read, which a retry must still make before the later ones.
    private readonly HashSet<UInt128> _earlier = [];

    // The outcomes since the last change. They must be stored only if another change follows, which may depend on them.
    private readonly HashSet<UInt128> _recent = [];
    private readonly bool _isOrdered;
    private List<JournalEntry> _unsaved = [];
    private long _bytes;
    private long _lookupBytes;
    private int _changes;

    /// <param name="stored">The entries of the earlier runs, oldest first.</param>
    public Journal(IEnumerable<JournalEntry> stored)
    {
        foreach (var entry in stored)
        {
            Set(entry);
            _bytes += entry.Bytes;
        }

        _isOrdered = _entries.Values.Any(entry => entry is { FollowsEqual: true, Reply: null or { Status: RoomStatus.Done } });
        foreach (var entry in _entries.Values.Where(entry => entry.Change is not null))
        {
            _unrepeated.Add(entry.Id);
            _earlier.Add(entry.Id);
            LongestDelay = Math.Max(LongestDelay, entry.Change!.Delay);
        }
    }

    /// <summary>Whether a call of any run may have taken effect, or still may.</summary>
    public bool MayHaveEffects => _changes > 0;

    /// <summary>Whether the earlier runs have left changes.</summary>
    public bool IsOfRetry => _earlier.Count > 0;

    /// <summary>Whether this run has learnt more about the changes than was stored before it.</summary>
    public bool HasNews { get; private set; }

    /// <summary>The greatest <see cref="JournalChange.Delay"/> of the earlier runs.</summary>
    public long LongestDelay { get; }

    /// <summary>A change of an earlier run that this run has not repeated; <see langword="null"/> if there is none.</summary>
    public JournalChange? Unrepeated => _unrepeated.Count == 0 ? null : _entries[_unrepeated.First()].Change;

    /// <summary>Finds the earlier tries of a call by its alias or else by its key, as its target does.</summary>
    /// <returns>The key with the alias of the first try, and the call's entry without a change or a reply.</returns>
    public (CallKey Key, JournalEntry Entry) Identify(RoomKey target, CallKey key)
    {
        var byKey = KeyHashes.InJournal(target, key.Id);
        var own = key.Alias is { Id: var alias }
            ? new JournalEntry(KeyHashes.InJournal(target, alias), Change: null, Reply: null) { Alias = new JournalAlias(byKey, alias) }
            : new JournalEntry(byKey, Change: null, Reply: null);
        var first = _entries.GetValueOrDefault(own.Id) ?? _entries.GetValueOrDefault(_idsByKey.GetValueOrDefault(byKey, byKey)) ?? own;
        var id = NextTry(first.Id);
        return (key.WithAlias(first.Alias?.Id), new JournalEntry(id, Change: null, Reply: null) { Alias = id == first.Id ? first.Alias : null });
    }

    public JournalChange? ChangeOf(UInt128 id) => _entries.GetValueOrDefault(id)?.Change;

    /// <summary>Returns what a recorded reply must wait for. That is nothing unless a call has followed an equal one and was not refused.</summary>
    public JournalOverlap? OverlapOf(UInt128 id) => _isOrdered ? _entries[id].Overlap : null;

    /// <summary>Returns the recorded reply that a call gets; <see langword="null"/> if the call must be sent.</summary>
    /// <remarks>A read or a refusal holds only while a change is still to be repeated. After that, nothing that has happened depends on it.</remarks>
    public RoomReply? ReplyTo(UInt128 id) => _entries.GetValueOrDefault(id) switch
    {
        { Change: not null, Reply: { Status: RoomStatus.Done } result } => result,
        { Reply: { } reply } when _unrepeated.Count > (_unrepeated.Contains(id) ? 1 : 0) => reply,
        _ => null,
    };

    public bool IsReopened(UInt128 id) => _entries[id].IsReopened;

    /// <summary>Returns whether a retry will know the reply to a call.</summary>
    public bool KeepsReply(UInt128 id) => _entries.GetValueOrDefault(id) is { Reply: not null } entry && KeptOf(entry) == entry;

    /// <summary>Lets a retry send a call again if this was its last try, and it was refused for that reason.</summary>
    public void Reopen(UInt128 id, string reason)
    {
        if (_entries.GetValueOrDefault(id) is not { IsReopened: false, Reply: { Status: not RoomStatus.Done } refusal } entry)
            return;
        if (refusal.Error == reason && !_entries.ContainsKey(id + 1) && KeepsReply(id))
            (_entries[id], HasNews) = (entry with { IsReopened = true }, true);
    }

    /// <summary>Notes that this run has made a call.</summary>
    public void Repeat(UInt128 id) => _unrepeated.Remove(id);

    /// <summary>Records a new call that is about to leave, together with the outcomes so far.</summary>
    /// <returns>False if they do not fit.</returns>
    public bool TryBegin(JournalEntry entry)
    {
        List<JournalEntry> added = [.. _recent.Where(other => other != entry.Id).Select(other => _entries[other]), entry];
        var bytes = _bytes + added.Sum(each => (long)each.Bytes);
        if (bytes > MaxBytes)
            return false;
        Set(entry);
        _unsaved.AddRange(added);
        _recent.Clear();
        (_bytes, HasNews) = (bytes, true);
        return true;
    }

    /// <summary>Records the outcome of a call.</summary>
    public void End(JournalEntry entry)
    {
        HasNews |= ChangeOf(entry.Id) is not null && entry != _entries[entry.Id];
        Set(entry);
        _recent.Add(entry.Id);
    }

    /// <summary>Records a read of the store if it fits. A list can have any size, and must not keep its run from making changes.</summary>
    public void EndLookup(JournalEntry entry, byte[] result)
    {
        var fits = result.Length <= MaxLookupBytes && _lookupBytes + result.Length <= MaxBytes / 2;
        _lookupBytes += fits ? result.Length : 0;
        End(entry with { Reply = fits ? new RoomReply(Id: default, RoomStatus.Done, result) : null });
    }

    /// <summary>Returns the entries that must be stored before the recorded calls leave.</summary>
    public List<JournalEntry> TakeUnsaved()
    {
        var taken = _unsaved;
        _unsaved = [];
        return taken;
    }

    /// <summary>Returns all that a retry needs, once this run has ended. That is nothing if no room has changed.</summary>
    public List<JournalEntry> Summarize()
    {
        var needed = _entries.Values.Where(_ => MayHaveEffects).Select(KeptOf).OfType<JournalEntry>();

        // The targets still have the replies that do not fit.
        return needed.Sum(entry => (long)entry.Bytes) <= MaxBytes
            ? [.. needed]
            : [.. needed.Select(entry => _recent.Contains(entry.Id) ? entry with { Reply = null } : entry)];
    }

    // A try after a refusal has the same key, but an entry of its own. A retry must get that refusal too, because the calls in between depend on it.
    private UInt128 NextTry(UInt128 first)
    {
        if (!_lastTries.TryGetValue(first, out var last))
            return _lastTries[first] = first;
        if (_entries.GetValueOrDefault(last)?.Reply is not { Status: not RoomStatus.Done })
            return last;

        // After an immediate refusal, an equal parallel call looks like another try. It has no such entry, and gets the same refusal.
        return _lastTries[first] = _unrepeated.Count == 0 || _entries.ContainsKey(last + 1) ? last + 1 : last;
    }

    // A try after a refusal leaves at least an empty entry, so that a retry sends it and does not get that refusal again.
    private JournalEntry? KeptOf(JournalEntry entry)
    {
        if (entry.Change is not null || (entry.Reply is not null && PrecedesChange(entry.Id)))
            return entry;
        return _entries.ContainsKey(entry.Id - 1) ? new JournalEntry(entry.Id, Change: null, Reply: null) : null;
    }

    private bool PrecedesChange(UInt128 id) => !_recent.Contains(id) || _earlier.Contains(id);

    private void Set(JournalEntry entry)
    {
        _changes += (entry.Change is null ? 0 : 1) - (ChangeOf(entry.Id) is null ? 0 : 1);
        _entries[entry.Id] = entry;
        if (entry.Alias is { } alias)
            _idsByKey[alias.ByKey] = entry.Id;
    }
}
