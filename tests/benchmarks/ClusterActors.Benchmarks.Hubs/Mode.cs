namespace ClusterActors.Benchmarks.Hubs;

/// <summary>Who holds the connections of the fleet's hub, with the goals for that case as ratios to the peer.</summary>
/// <param name="Name">The argument that selects it.</param>
/// <param name="Call">The goal for the CPU per call.</param>
/// <param name="Memory">The goal for the memory per idle connection.</param>
/// <param name="Group">Returns the goal for the CPU per group message, from the group's size and the depth.</param>
internal sealed record Mode(string Name, double Call, double Memory, Func<int, int, double> Group)
{
    /// <summary>The built-in transport.</summary>
    public static readonly Mode Worker = new("worker", 0.65, 0.6, (_, _) => 0.5);

    /// <summary>Kestrel, with <c>AddSignalR().AddClusterActors()</c>.</summary>
    public static readonly Mode Application = new("application", 1.05, 1.1, (size, depth) => (size, depth) switch
    {
        (2, 1) => 0.7,
        (2, _) => 0.3,
        (_, 1) => 0.85,
        _ => 0.5,
    });

    /// <summary>An application with a room, for <see cref="LiveScenarios"/>.</summary>
    public static readonly Mode Live = Application with { Name = "live" };

    /// <summary>An application, as compared with one that does not measure its hubs.</summary>
    public static readonly Mode Measured = Application with { Call = 1.03 };

    public static readonly Mode Unmeasured = Application with { Name = "unmeasured" };

    /// <summary>An application with <c>MapRoomHub</c>, for <see cref="OfferScenarios"/>.</summary>
    public static readonly Mode Offers = Application with { Name = "offers" };

    public static readonly Mode[] All = [Application, Worker];

    /// <summary>Returns this mode with the goals against an earlier version, from which 5 % is noise.</summary>
    public Mode AgainstBaseline() => new(Name, 1.05, 1.05, (_, _) => 1.05);
}
