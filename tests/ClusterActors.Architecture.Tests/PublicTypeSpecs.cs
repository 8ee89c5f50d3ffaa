using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

public class PublicTypeSpecs
{
    /// <summary>A type should be public only if the manual shows it, or the signature of such a type needs it.</summary>
    [Fact]
    public void The_public_types_are_those_of_the_list() => Recording.Compare(
        "tests/ClusterActors.Architecture.Tests/PublicTypes.txt",
        string.Join('\n', Assemblies.Product.Where(type => type.IsPublic)
            .Select(type => $"{type.Module.Assembly.Name.Name} {type.FullName}").Order(StringComparer.Ordinal)));
}
