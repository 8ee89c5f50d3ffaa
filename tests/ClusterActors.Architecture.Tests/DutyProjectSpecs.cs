using System.Reflection;
using System.Runtime.CompilerServices;
using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

/// <summary>The duties are projects of their own, and users see them as the one package ClusterActors.Actors.</summary>
public class DutyProjectSpecs
{
    private const string Package = "ClusterActors.Actors";

    public static TheoryData<string> Duties => [.. ProjectReferenceRule.Duties];

    [Theory]
    [MemberData(nameof(Duties))]
    public void The_package_depends_on_every_package_that_a_duty_needs(string duty)
    {
        var all = SourceTree.Projects.ToDictionary(project => project.Name);

        Assert.Contains(duty, all[Package].Projects);
        Assert.Empty(all[duty].Packages.Except(all[Package].Packages).Except(all["ClusterActors.Transport"].Packages));
    }

    [Fact]
    public void Every_public_type_of_a_duty_is_forwarded_from_the_package_assembly()
    {
        var forwarded = Assemblies.ModuleOf(Package).ExportedTypes.Select(type => type.FullName);

        // The package assembly must not name types that need ASP.NET Core, and it has never contained any.
        var moved = ProjectReferenceRule.Duties.Except(["ClusterActors.Rooms.Http"])
            .SelectMany(duty => Assemblies.ModuleOf(duty).Types).Where(type => type.IsPublic).Select(type => type.FullName).ToArray();

        Assert.NotEmpty(moved);
        Assert.Empty(moved.Except(forwarded));
    }

    [Theory]
    [InlineData("ClusterActors.Actors.DutySupervision")]
    [InlineData("ClusterActors.Actors.Hosting.GuardianSupervision")]
    [InlineData("ClusterActors.Actors.Hosting.ThreadDispatcherConfigurator")]
    [InlineData("ClusterActors.Actors.Logs.ConsoleLogger")]
    [InlineData("ClusterActors.Actors.Logs.HostLogger")]
    [InlineData("ClusterActors.Actors.Logs.JsonLogger")]
    [InlineData("ClusterActors.Actors.Logs.LogFormatter")]
    public void A_type_that_Akka_settings_name_resolves_in_the_package_assembly(string type) => Assert.NotNull(Type.GetType($"{type}, {Package}"));

    // A handler that is loaded by path brings its own ClusterActors.SignalR, which may be that of version 0.7.
    [Theory]
    [InlineData("Hosting.BusinessHost", "Moves")]
    [InlineData("Worker.ClientRequest", "Http")]
    [InlineData("Worker.Commands.MoveProgress", "IsPaced")]
    [InlineData("Worker.HttpOpening", "IsEncrypted")]
    [InlineData("Worker.HttpOpening", "IsFromUnlistedPage")]
    [InlineData("Worker.HttpOpening", "NegotiatedPath")]
    [InlineData("Worker.HttpOpening", "Query")]
    public void An_internal_property_that_the_released_hub_package_reads_still_resolves(string type, string property) => Assert.NotNull(
        Type.GetType($"{Package}.{type}, {Package}", throwOnError: true)!.GetProperty(property, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic));

    [Fact]
    public void The_internals_that_released_hub_packages_use_still_exist_and_are_visible_to_them()
    {
        Assert.Empty(ReleasedInternals.UsedByPackages.Except(Assemblies.Product.SelectMany(ReleasedInternals.NamesIn)));

        // Only room stores use the transport.
        Assert.All(ReleasedInternals.UsedByPackages.Select(line => line.Split(' ')[0]).Except(["ClusterActors.Transport"]), project => Assert.Contains(
            Assembly.Load(project).GetCustomAttributes<InternalsVisibleToAttribute>(), grant => grant.AssemblyName == "ClusterActors.SignalR"));
    }

    [Theory]
    [InlineData("ClusterActors.Core")]
    [InlineData("ClusterActors.Rooms")]
    [InlineData("ClusterActors.Transport")]
    public void The_internals_that_released_room_stores_use_are_visible_to_them(string project) => Assert.Contains(
        Assembly.Load(project).GetCustomAttributes<InternalsVisibleToAttribute>(), grant => grant.AssemblyName == "ClusterActors.Rooms.PostgreSql");

    [SkippableTheory]
    [Trait("Category", "Slow")]
    [InlineData("ClusterActors.SignalR")]
    [InlineData("ClusterActors.Rooms.PostgreSql")]
    public void The_internals_that_the_last_release_uses_are_listed(string package)
    {
        var release = Environment.GetEnvironmentVariable("CLUSTERACTORS_PREVIOUS_RELEASE");
        Skip.If(string.IsNullOrEmpty(release), "needs CLUSTERACTORS_PREVIOUS_RELEASE");
        using var folder = new ProgramFolder(Path.Combine(release, "src", package, "bin/Debug/net10.0"));

        var used = ReleasedInternals.UsedBy(package, folder).ToList();

        var missing = used.Except(ReleasedInternals.UsedByPackages).Order(StringComparer.Ordinal).ToList();
        Assert.NotEmpty(used);
        Assert.True(missing.Count == 0, $"Add these lines to ReleasedInternals.txt:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void A_type_that_moved_to_Replication_resolves_in_the_assembly_of_version_0_8() =>
        Assert.NotNull(Type.GetType("ClusterActors.Actors.Backup.OriginStatusTable, ClusterActors.Backup"));
}
