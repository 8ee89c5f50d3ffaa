using Mono.Cecil;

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

    /// <summary>Lists a type and its members in the format of <see cref="UsedByPackages"/>.</summary>
    public static IEnumerable<string> NamesIn(TypeDefinition type) => type.Methods.Concat<IMemberDefinition>(type.Fields).Append(type)
        .Select(member => $"{type.Module.Assembly.Name.Name} {member.FullName}")
        .Concat(type.NestedTypes.SelectMany(NamesIn));

    /// <summary>Lists the internals of other projects that a package uses, in the same format.</summary>
    public static IEnumerable<string> UsedBy(string package, ProgramFolder folder) =>
        from reference in folder.ReferencesOf(package)
        let member = reference.Resolve()
        let assembly = (member as MemberReference)?.Module.Assembly.Name.Name ?? ""
        where assembly != package && assembly.StartsWith("ClusterActors.", StringComparison.Ordinal) && IsInternal(member)
        select $"{assembly} {member.FullName}";

    private static bool IsInternal(IMemberDefinition? member) => member switch
    {
        null => false,
        TypeDefinition { IsPublic: false, IsNestedPublic: false } or MethodDefinition { IsPublic: false, IsFamily: false } => true,
        FieldDefinition { IsPublic: false, IsFamily: false } => true,
        _ => IsInternal(member.DeclaringType),
    };
}
