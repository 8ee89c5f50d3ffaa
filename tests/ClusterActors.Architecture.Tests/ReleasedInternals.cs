namespace ClusterActors.Architecture.Tests;

/// <summary>Internal types and members that released programs name, so that they must keep their names.</summary>
internal static class ReleasedInternals
{
    /// <summary>
    /// What the releases of ClusterActors.SignalR and ClusterActors.Rooms.PostgreSql use, as the assembly and the full name.
    /// Both run with a newer main package, and a handler that is loaded by path brings its own copies.
    /// </summary>
    public static IReadOnlyList<string> UsedByPackages { get; } = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "ReleasedInternals.txt"));

    /// <summary>The full names of such types, and of those that Akka settings name.</summary>
    public static IReadOnlySet<string> Types { get; } = UsedByPackages.Select(line => line.Split(' ')[1].Split('/')[0])
        .Concat(Assemblies.ModuleOf("ClusterActors.Actors").ExportedTypes.Select(type => type.FullName))
        .Append("ClusterActors.Actors.Hosting.SleepingScheduler")
        .ToHashSet();
}
