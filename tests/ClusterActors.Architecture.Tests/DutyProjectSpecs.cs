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
}
