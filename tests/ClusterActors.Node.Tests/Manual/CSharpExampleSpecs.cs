using System.Text.RegularExpressions;
using ClusterActors.TestSupport;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Compiles the C# blocks of the manual and of the Markdown files beside the code, one assembly per page.</summary>
/// <remarks>
/// A block can hold types, methods or statements, and can use the types of the other blocks on its page. A block with
/// <c>using</c> directives must list all that it needs. Any other block gets <see cref="UsualUsings"/>. Methods and
/// statements can use the variables of <see cref="Surroundings"/>. To exempt a block that needs a package which the tests
/// do not reference, put <c>&lt;!-- not compiled: needs Package.Name --&gt;</c> above it.
/// </remarks>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed partial class CSharpExampleSpecs : IDisposable
{
    private const string UsualUsings = """
        using ClusterActors.Actors; using ClusterActors.Actors.Data; using ClusterActors.Actors.Worker;
        using ClusterActors.Client; using ClusterActors.Protocol.Data; using ClusterActors.Rooms; using ClusterActors.Testing;
        using Microsoft.AspNetCore.Builder; using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection; using Microsoft.Extensions.Hosting;
        using Microsoft.Extensions.Logging; using Microsoft.Extensions.Options; using Microsoft.Extensions.Time.Testing;
        using OpenTelemetry.Metrics; using Xunit;
        """;

    // A page's own Greeter hides this one.
    private const string Surroundings = $$"""
        using Given;

        namespace Given
        {
            {{UsualUsings}}

            public abstract class Variables
            {
                protected string[] args = null!;
                protected WebApplication app = null!;
                protected HostApplicationBuilder builder = null!;
                protected IServiceCollection services = null!;
                protected IBusinessHost host = null!;
                protected IClient client = null!;
                protected ReceivedMessage message = null!;
                protected ManagerClient managers = null!;
                protected SessionEvent news = null!;
            }

            public sealed class Greeter : IBusinessHandler
            {
                public void OnMessage(IClient client, in ClientMessage message) { }
            }
        }
        """;

    private readonly ScratchFolder _folder = new();

    public static TheoryData<string> Pages =>
    [
        .. ManualPage.All
            .Where(page => !Excluded().IsMatch(page.Path) && page.Examples("csharp").Any())
            .Select(page => page.Path),
    ];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_examples_compile(string page) => Compile(ManualPage.At(page));

    [Theory]
    [InlineData("client.Missing();")]
    [InlineData("public void Start() => client.Missing();")]
    [InlineData("class Handler : Missing;")]
    [InlineData("namespace Shop; class Handler : Missing;")]
    [InlineData("using System.Text; class Handler { IClient? _client; }")]
    [InlineData("class Handler { void Start() => host.SendToAll(\"\"); }")]
    [InlineData("class Handler {")]
    public void An_error_is_reported_with_its_page_and_line(string code)
    {
        var failure = Assert.ThrowsAny<Xunit.Sdk.XunitException>(() => Compile(new ManualPage("page.md", $"# Title\n\n```csharp\n{code}\n```")));

        Assert.Contains("page.md(4,", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Compiles the blocks of a page into a folder, and returns the path of the assembly.</summary>
    internal static string Compile(ManualPage page, ScratchFolder folder)
    {
        var examples = page.Examples("csharp").Where(example => !Exemption().IsMatch(example.Comment));
        var source = string.Join('\n', [Surroundings, .. examples.Select(example => InContext(page, example))]);
        return UserCode.Compile(Path.Combine(folder.Path, "Page.dll"), source);
    }

    private static string InContext(ManualPage page, Example example)
    {
        // Lines that start with #: are for the SDK, which builds such a file without a project.
        var code = example.Code.Replace("#:", "//", StringComparison.Ordinal);

        // The directive gives diagnostics the page's name and lines.
        var tree = CSharpSyntaxTree.ParseText($"#line {example.Line} \"{page.Path}\"\n{code}");
        Assert.True(!tree.GetDiagnostics().Any(IsSyntaxError), string.Join('\n', tree.GetDiagnostics()));
        string Join(IEnumerable<CSharpSyntaxNode> nodes) => string.Concat(nodes.Select(node =>
            $"\n#line {tree.GetMappedLineSpan(node.Span).StartLinePosition.Line + 1} \"{page.Path}\"\n{node}\n"));

        var root = tree.GetCompilationUnitRoot();
        var usings = root.Usings.Count > 0 ? Join(root.Usings) : UsualUsings;
        if (root.Members is [FileScopedNamespaceDeclarationSyntax scoped])
            return $"namespace {scoped.Name} {{ {usings} {Join(scoped.Usings)} {Join(scoped.Members)} }}";

        // Outside a class, a method is parsed as a local function.
        var loose = root.Members.OfType<GlobalStatementSyntax>().ToLookup(member =>
            member.Statement is LocalFunctionStatementSyntax function && function.Modifiers.Any(modifier => SyntaxFacts.IsAccessibilityModifier(modifier.Kind())));
        return $$"""
            namespace Page
            {
                {{usings}}
                {{Join(root.Members.Where(member => member is not GlobalStatementSyntax))}}

                class Line{{example.Line}} : Variables
                {
                    {{Join(loose[true])}}

                    Delegate Statements() => async () => { {{Join(loose[false])}} };
                }
            }
            """;
    }

    // CS0106 rejects "public" on what the parser takes for a local function.
    private static bool IsSyntaxError(Microsoft.CodeAnalysis.Diagnostic diagnostic) => diagnostic.Id != "CS0106";

    [GeneratedRegex("^<!-- not compiled: needs .+ -->$")]
    private static partial Regex Exemption();

    // The READMEs of packages and the recipes need code from outside the page. ClusterActors.Rooms is not a package.
    [GeneratedRegex(@"^src/(?!ClusterActors\.Rooms/).+/README\.md$|/Manual/Recipes/")]
    private static partial Regex Excluded();

    private void Compile(ManualPage page) => Compile(page, _folder);
}
