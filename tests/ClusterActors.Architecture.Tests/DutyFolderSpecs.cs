using ClusterActors.Architecture.Tests.Rules;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

public class DutyFolderSpecs
{
    private const string SampleRoot = "ClusterActors.Architecture.Tests.Samples";

    // The folders that serve another duty than their project's. Null marks code that composes a node.
    private static readonly Dictionary<string, string?> Duties = new()
    {
        ["Core"] = null,
        ["Core.Certificates"] = DutyFolderRule.Gateway,
        ["Manager.Links"] = DutyFolderRule.Gateway,
        ["Membership.Remote"] = DutyFolderRule.Gateway,
        ["Worker.Clients"] = DutyFolderRule.Gateway,
        ["Manager.Leadership"] = "Leadership",
        ["Worker.Exchange"] = "Exchange",
        ["Worker.Groups"] = "Groups",
        ["Worker.Metrics"] = "Metrics",
        ["Backup.LocalStores"] = "Replication",
        ["FleetStore.Partitions"] = "Replication",
    };

    private static readonly string[] Projects = [.. ProjectReferenceRule.Duties.Except(["ClusterActors.Store", "ClusterActors.Transport"])];

    private static readonly ILookup<string, string> Folders = SourceTree.Files
        .Where(file => Projects.Any(duty => $"{file.Folder}.".StartsWith($"{duty}.", StringComparison.Ordinal)))
        .Where(file => !file.Folder.Contains("PostgreSql", StringComparison.Ordinal))
        .SelectMany(file => SourceFileRule.TypesOf(file).Select(type => (type, file.Folder)))
        .ToLookup(each => each.type, each => each.Folder);

    [Fact]
    public void Duty_folders_use_no_wire_types_and_no_actors_of_other_duties()
    {
        Assert.Equal("Manager", DutyOf(Assemblies.Product.Single(type => type.Name == "ManagerActor")));
        Assert.Empty(DutyFolderRule.Violations(Assemblies.Product, DutyOf));
    }

    [Theory]
    [InlineData("System.Net.Sockets.Socket")] // a field
    [InlineData("ClusterActors.Protocol.Frames.SampleFrame")] // an argument of a generic return type
    [InlineData("ClusterActors.Protocol.Handshake.SampleHandshake")] // a parameter
    [InlineData("ClusterActors.Transport.SampleTransport")] // a call in a lambda
    public void The_rule_reports_a_duty_that_uses_wire_types(string used)
    {
        var violations = DutyFolderRule.Violations([Assemblies.Sample("ManagerThatSendsBytes")], DutyOfSample);

        Assert.Contains($"{SampleRoot}.Manager.ManagerThatSendsBytes uses {used}, which only the gateway may", violations);
    }

    [Fact]
    public void The_rule_reports_a_duty_that_uses_an_actor_of_another_duty() =>
        Assert.Equal(
            [$"{SampleRoot}.Manager.ManagerThatKnowsAnotherDuty uses the actor {SampleRoot}.Metrics.WellShapedActor of another duty"],
            DutyFolderRule.Violations([Assemblies.Sample("ManagerThatKnowsAnotherDuty")], DutyOfSample));

    [Theory]
    [InlineData("ManagerThatUsesMessages")]
    [InlineData("GatewayThatSendsBytes")]
    [InlineData("CompositionAtTheRoot")]
    [InlineData("WellShapedActor")]
    public void The_rule_accepts_allowed_dependencies(string sample) =>
        Assert.Empty(DutyFolderRule.Violations([Assemblies.Sample(sample)], DutyOfSample));

    private static string? DutyOf(TypeReference type) => Folders[$"{type.Namespace}.{type.Name.Split('`')[0]}"].FirstOrDefault()?.Split('.') switch
    {
        null or [_, _, "Hosting", ..] => null,
        [_, var project] => Duties.GetValueOrDefault(project, project),
        [_, var project, var folder, ..] => Duties.GetValueOrDefault($"{project}.{folder}", project),
        _ => null,
    };

    private static string? DutyOfSample(TypeReference type) =>
        type.Namespace.StartsWith($"{SampleRoot}.", StringComparison.Ordinal) ? type.Namespace[(SampleRoot.Length + 1)..] : null;
}
