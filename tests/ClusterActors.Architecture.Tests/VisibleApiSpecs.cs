using System.ComponentModel;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>What IntelliSense offers to the author of a handler.</summary>
public class VisibleApiSpecs
{
    // The operator's client library, the client for hubs and the console are not referenced by a handler or its tests.
    private static readonly string[] NotReferenced = ["ClusterActors.Client", "ClusterActors.Node", "ClusterActors.SignalR.Client"];

    private static IEnumerable<string> Visible => Assemblies.Product
        .Where(type => !NotReferenced.Contains(type.Module.Assembly.Name.Name))
        .SelectMany(VisibleIn)
        .Select(type => type.Name);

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
