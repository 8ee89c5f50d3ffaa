using System.Diagnostics.CodeAnalysis;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ClusterActors.Analyzers;

/// <summary>Follows a reference to a room back to the <c>Get&lt;TRoom&gt;</c> or <c>TestRoom.Start&lt;TRoom&gt;</c> that has created it.</summary>
internal static class RoomOrigin
{
    private const int MaxDepth = 6;

    /// <summary>Returns the room class; <see langword="null"/> if it is unknown, or if there can be several.</summary>
    public static ITypeSymbol? Find(IOperation? value, int depth = 0) => depth > MaxDepth ? null : value switch
    {
        IInvocationOperation { TargetMethod: var method } when IsOrigin(method) => method.TypeArguments[0],
        IInvocationOperation invocation => FindIn(invocation.TargetMethod, value, depth),
        ILocalReferenceOperation { Local: { IsRef: false, IsForEach: false } local } => FindIn(local, value, depth),
        IFieldReferenceOperation { Field: { IsReadOnly: true } field } => FindIn(field, value, depth),
        IPropertyReferenceOperation { Property: { IsReadOnly: true } property } => FindIn(property, value, depth),
        IConversionOperation { OperatorMethod: null } conversion => Find(conversion.Operand, depth),
        _ => null,
    };

    private static bool IsOrigin(IMethodSymbol method) =>
        (method.Name == "Get" && RoomCallAnalyzer.Is(method.ContainingType, "ClusterActors.Rooms.IRooms"))
        || (method.Name == "Start" && RoomCallAnalyzer.Is(method.ContainingType, "ClusterActors.Testing.TestRoom"));

    /// <summary>Returns the room of a variable or member if all its values agree.</summary>
    [SuppressMessage("MicrosoftCodeAnalysisCorrectness", "RS1030", Justification = "Only the few members that hold a room are read from other files.")]
    private static ITypeSymbol? FindIn(ISymbol symbol, IOperation use, int depth)
    {
        if (symbol.IsVirtual || symbol.IsAbstract || symbol.IsOverride || symbol.DeclaringSyntaxReferences.Length != 1)
            return null;
        var (declaration, compilation) = (symbol.DeclaringSyntaxReferences[0].GetSyntax(), use.SemanticModel!.Compilation);
        if (!compilation.ContainsSyntaxTree(declaration.SyntaxTree))
            return null;
        var rooms = ValuesOf(declaration).Concat(AssignmentsTo(symbol, declaration, ModelOf))
            .Select(value => value is null ? null : Find(ModelOf(value).GetOperation(value), depth + 1))
            .Distinct<ITypeSymbol?>(SymbolEqualityComparer.Default)
            .ToList();
        return rooms.Count == 1 ? rooms[0] : null;

        SemanticModel ModelOf(SyntaxNode node) => node.SyntaxTree == use.Syntax.SyntaxTree ? use.SemanticModel : compilation.GetSemanticModel(node.SyntaxTree);
    }

    /// <summary>Lists what a declaration is initialized with or returns. <see langword="null"/> stands for an unknown value.</summary>
    private static IEnumerable<ExpressionSyntax?> ValuesOf(SyntaxNode declaration) => declaration switch
    {
        VariableDeclaratorSyntax or PropertyDeclarationSyntax or MethodDeclarationSyntax or LocalFunctionStatementSyntax => declaration
            .DescendantNodes(node => node == declaration || node is not (ExpressionSyntax or LocalFunctionStatementSyntax))
            .Select(node => node switch
            {
                EqualsValueClauseSyntax initializer when node.Parent == declaration => initializer.Value,
                ArrowExpressionClauseSyntax body => body.Expression,
                ReturnStatementSyntax statement => statement.Expression,
                _ => null,
            })
            .Where(value => value is not null),
        _ => [null],
    };

    /// <summary>Lists what is assigned to a variable, field or property. <see langword="null"/> stands for an unknown value.</summary>
    private static IEnumerable<ExpressionSyntax?> AssignmentsTo(ISymbol symbol, SyntaxNode declaration, Func<SyntaxNode, SemanticModel> modelOf)
    {
        var scopes = symbol switch
        {
            ILocalSymbol => [declaration.Ancestors().First(node => node is BlockSyntax or CompilationUnitSyntax)],
            IMethodSymbol => [],
            _ => symbol.ContainingType.DeclaringSyntaxReferences.Select(part => part.GetSyntax()),
        };
        foreach (var name in scopes.SelectMany(scope => scope.DescendantNodes())
            .OfType<IdentifierNameSyntax>()
            .Where(name => name.Identifier.ValueText == symbol.Name))
        {
            SyntaxNode target = name.Parent is MemberAccessExpressionSyntax access && access.Name == name ? access : name;
            var assignment = target.Parent is AssignmentExpressionSyntax parent && parent.Left == target ? parent : null;
            var mayChange = target.Parent is RefExpressionSyntax or ArgumentSyntax { Parent: TupleExpressionSyntax }
                or ArgumentSyntax { RefKindKeyword.RawKind: not (int)SyntaxKind.None };
            if ((assignment is not null || mayChange)
                && SymbolEqualityComparer.Default.Equals(modelOf(name).GetSymbolInfo(name).Symbol?.OriginalDefinition, symbol.OriginalDefinition))
                yield return assignment?.Right;
        }
    }
}
