namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// Versions that Directory.Packages.props pins for packages of packages hold inside this repository only. A project outside of it that references
/// one of ours would get what those packages ask for themselves, and fail to load ours at run time. So a library names each pinned package itself,
/// or references a project that does. ClusterActors.Actors names them for its duties.
/// </summary>
internal static class PinnedPackageRule
{
    public static IReadOnlyList<string> Violations(IReadOnlyCollection<Project> projects)
    {
        var all = projects.ToDictionary(project => project.Name);
        return
        [
            .. from project in projects
               where !ProjectReferenceRule.Duties.Contains(project.Name)
               let named = Named(project, all).ToHashSet()
               from package in project.Pinned
               where !named.Contains(package)
               select $"{project.Name} needs {package} and does not reference it",
        ];
    }

    private static IEnumerable<string> Named(Project project, Dictionary<string, Project> all) =>
        project.Packages.Concat(project.Projects.SelectMany(other => Named(all[other], all)));
}
