using System.Globalization;
using System.Text;
using Items = System.ArraySegment<ClusterActors.Rooms.Watching.JsonSlice>;

namespace ClusterActors.Rooms.Watching;

/// <summary>Finds the operations of a <see cref="RoomChange"/>. Values are equal if their JSON is, because one serializer has written both.</summary>
/// <remarks>The clients know no <c>move</c>, so a moved item is removed and added. The time is linear for each level of nesting.</remarks>
/// <param name="splices">Whether the reader can apply a <see cref="TextSplice"/>.</param>
internal sealed class JsonDiff(bool splices)
{
    /// <summary>How the items of two lists find each other. Each way handles what the one before has left.</summary>
    private enum Pairing
    {
        ByValue,
        ById,
        ByPosition,
    }

    // The operations in a value may be this much larger than its replacement, because a page keeps the parts that they leave alone.
    private const int SpareBytes = 128;

    // To put a member before another, a client may have to move all members of the object.
    private const long MaxMovedMembers = 1_000_000;

    // A list that gains or loses up to this many items at its ends is recognized without a search.
    private const int MaxShift = 16;

    // The names of a larger object are checked for duplicates with a hash set.
    private const int MaxPairwiseMembers = 24;

    private static readonly JsonSlice[] IdNames =
        Array.ConvertAll(["id", "Id", "key", "Key", "name", "Name"], name => JsonSlice.Of(Encoding.UTF8.GetBytes($"\"{name}\"")));

    private readonly JsonPatch _patch = new();
    private long _maxBytes;

    private static ReadOnlySpan<byte> SnapshotStart => """[{"op":"replace","path":"","value":"""u8;

    /// <summary>Whether it is better to replace the value that is being compared.</summary>
    private bool IsFull => _patch.Bytes > _maxBytes;

    /// <summary>Returns a patch, or a snapshot if that is smaller or there is no earlier value.</summary>
    public static byte[] Between(byte[]? before, byte[] after, bool splices = false) =>
        before is not null && HasParts(after) && PatchOf(JsonSlice.Of(before), JsonSlice.Of(after), splices) is var patch
        && patch.Length <= SnapshotStart.Length + after.Length
            ? patch
            : [.. SnapshotStart, .. after, .. "}]"u8];

    private static bool HasParts(byte[] json) => json is [(byte)'{' or (byte)'[' or (byte)'"', ..];

    private static byte[] PatchOf(JsonSlice before, JsonSlice after, bool splices)
    {
        var diff = new JsonDiff(splices);
        if (!before.Equals(after))
            diff.Change("", before, after);
        return diff._patch.ToJson();
    }

    private static string PathOf(string parent, string member) =>
        $"{parent}/{member.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}";

    private static string PathOf(string parent, int index) => string.Create(CultureInfo.InvariantCulture, $"{parent}/{index}");

    /// <summary>Whether JavaScript may sort a member with this name to the front of its object.</summary>
    private static bool IsNumber(string name) => name.Length > 0 && !name.AsSpan().ContainsAnyExceptInRange('0', '9');

    /// <summary>Whether JavaScript certainly does so.</summary>
    private static bool IsIndex(string name) => IsNumber(name) && name.Length < 10 && name is not ['0', _, ..];

    /// <summary>Whether each client can add a member at its place. Plain JSON Patch appends it, and metadata such as <c>$type</c> must be first.</summary>
    private static bool CanPlace(string name, string next) => !name.StartsWith('$') && (IsIndex(name) || !IsNumber(next));

    private static JsonSlice IdOf(JsonSlice item)
    {
        var id = item;
        var best = IdNames.Length;
        foreach (var member in item.IsObject ? item.Members() : [])
        {
            if (IdNames.AsSpan(0, best).IndexOf(member.Name) is >= 0 and var rank)
            {
                id = member.Value;
                best = rank;
            }
        }

        return id;
    }

