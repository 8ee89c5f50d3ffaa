using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>Internal types and members that released programs name, so that they must keep their names.</summary>
internal static class ReleasedInternals
{
    /// <summary>What ClusterActors.SignalR 0.8 to 0.12 use, as the assembly and the full name. A handler that is loaded by path brings its own copy.</summary>
    public static IReadOnlyList<string> UsedByHubs { get; } = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "ReleasedInternals.txt"));

    /// <summary>The full names of such types, and of those that Akka settings name.</summary>
    public static IReadOnlySet<string> Types { get; } = UsedByHubs.Select(line => line.Split(' ')[1].Split('/')[0])
        .Concat(Assemblies.ModuleOf("ClusterActors.Actors").ExportedTypes.Select(type => type.FullName))
        .Append("ClusterActors.Actors.Hosting.SleepingScheduler")
        .ToHashSet();

    /// <summary>Lists a type and its members in the format of <see cref="UsedByHubs"/>.</summary>
    public static IEnumerable<string> NamesIn(TypeDefinition type) => type.Methods.Concat<IMemberDefinition>(type.Fields).Append(type)
        .Select(member => $"{type.Module.Assembly.Name.Name} {member.FullName}")
        .Concat(type.NestedTypes.SelectMany(NamesIn));
}
