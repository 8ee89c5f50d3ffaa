using System.ComponentModel;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>What IntelliSense offers to the author of a handler.</summary>
public class VisibleApiSpecs
{
    // The operator's client library, the client for hubs and the console are not referenced by a handler or its tests.
    private static readonly string[] NotReferenced = ["ClusterActors.Client", "ClusterActors.Node", "ClusterActors.SignalR.Client"];

    // A feature with a namespace of its own appears only after a using directive, and has its own limit.
    private static readonly Dictionary<string, int> Features = new() { ["ClusterActors.Rooms"] = 28, ["ClusterActors.SignalR"] = 8 };

    private static ILookup<string, string> ByFeature { get; } = Assemblies.Product
        .Where(type => !NotReferenced.Contains(type.Module.Assembly.Name.Name))
        .SelectMany(type => VisibleIn(type).Select(visible => (Feature: Features.ContainsKey(type.Namespace) ? type.Namespace : "", visible.Name)))
        .ToLookup(type => type.Feature, type => type.Name);

    private static IEnumerable<string> Visible => ByFeature[""];

    [Fact]
    public void The_number_of_visible_types_stays_within_its_limit() => Assert.All(ByFeature, types => Assert.True(
        types.Count() <= Features.GetValueOrDefault(types.Key, 65),
        $"Make new types internal, or mark them [EditorBrowsable(Never)]. Visible: {string.Join(", ", types)}"));

    [Theory]
    [InlineData("IAsyncBusinessHandler")]
    [InlineData("IBusinessHost")]
    [InlineData("IDataStore")]
    [InlineData("EntryCondition")]
    [InlineData("TestWorker")]
    public void The_types_that_a_handler_needs_are_visible(string type) => Assert.Contains(type, Visible);

    private static IEnumerable<TypeDefinition> VisibleIn(TypeDefinition type) =>
        (type.IsPublic || type.IsNestedPublic) && !type.CustomAttributes.Any(IsHiding) ? type.NestedTypes.SelectMany(VisibleIn).Prepend(type) : [];

    private static bool IsHiding(CustomAttribute attribute) =>
        attribute.AttributeType.Name == nameof(EditorBrowsableAttribute) && (int)attribute.ConstructorArguments[0].Value == (int)EditorBrowsableState.Never;
}
