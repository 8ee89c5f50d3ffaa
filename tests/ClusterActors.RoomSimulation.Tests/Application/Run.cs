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

    /// <summary>The step from which it is known to be durable; 0 if it is not.</summary>
    public long DurableSince { get; set; }

    public bool IsDurable => DurableSince != 0;

    /// <summary>Whether its caller has got <c>Retry</c>, which says that it never becomes durable.</summary>
    public bool WasDropped { get; set; }

    public override string ToString() => $"run {id} of {plan}";
}
