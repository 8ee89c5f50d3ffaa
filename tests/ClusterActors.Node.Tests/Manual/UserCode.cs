using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Compiles C# as a user would write it, against the assemblies of this test run.</summary>
public static class UserCode
{
    // What the SDK adds with ImplicitUsings.
    private const string ImplicitUsings =
        "global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq; global using System.Threading; global using System.Threading.Tasks;";

    private static readonly MetadataReference[] OfTests =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(file => MetadataReference.CreateFromFile(file))];

    /// <summary>Writes an assembly that is named after its file.</summary>
    /// <param name="file">The path of the assembly.</param>
    /// <param name="source">Its code. With top-level statements it is a program.</param>
    /// <param name="references">Further assemblies. They replace those of the tests with the same name.</param>
    /// <returns>The path.</returns>
    public static string Compile(string file, string source, params string[] references)
    {
        var tree = CSharpSyntaxTree.ParseText(source);
        var kind = tree.GetRoot().ChildNodes().Any(node => node.IsKind(SyntaxKind.GlobalStatement)) ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary;
        var compilation = CSharpCompilation.Create(
            Path.GetFileNameWithoutExtension(file),
            [CSharpSyntaxTree.ParseText(ImplicitUsings), tree],
            references.Select(each => (MetadataReference)MetadataReference.CreateFromFile(each)).Concat(OfTests).DistinctBy(each => Path.GetFileName(each.Display)),
            new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable));
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        var result = compilation.Emit(file);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return file;
    }
}
