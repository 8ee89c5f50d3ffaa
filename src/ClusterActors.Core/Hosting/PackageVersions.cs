using System.Reflection;
using System.Runtime.Loader;
using ClusterActors.Actors;

namespace ClusterActors.Core.Hosting;

/// <summary>Refuses a program that mixes versions of the packages that use each other's internals.</summary>
/// <remarks>
/// The build checks the same list in ClusterActors.Protocol.targets, but cannot see files that are copied or referenced by path.
/// A handler that is loaded by path gets the node's assemblies, whatever version it was built with.
/// </remarks>
internal static class PackageVersions
{
    private static readonly string[] Coupled =
    [
        "ClusterActors.Actors", "ClusterActors.Client", "ClusterActors.PostgreSql", "ClusterActors.Protocol", "ClusterActors.Rooms.PostgreSql",
        "ClusterActors.SignalR", "ClusterActors.Testing", "ClusterActors.Web",
    ];

    /// <summary>Checks the assemblies that are loaded so far.</summary>
    /// <exception cref="StartupException">One of them has another version.</exception>
    public static void Check()
    {
        var own = typeof(PackageVersions).Assembly;
        Check(own.GetName().Version!, AssemblyLoadContext.GetLoadContext(own)!.Assemblies.Select(assembly => assembly.GetName()));
    }

    /// <inheritdoc cref="Check()"/>
    public static void Check(Version own, IEnumerable<AssemblyName> loaded)
    {
        var others = loaded.Where(name => Coupled.Contains(name.Name) && name.Version != own).Select(name => $"{name.Name} {name.Version?.ToString(3)}");
        if (string.Join(", ", others) is { Length: > 0 } mixed)
        {
            throw new StartupException(
                $"{mixed} cannot run with ClusterActors {own.ToString(3)}. Update all ClusterActors packages to one version, and build the application again.");
        }
    }
}
