using System.Collections.Immutable;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>One execution of a <see cref="Plan"/> that has called <c>Save</c>. States, replies, views, entries and rows carry its id.</summary>
internal sealed class Run(int id, Plan plan, Run? previous, long step)
{
    public int Id => id;

    public Plan Plan => plan;

    /// <summary>The run whose state it has changed; <see langword="null"/> for the initial state.</summary>
    public Run? Previous => previous;

    /// <summary>The step of the scheduler in which it ran.</summary>
    public long Step => step;

    /// <summary>The time on its instance's clock, in Unix milliseconds.</summary>
    public required long Time { get; init; }

    /// <summary>The users without access in its state.</summary>
    public required string[] Banned { get; init; }

    /// <summary>The number of the history's last entry before its own.</summary>
    public required long LastEntry { get; init; }

    /// <summary>The entry that it has edited; 0 for none.</summary>
    public long Edited => plan.Edits == 0 || LastEntry == 0 ? 0 : 1 + (plan.Edits % LastEntry);

    /// <summary>The run that has put each row that the room has after this one.</summary>
    public ImmutableDictionary<string, int> Rows { get; } = plan.RowChanges.Aggregate(
        previous?.Rows ?? [],
        (rows, change) => change.Key.Length == 0 ? rows.Clear() : change.Padding == 0 ? rows.Remove(change.Key) : rows.SetItem(change.Key, id));

    /// <summary>The step from which it is known to be durable; 0 if it is not.</summary>
    public long DurableSince { get; set; }

    public bool IsDurable => DurableSince != 0;

    /// <summary>Whether its caller has got <c>Retry</c>, which says that it never becomes durable.</summary>
    public bool WasDropped { get; set; }

    /// <summary>Describes how rows differ from those after a run; <see langword="null"/> if they do not.</summary>
    public static string? Differences(IReadOnlyDictionary<string, int> rows, Run? run)
    {
        var expected = run?.Rows ?? [];
        var differences = rows.Keys.Union(expected.Keys).Order(StringComparer.Ordinal)
            .Where(key => rows.GetValueOrDefault(key) != expected.GetValueOrDefault(key))
            .Select(key => $"{key} is from run {rows.GetValueOrDefault(key)} instead of {expected.GetValueOrDefault(key)}");
        return string.Join(", ", differences) is { Length: > 0 } text ? text : null;
    }

    public override string ToString() => $"run {id} of {plan}";
}
