using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

public class SourceFileSpecs
{
    [Fact]
    public void Each_file_of_the_source_has_the_name_of_a_type_in_it()
    {
        Assert.Contains(SourceTree.Files, file => Path.GetFileName(file.Path) == "ManagerActor.cs");
        Assert.Empty(SourceFileRule.Violations(SourceTree.Files));
    }

    public static TheoryData<string, string, string> Wrong => new()
    {
        { "Lease.cs", "namespace A;\n\npublic sealed class Leases;\n", "Lease.cs holds Leases" },
        { "Lease.cs", "namespace A;\n\ninternal readonly record struct Token(int Value);\n", "Lease.cs holds Token" },
        { "Lease.cs", "namespace A;\npublic class Token;\npublic delegate void Use(Token token);\n", "Lease.cs holds Token, Use" },
        { "Lease.cs", "namespace A;\n\n// nothing\n", "Lease.cs holds no type" },
        { "Lease.cs", "public class Lease;\n", "Lease.cs has no file-scoped namespace" },
        { "Lease.cs", "namespace A;\npublic class Lease\n{\n    #region Fields\n    #endregion\n}\n", "Lease.cs has a region" },
        { "Lease.cs", $"namespace A;\npublic class Lease;\npublic class Token\n{{{new string('\n', 98)}}}\n", "Lease.cs hides the large type Token" },
        { "Program.cs", $"\n{new string('/', 161)}\n", "Program.cs:2 has more than 160 columns" },
        { "Program.cs", new string('\n', 601), "Program.cs has 601 lines" },
    };

    [Theory]
    [MemberData(nameof(Wrong))]
    public void The_rule_reports_misnamed_or_oversized_files_regions_and_missing_namespaces(string path, string text, string violation) =>
        Assert.Equal([violation], SourceFileRule.Violations([new(path, text)]));

    [Theory]
    [InlineData("Lease.cs", "namespace A;\n\n/// <summary>A class of lease.</summary>\ninternal sealed partial record Lease<T>\n{\n    private enum Inner;\n}\n")]
    [InlineData("Lease.cs", "namespace A;\n\npublic enum Use\n{\n}\n\npublic class Lease;\n\nfile static class Helper;\n")]
    [InlineData("Lease.Parts.cs", "namespace A;\n\npublic ref partial struct Lease;\n")]
    [InlineData("Program.cs", "return 0;\n")]
    public void The_rule_accepts_valid_source_files(string path, string text) =>
        Assert.Empty(SourceFileRule.Violations([new(path, text)]));
}
