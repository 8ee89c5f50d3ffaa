using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ClusterActors.Analyzers;

/// <summary>Reports a table that would certainly fail the start. The start finds the remaining cases, such as a mutable derived class.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class RoomTableAnalyzer : DiagnosticAnalyzer
{
    // It ends the search in a generic type that contains ever larger forms of itself.
    private const int MaxTypes = 200;

    private static readonly DiagnosticDescriptor Undeclared = new(
        "CLA006",
        "A table is not declared correctly",
        "The table {0} must be a readonly instance field with a name, as in: [RoomTable(\"name\")] private readonly RoomTable<{1}> {0} = new()",
        "Usage",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true);

    private static readonly DiagnosticDescriptor MutableRow = new(
        "CLA007",
        "The rows of a table are not immutable",
        "The rows of the table {0} must be immutable, because only Put saves a change. {1}.",
        "Usage",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => ImmutableArray.Create(Undeclared, MutableRow);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterSymbolAction(Check, SymbolKind.NamedType);
    }

    private static void Check(SymbolAnalysisContext context)
    {
        var room = (INamedTypeSymbol)context.Symbol;
        if (!RoomClassAnalyzer.DerivesFrom(room, RoomClassAnalyzer.Room))
            return;
        foreach (var field in room.GetMembers().OfType<IFieldSymbol>())
        {
            if (field.Type is not INamedTypeSymbol { TypeArguments.Length: 1 } table || !RoomCallAnalyzer.Is(table, "ClusterActors.Rooms.RoomTable"))
                continue;
            var (member, row) = (field.AssociatedSymbol ?? field, table.TypeArguments[0]);
            var location = member.Locations.FirstOrDefault();
            if (field.IsStatic || !field.IsReadOnly || !field.GetAttributes().Any(each => each.AttributeClass?.Name == "RoomTableAttribute"))
                context.ReportDiagnostic(Diagnostic.Create(Undeclared, location, member.Name, NameOf(row)));
            if (ProblemOf(row, "The row", new(SymbolEqualityComparer.Default)) is { } problem)
                context.ReportDiagnostic(Diagnostic.Create(MutableRow, location, member.Name, problem));
        }
    }

    private static string? ProblemOf(ITypeSymbol type, string member, HashSet<ITypeSymbol> seen)
    {
        if (seen.Count > MaxTypes || !seen.Add(type))
            return null;
        var space = type.ContainingNamespace?.ToString() ?? "";
        if (type is IArrayTypeSymbol || (type.IsReferenceType && space is ("System.Collections.Generic" or "System.Collections.Concurrent")))
            return $"{member} uses the type {NameOf(type)}, which can change. Use {ReplacementOf(type)} instead";
        if (type is not INamedTypeSymbol named)
            return null;
        if (space is "System.Collections.Immutable" or "System.Collections.Frozen" || named.ConstructedFrom.SpecialType == SpecialType.System_Nullable_T)
            return named.TypeArguments.Select(item => ProblemOf(item, member, seen)).FirstOrDefault(problem => problem is not null);
        if ($"{space}.".StartsWith("System.", StringComparison.Ordinal))
            return null;
        return named.GetMembers().OfType<IFieldSymbol>().Where(field => !field.IsStatic).Select(ProblemOfField).FirstOrDefault(problem => problem is not null)
            ?? (named.BaseType is { } parent ? ProblemOf(parent, member, seen) : null);

        string? ProblemOfField(IFieldSymbol field)
        {
            var name = $"{named.Name}.{(field.AssociatedSymbol ?? field).Name}";
            return field.IsReadOnly || named.IsValueType
                ? ProblemOf(field.Type, name, seen)
                : $"{name} can be set. Give a property an init accessor instead of its setter, or make a field readonly";
        }
    }

    private static string ReplacementOf(ITypeSymbol type) =>
        type.Name.EndsWith("Dictionary", StringComparison.Ordinal) ? "ImmutableDictionary<TKey, TValue>"
        : type.Name.EndsWith("Set", StringComparison.Ordinal) ? "ImmutableHashSet<T>"
        : "ImmutableArray<T> or ImmutableList<T>";

    private static string NameOf(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
}
