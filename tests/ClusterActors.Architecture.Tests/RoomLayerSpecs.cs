using ClusterActors.Architecture.Tests.Rules;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

public class RoomLayerSpecs
{
    private const string Project = "ClusterActors.Rooms";

    // Five groups of layers, from the lowest to the highest. src/ClusterActors.Rooms/README.md describes the folders.
    private static readonly string[][] Foundation = [["Primitives", "Time"], ["Api"], ["Classes"], ["Json"]];
    private static readonly string[][] Data = [["Records"], ["Requests"], ["Storage"]];
    private static readonly string[][] Services = [["Types"], ["Telemetry"], ["Calls"], ["Context"]];

    private static readonly string[][] Features =
    [
        ["Access", "Alarms", "History", "Jobs", "Keys", "OneWay", "Projections", "Subscribers", "Tables", "Watching"],
        ["Memory", "Turns"],
        ["Features"],
    ];

    private static readonly string[][] Runtime = [["Dispatch"], ["Lifecycle"], ["Operations"], ["Sharding"], ["Hosting"]];
    private static readonly string[][] Layers = [.. Foundation, .. Data, .. Services, .. Features, .. Runtime];

    private static readonly SourceFile[] Files = [.. SourceTree.Files.Where(file => PartsOf(file)[1] == Project)];
    private static readonly TypeDefinition[] Types = [.. Assemblies.ModuleOf(Project).Types];

    // The folder decides, because a public or released type keeps its namespace.
    private static readonly Dictionary<string, string> Folders =
        Files.SelectMany(SourceFileRule.TypesOf, (file, type) => (type, FolderOf(file))).Distinct().ToDictionary();

    private static readonly LayerRule Rule = new(Layers, type => Folders.GetValueOrDefault(type.FullName.Split('`')[0]));

    [Fact]
    public void Each_folder_is_in_one_layer() => Assert.Equal(Files.Select(FolderOf).Distinct().Order(), Layers.SelectMany(layer => layer).Order());

    [Fact]
    public void Types_use_only_their_own_folder_and_lower_layers()
    {
        Assert.Equal(("Hosting", "Features"), (Folders["ClusterActors.Rooms.Hosting.RoomRuntime"], Folders["ClusterActors.Rooms.Features.RoomRef"]));
        Assert.Empty(Rule.Violations(Types));
    }

    [Fact]
    public void Files_use_only_the_constants_of_their_own_folder_and_lower_layers() =>
        Assert.Empty(Files.SelectMany(file => Rule.ConstantViolations(file, FolderOf(file), Types)));

    [Fact]
    public void The_rule_reports_a_use_of_a_higher_layer_and_of_the_same_layer()
    {
        TypeDefinition[] runner = [TypeNamed("JobRunner")];
        LayerRule Moved(string folder) => new(Layers, type => type.Name switch { "JobRunner" => "Jobs", "JobQueue" => folder, _ => null });

        Assert.Empty(Moved("Context").Violations(runner));
        Assert.Equal(["Jobs/JobRunner uses Alarms/JobQueue, which is not in a lower layer"], Moved("Alarms").Violations(runner));
        Assert.Equal(["Jobs/JobRunner uses Hosting/JobQueue, which is not in a lower layer"], Moved("Hosting").Violations(runner));
    }

    [Fact]
    public void The_rule_reports_a_constant_of_a_higher_layer_except_in_a_comment()
    {
        var file = new SourceFile("Cart.cs", "// See ShardedRooms.Role.\nvar limit = RoomRef.MaxCallers + RoomNames.MaxIdBytes;\n");

        Assert.Equal(["Jobs/Cart.cs uses Features/RoomRef, which is not in a lower layer"], Rule.ConstantViolations(file, "Jobs", Types));
    }

    private static string[] PartsOf(SourceFile file) => file.Path.Split('/', '\\');

    private static string FolderOf(SourceFile file) => PartsOf(file)[2];

    private static TypeDefinition TypeNamed(string name) => Types.Single(type => type.Name == name);
}
