namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>References point one way. A project that is not in the table is a violation too.</summary>
internal static class ProjectReferenceRule
{
    private const string WithoutPackages = "ClusterActors.Protocol";

    /// <summary>The projects that ship inside the package ClusterActors.Actors.</summary>
    public static readonly string[] Duties =
        Names("Abstractions Store Transport Core Gateway Manager Worker Replication Backup FleetStore Membership Rooms Rooms.Http");

    // A project may also use what its references use.
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["ClusterActors.Protocol"] = [],
        ["ClusterActors.Analyzers"] = [],
        ["ClusterActors.Store"] = Names("Protocol"),
        ["ClusterActors.Transport"] = [],
        ["ClusterActors.Client"] = Names("Protocol"),
        ["ClusterActors.Abstractions"] = Names("Protocol"),
        ["ClusterActors.Core"] = Names("Abstractions Store Transport"),
        ["ClusterActors.Gateway"] = Names("Core"),
        ["ClusterActors.Manager"] = Names("Gateway"),
        ["ClusterActors.Worker"] = Names("Manager"),
        ["ClusterActors.Replication"] = Names("Gateway"),
        ["ClusterActors.Backup"] = Names("Replication"),
        ["ClusterActors.FleetStore"] = Names("Manager Replication"),
        ["ClusterActors.Membership"] = Names("Manager"),
        ["ClusterActors.Rooms"] = Names("Membership"),
        ["ClusterActors.Rooms.Http"] = Names("Rooms"),
        ["ClusterActors.Actors"] = [.. Names("Analyzers Protocol"), .. Duties],
        ["ClusterActors.Rooms.PostgreSql"] = Names("Actors"),
        ["ClusterActors.PostgreSql"] = Names("Actors Rooms.PostgreSql"),
        ["ClusterActors.SignalR"] = Names("Actors"),
        ["ClusterActors.SignalR.Client"] = [],
        ["ClusterActors.Testing"] = Names("Actors"),
        ["ClusterActors.Web"] = Names("Actors Client"),
        ["ClusterActors.Node"] = Names("Actors Client PostgreSql SignalR Web"),
    };

    public static IReadOnlyList<string> Violations(IEnumerable<Project> projects) => [.. projects.SelectMany(Violations)];

    private static string[] Names(string shortNames) => [.. shortNames.Split(' ').Select(name => $"ClusterActors.{name}")];

    private static IEnumerable<string> Violations(Project project)
    {
        if (!Allowed.TryGetValue(project.Name, out var allowed))
            return [$"{project.Name} has no line in the table of references"];
        return project.Projects.Except(allowed).Select(other => $"{project.Name} references {other}")
            .Concat(project.Name == WithoutPackages
                ? project.Packages.Select(package => $"{project.Name} references package {package}")
                : []);
    }
}
