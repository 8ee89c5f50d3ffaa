using System.Reflection;
using ClusterActors.Architecture.Tests.Rules;
using ClusterActors.TestSupport;
using PublicApiGenerator;

namespace ClusterActors.Architecture.Tests;

/// <summary>A type is public only if the manual shows it, or the signature of such a type needs it.</summary>
public class PublicApiSpecs
{
    private static readonly ApiGeneratorOptions Options = new() { IncludeAssemblyAttributes = false, TreatRecordsAsClasses = false };

    private static readonly ILookup<string, string> AssembliesOfPackage = Assemblies.Product.Where(type => type.IsPublic)
        .Select(type => type.Module.Assembly.Name.Name).Distinct().Except(["ClusterActors.Analyzers", "ClusterActors.Node"]).Order(StringComparer.Ordinal)
        .ToLookup(name => ProjectReferenceRule.Duties.Contains(name) ? "ClusterActors.Actors" : name);

    public static TheoryData<string> Packages => [.. AssembliesOfPackage.Select(package => package.Key)];

    [Theory]
    [MemberData(nameof(Packages))]
    public void The_public_API_of_a_package_is_that_of_its_file(string package) => Recording.Compare(
        $"src/api/{package}.txt",
        string.Join('\n', AssembliesOfPackage[package].Select(name => $"// {name}.dll\n{Assembly.Load(name).GeneratePublicApi(Options)}")));

    [Fact]
    public void Every_file_belongs_to_a_package() => Assert.All(
        Directory.GetFiles(Repository.PathOf("src/api")), file => Assert.True(AssembliesOfPackage.Contains(Path.GetFileNameWithoutExtension(file)), file));
}
