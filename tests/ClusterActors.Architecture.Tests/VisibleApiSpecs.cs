using System.ComponentModel;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>What IntelliSense and the API pages offer to users.</summary>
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

    [Theory]
    [InlineData("RoomPage`1")]
    [InlineData("ListedRoom`1")]
    [InlineData("GroupMember")]
    [InlineData("IMessageEncoder")]
    [InlineData("IRoomStore")]
    [InlineData("RoomKey")]
    [InlineData("StoredRoom")]
    [InlineData("AlarmEntry")]
    [InlineData("ScriptEndpoints")]
    public void The_types_that_an_application_calls_receives_or_implements_are_visible(string type) => Assert.Contains(type, Visible);

    [Theory]
    [InlineData("CommandSeq")]
    [InlineData("AuthorityOutcome")]
    [InlineData("ManagerAttempt")]
    public void The_plumbing_of_the_client_is_public_but_hidden(string name)
    {
        var type = Assemblies.Product.Single(each => each.FullName == $"ClusterActors.Client.{name}");

        Assert.True(type.IsPublic);
        Assert.Empty(VisibleIn(type));
    }

    private static IEnumerable<TypeDefinition> VisibleIn(TypeDefinition type) =>
        (type.IsPublic || type.IsNestedPublic) && !type.CustomAttributes.Any(IsHiding) ? type.NestedTypes.SelectMany(VisibleIn).Prepend(type) : [];

    private static bool IsHiding(CustomAttribute attribute) =>
        attribute.AttributeType.Name == nameof(EditorBrowsableAttribute) && (int)attribute.ConstructorArguments[0].Value == (int)EditorBrowsableState.Never;
}
