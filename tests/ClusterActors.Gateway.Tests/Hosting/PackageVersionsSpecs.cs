using System.Reflection;
using ClusterActors.Actors;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway.Tests.Hosting;

public class PackageVersionsSpecs
{
    [Fact]
    public void Only_the_packages_that_use_internals_must_have_the_version_of_the_node()
    {
        string[] older = ["ClusterActors.SignalR", "ClusterActors.SignalR.Client", "ClusterActors.Web", "Shop"];
        var loaded = older.Select(name => new AssemblyName($"{name}, Version=0.9.0.0")).Append(new AssemblyName("ClusterActors.Client, Version=1.2.3.0"));

        var refusal = Assert.Throws<StartupException>(() => PackageVersions.Check(new Version(1, 2, 3, 0), loaded));

        Assert.StartsWith(
            "ClusterActors.SignalR 0.9.0, ClusterActors.Web 0.9.0 cannot run with ClusterActors 1.2.3. Update all", refusal.Message, StringComparison.Ordinal);
    }
}