    /// <summary>Whether two small objects have the same distinct names in the same order, as the values of one class do.</summary>
    private static bool HaveSameNames(JsonMember[] before, JsonMember[] after)
    {
        if (before.Length != after.Length || after.Length > MaxPairwiseMembers)
            return false;
        for (var index = 0; index < after.Length; index++)
        {
            for (var other = 0; other <= index; other++)
            {
                if (after[index].Name.Equals(before[other].Name) != (other == index))
                    return false;
            }
        }

        return true;
    }

    private static List<(int Before, int After)> PairsOf(JsonSlice[] before, JsonSlice[] after)
    {
        var common = CommonItems.Find(before, after, EqualityComparer<JsonSlice>.Default);
        if (before.Length != after.Length)
            return common;

        // Many rows of a grid are equal. Those that have changed must be compared with the ones that had their places.
        List<(int, int)> unmoved = [.. Enumerable.Range(0, after.Length).Where(index => before[index].Equals(after[index])).Select(index => (index, index))];
        return unmoved.Count >= common.Count ? unmoved : common;
    }

    /// <summary>Returns how many items of a list come before the start of another, if all the rest follow in that one too; otherwise 0.</summary>
    private static int ShiftOf(ReadOnlySpan<JsonSlice> list, ReadOnlySpan<JsonSlice> other)
    {
        for (var shift = 1; shift <= Math.Min(MaxShift, list.Length / 2); shift++)
        {
            if (other.StartsWith(list[shift..]))
                return shift;
        }

        return 0;
    }

    /// <summary>Adds the operations for two values that differ.</summary>
    /// <remarks>Each value has its own byte budget, so its operations do not depend on the rest of the patch. <see cref="DiffCache"/> needs that.</remarks>
    private void Change(string path, JsonSlice before, JsonSlice after)
    {
        // Views that are equal as a whole already share their patch (TopicVersion).
        var cache = path.Length > 0 && after.Bytes.Length >= DiffCache.MinBytes ? DiffCache.Current : null;
        if (cache?.Find((path, splices), before, after) is { } operations)
        {
            foreach (var operation in operations)
                _patch.Add(operation);
            return;
        }

        var replacement = new PatchOperation("replace", path, after);
        var count = _patch.Count;
        var outerMaxBytes = _maxBytes;
        _maxBytes = _patch.Bytes + replacement.Bytes + SpareBytes;
        if (!TryChangeInside(path, before, after) || IsFull)
        {
            _patch.Truncate(count);
            _patch.Add(replacement);
        }

        _maxBytes = outerMaxBytes;
        cache?.Store((path, splices), before, after, _patch.CopyAfter(count));
    }

    private bool TryChangeInside(string path, JsonSlice before, JsonSlice after)
    {
        if (before.IsObject && after.IsObject)
            return TryChangeObject(path, before.Members().ToArray(), after.Members().ToArray());
        if (before.IsList && after.IsList)
            ChangeList(path, before.Items().ToArray(), after.Items().ToArray());
        else if (before.IsText && before.Bytes[..^1] is var start && after.Bytes.StartsWith(start))
            _patch.Add(new("append", path, after) { Known = start.Length });
        else if (splices && TextSplice.Between(before, after) is { } splice)
            _patch.Add(new("splice", path) { Splice = splice });
        else
            return false;
        return true;
    }

    private bool TryChangeObject(string path, JsonMember[] before, JsonMember[] after)
    {
        if (!HaveSameNames(before, after))
            return TryChangeMembers(path, before, after);
        for (var index = 0; index < after.Length && !IsFull; index++)
        {
            if (!before[index].Value.Equals(after[index].Value))
                Change(PathOf(path, after[index].Name.ReadText()), before[index].Value, after[index].Value);
        }

        return true;
    }

