using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

public class NamespaceSpecs
{
    [Fact]
    public void Internal_types_have_the_namespace_of_their_project_and_folder()
    {
        var named = Assemblies.Product.Where(type => type.IsPublic).Select(type => type.FullName);

        var violations = NamespaceRule.Violations(SourceTree.Files, named.Select(name => name.Split('`')[0]).ToHashSet());

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    [Fact]
    public void The_rule_reports_another_namespace_unless_a_type_of_the_file_must_keep_it()
    {
        SourceFile[] files =
        [
            new("src/Shop/Carts/Cart.cs", "namespace Shop.Carts;\ninternal class Cart;\n"),
            new("src/Shop/Carts/Line.cs", "namespace Shop;\ninternal class Line;\n"),
            new("src/Shop/Carts/Price.cs", "namespace Shop;\npublic class Price;\ninternal class Tax;\n"),
        ];

        Assert.Equal(["src/Shop/Carts/Line.cs must have the namespace Shop.Carts"], NamespaceRule.Violations(files, new HashSet<string> { "Shop.Price" }));
    }
}
