using System.ComponentModel;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>What IntelliSense offers to the author of a handler.</summary>
public class VisibleApiSpecs
{
    // The operator's client library and the console are not referenced by a handler or its tests.
    private static readonly string[] NotReferenced = ["ClusterActors.Client", "ClusterActors.Node"];

    private static string[] Visible { get; } =
    [
        .. Assemblies.Product.Where(type => !NotReferenced.Contains(type.Module.Assembly.Name.Name)).SelectMany(VisibleIn).Select(type => type.Name),
    ];

    [Fact]
    public void At_most_60_types_are_visible() =>
        Assert.True(Visible.Length <= 60, $"Make new types internal, or mark them [EditorBrowsable(Never)]. Visible: {string.Join(", ", Visible)}");

    [Theory]
    [InlineData("IAsyncBusinessHandler")]
    [InlineData("IBusinessHost")]
    [InlineData("IDataStore")]
    [InlineData("EntryCondition")]
    [InlineData("TestWorker")]
    public void What_a_handler_needs_is_visible(string type) => Assert.Contains(type, Visible);

    private static IEnumerable<TypeDefinition> VisibleIn(TypeDefinition type) =>
        (type.IsPublic || type.IsNestedPublic) && !type.CustomAttributes.Any(IsHiding) ? type.NestedTypes.SelectMany(VisibleIn).Prepend(type) : [];

    private static bool IsHiding(CustomAttribute attribute) =>
        attribute.AttributeType.Name == nameof(EditorBrowsableAttribute) && (int)attribute.ConstructorArguments[0].Value == (int)EditorBrowsableState.Never;
}
