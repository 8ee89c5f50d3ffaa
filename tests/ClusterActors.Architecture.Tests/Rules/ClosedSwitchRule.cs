using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Microsoft.CodeAnalysis.CSharp.SyntaxFactory;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>A switch statement on a <c>closed</c> type names all of its cases. A <c>default</c> does not count, but <c>case var</c> does.</summary>
/// <remarks>The compiler checks only switch expressions. So each statement gets one with the same patterns, and the compiler judges that.</remarks>
internal static class ClosedSwitchRule
{
    private const string NotExhaustive = "CS8509";
    private const string Place = "place";

    private static readonly CSharpParseOptions Options = new(LanguageVersion.Latest, DocumentationMode.None);

    private static readonly SyntaxTree ImplicitUsings = CSharpSyntaxTree.ParseText(
        "global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq; "
        + "global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;",
        Options);

    /// <param name="files">Source files, which are compiled together.</param>
    /// <param name="libraries">The paths of the assemblies that they use.</param>
    public static IEnumerable<string> Violations(IEnumerable<SourceFile> files, IEnumerable<string> libraries)
    {
        var trees = files.Select(WithExpressions).ToList();
        var compilation = CSharpCompilation.Create("All", [ImplicitUsings, .. trees], libraries.Select(path => MetadataReference.CreateFromFile(path)));
        return
            from tree in trees
            let model = compilation.GetSemanticModel(tree)
            from expression in tree.GetRoot().GetAnnotatedNodes(Place).Cast<SwitchExpressionSyntax>()
            from problem in ProblemsOf(expression, model)
            select $"{expression.GetAnnotations(Place).Single().Data}: {problem}";
    }

    private static IEnumerable<string> ProblemsOf(SwitchExpressionSyntax expression, SemanticModel model) =>
        model.GetTypeInfo(expression.GoverningExpression).Type switch
        {
            IErrorTypeSymbol => ["The type of this switch is unknown, so it cannot be checked."],
            { IsClosed: true } => model.GetDiagnostics(expression.Span)
                .Where(found => found.Id == NotExhaustive && found.Location.SourceSpan == expression.SwitchKeyword.Span)
                .Select(found => found.GetMessage(CultureInfo.InvariantCulture)),
            _ => [],
        };

    private static SyntaxTree WithExpressions(SourceFile file)
    {
        var root = CSharpSyntaxTree.ParseText(file.Text, Options).GetRoot();
        var statements = file.Text.Contains("switch (", StringComparison.Ordinal) ? root.DescendantNodes().OfType<SwitchStatementSyntax>() : [];
        return CSharpSyntaxTree.Create((CSharpSyntaxNode)root.ReplaceNodes(statements, (original, statement) =>
        {
            var place = new SyntaxAnnotation(Place, $"{file.Path}:{original.GetLocation().GetLineSpan().StartLinePosition.Line + 1}");
            var arms = statement.Sections.SelectMany(section => section.Labels).Select(label => label switch
            {
                CasePatternSwitchLabelSyntax { WhenClause: null } unguarded => $"{unguarded.Pattern} => 0,",
                CaseSwitchLabelSyntax constant => $"{constant.Value} => 0,",
                _ => "",
            });
            var check = ParseStatement($"{{ _ = ({statement.Expression}) switch {{ {string.Concat(arms)} }}; }}", options: Options);
            var expression = check.DescendantNodes().OfType<SwitchExpressionSyntax>().First();
            return Block(check.ReplaceNode(expression, expression.WithAdditionalAnnotations(place)), statement);
        }), Options);
    }
}