    /// <summary>Changes an object so that its members end up in the new order. A member that has moved is removed and added.</summary>
    private bool TryChangeMembers(string path, JsonMember[] before, JsonMember[] after)
    {
        var oldNames = Array.ConvertAll(before, member => member.Name.ReadText());
        var names = Array.ConvertAll(after, member => member.Name.ReadText());
        if (oldNames.ToHashSet(StringComparer.Ordinal).Count < before.Length || names.ToHashSet(StringComparer.Ordinal).Count < after.Length)
            return false;
        var kept = oldNames.AsSpan().SequenceEqual(names)
            ? [.. Enumerable.Range(0, names.Length).Select(index => (index, index))]
            : CommonItems.Find(oldNames, names, StringComparer.Ordinal);
        foreach (var name in oldNames.Except(kept.Select(pair => oldNames[pair.Before]), StringComparer.Ordinal).TakeWhile(_ => !IsFull))
            _patch.Add(new("remove", PathOf(path, name)));

        var passed = 0;
        var moved = 0L;
        for (var index = 0; index < after.Length && !IsFull; index++)
        {
            var next = passed < kept.Count ? names[kept[passed].After] : null;
            if (next == names[index])
            {
                var old = before[kept[passed++].Before].Value;
                if (!old.Equals(after[index].Value))
                    Change(PathOf(path, next), old, after[index].Value);
                continue;
            }

            if (next is not null && (!CanPlace(names[index], next) || (moved += after.Length) > MaxMovedMembers))
                return false;
            _patch.Add(new("add", PathOf(path, names[index]), after[index].Value) { Before = next });
        }

        return true;
    }

    private void ChangeList(string path, JsonSlice[] before, JsonSlice[] after)
    {
        var start = 0;
        var end = 0;
        var shorter = Math.Min(before.Length, after.Length);
        while (start < shorter && before[start].Equals(after[start]))
            start++;
        while (start + end < shorter && before[^(end + 1)].Equals(after[^(end + 1)]))
            end++;
        Items oldItems = new Items(before)[start..^end], items = new Items(after)[start..^end];
        if (!TryShift(path, oldItems, items))
            ChangeItems(path, oldItems, items, Pairing.ByValue);
    }

    /// <summary>Changes a list that has gained items at one end and lost some at the other, as a list of the latest events does.</summary>
    private bool TryShift(string path, Items before, Items after)
    {
        // Equal rows of a grid would look like a shift.
        var middle = Math.Min(before.Count, after.Count) / 2;
        if (middle < 2 || before[middle].Equals(after[middle]))
            return false;
        var added = ShiftOf(after, before);
        var removed = added > 0 ? 0 : ShiftOf(before, after);
        if (added + removed == 0)
            return false;
        var kept = added > 0 ? after.Count - added : before.Count - removed;
        ChangeByPosition(path, before[..removed], after[..added]);
        ChangeByPosition(path, before[(removed + kept)..], after[(added + kept)..]);
        return true;
    }

    /// <summary>Changes a part of a list. The earlier parts are done, so an index in the new list is also the one in the reader's.</summary>
    private void ChangeItems(string path, Items before, Items after, Pairing pairing)
    {
        if (pairing == Pairing.ByPosition || before.Count * (long)after.Count <= 1)
        {
            ChangeByPosition(path, before, after);
            return;
        }

        var pairs = pairing == Pairing.ByValue ? PairsOf([.. before], [.. after]) : PairsOf([.. before.Select(IdOf)], [.. after.Select(IdOf)]);
        var oldStart = 0;
        var start = 0;
        foreach (var (oldIndex, index) in pairs.TakeWhile(_ => !IsFull))
        {
            ChangeItems(path, before[oldStart..oldIndex], after[start..index], pairing + 1);
            ChangeByPosition(path, before.Slice(oldIndex, 1), after.Slice(index, 1));
            oldStart = oldIndex + 1;
            start = index + 1;
        }

        if (!IsFull)
            ChangeItems(path, before[oldStart..], after[start..], pairing + 1);
    }

    private void ChangeByPosition(string path, Items before, Items after)
    {
        for (var index = 0; index < Math.Max(before.Count, after.Count) && !IsFull; index++)
        {
            if (index >= before.Count)
                _patch.Add(new("add", PathOf(path, after.Offset + index), after[index]));
            else if (index >= after.Count)
                _patch.Add(new("remove", PathOf(path, after.Offset + after.Count)));
            else if (!before[index].Equals(after[index]))
                Change(PathOf(path, after.Offset + index), before[index], after[index]);
        }
    }
}
