using System.Text.RegularExpressions;
using ClusterActors.Architecture.Tests.Rules;
using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

/// <summary>The duties are projects of their own, and users see them as the one package ClusterActors.Actors.</summary>
public partial class DutyProjectSpecs
{
    private const string Package = "ClusterActors.Actors";

    public static TheoryData<string> Duties => [.. ProjectReferenceRule.Duties];

    [Theory]
    [MemberData(nameof(Duties))]
    public void The_package_depends_on_every_package_that_a_duty_needs(string duty)
    {
        var all = SourceTree.Projects.ToDictionary(project => project.Name);

        Assert.Contains(duty, all[Package].Projects);
        Assert.Empty(all[duty].Packages.Except(all[Package].Packages));
    }

    [Fact]
    public void Every_type_that_the_Akka_settings_name_resolves()
    {
        var settings = File.ReadAllText(Path.Combine(Repository.Root, "src/ClusterActors.Core/reference-akka.hocon"));
        var names = TypeName().Matches(settings).Select(match => match.Value).ToArray();

        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.NotNull(Type.GetType(name)));
    }

    [GeneratedRegex(@"ClusterActors[\w.]+, ClusterActors[\w.]+")]
    private static partial Regex TypeName();
}
