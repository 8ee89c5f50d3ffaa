namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>The view of every room.</summary>
/// <param name="Runs">The last few runs that have saved it, oldest first.</param>
/// <param name="Secrets">What only this viewer may see.</param>
internal sealed record Sight(int[] Runs, Dictionary<string, int> Secrets)
{
    /// <summary>The viewer that several users share.</summary>
    public const string Team = "team";

    /// <summary>Makes the view larger than its patches. Otherwise a page would get only snapshots.</summary>
    public string Padding { get; } = new('x', 200);

    // Some states have no secret, so the views of different viewers become equal, are shared, and differ again.
    public static Sight Of(int[] runs, string? viewer) =>
        new(runs, runs is [.., var last] && last % 4 != 0 ? new() { [viewer ?? "anonymous"] = last } : []);
}
