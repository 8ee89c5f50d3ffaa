using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>A room's state as JSON, which shows whether a turn has changed it in place.</summary>
/// <param name="Check">The check that has taken it. A hot reload replaces that.</param>
/// <param name="Json">The state.</param>
internal sealed record StateSnapshot(ChangeCheck Check, byte[] Json)
{
    /// <summary>The fields of that state; <see langword="null"/> if it is small, or has parts that a walk cannot see.</summary>
    public FieldTrail? Trail { get; init; }
}

/// <summary>Finds the changes in place in the states of one mutable type. That costs one serialization or one walk. Thread-safe.</summary>
/// <param name="contract">Writes the states as a save does.</param>
/// <param name="mayVary">Whether equal states may have different JSON, as with a property that reads a clock, or a converter that encrypts.</param>
internal sealed class ChangeCheck(JsonTypeInfo contract, bool mayVary)
{
    // A smaller state is serialized in a few microseconds, and most rooms need no memory for a trail.
    private const int MinTrailedBytes = 2048;

    private readonly ValueComparer _comparer = new(contract.Options, comparesCopies: true);
    private readonly FieldWalks _walks = new();

    /// <summary>Returns the snapshot of a state whose JSON is known.</summary>
    /// <param name="state">The state.</param>
    /// <param name="json">Its JSON.</param>
    /// <param name="earlier">A snapshot that is no longer needed, and whose memory the new one takes over.</param>
    public StateSnapshot Keep(object state, byte[] json, StateSnapshot? earlier)
    {
        var trail = json.Length < MinTrailedBytes ? null : earlier?.Trail ?? new FieldTrail(_walks);
        return new(this, json) { Trail = trail?.TryRecord(state, maxBytes: 4 * json.Length) == true ? trail : null };
    }

    /// <param name="state">The state.</param>
    /// <param name="likely">JSON that is in memory anyway. If it is equal, the snapshot shares it.</param>
    /// <returns><see langword="null"/> if the state cannot be serialized, which its save reports.</returns>
    public StateSnapshot? Take(object state, byte[]? likely)
    {
        try
        {
            var json = JsonText.Compact(JsonSerializer.SerializeToUtf8Bytes(state, contract));
            return new(this, likely is not null && json.AsSpan().SequenceEqual(likely) ? likely : json);
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The properties and converters of the type can throw anything.
            return null;
        }
    }

    /// <summary>Whether a state differs from an earlier one.</summary>
    /// <param name="before">The earlier state.</param>
    /// <param name="after">The state, taken with that JSON as the likely one.</param>
    public bool Differs(StateSnapshot before, StateSnapshot? after) => after?.Json != before.Json && (!mayVary || FindMember(before, after) is not null);

    /// <summary>Returns the first changed member, such as <c>State.Items</c>; <see langword="null"/> if there is none.</summary>
    public string? FindMember(StateSnapshot before, StateSnapshot? after)
    {
        try
        {
            return after is null ? "State" : _comparer.Compare(Read(after), Read(before)) is { } difference ? $"State{difference.Path}" : null;
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The save of such a state fails with the reason.
            return "State";
        }
    }

    private object? Read(StateSnapshot snapshot) => JsonSerializer.Deserialize(snapshot.Json, contract);
}
