using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ClusterActors.Analyzers;

/// <summary>Reports a call that is sent to a room that does not handle it. It reports only what would certainly fail at run time.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class RoomCallAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Unhandled = new(
        "CLA001",
        "The room does not handle the call",
        "The room {0} does not handle {1}. Send the call to another room, or add the method 'public {2} Handle({1} call)'.",
        "Usage",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => ImmutableArray.Create(Unhandled);

    public override void Initialize(AnalysisContext context)
    {
        // Razor components and pages are generated code.
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.Analyze | GeneratedCodeAnalysisFlags.ReportDiagnostics);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(Check, OperationKind.Invocation);
    }

    /// <summary>Whether a type has a full name, which has no type arguments.</summary>
    internal static bool Is(ITypeSymbol type, string name) => $"{type.ContainingNamespace}.{type.Name}" == name;

    private static void Check(OperationAnalysisContext context)
    {
        var invocation = (IInvocationOperation)context.Operation;
        if (RoomOf(invocation) is not { } room || invocation.Arguments.FirstOrDefault(each => each.Parameter?.Name == "call") is not { } argument)
            return;
        var value = argument.Value;
        while (value is IConversionOperation { IsImplicit: true } conversion)
            value = conversion.Operand;
        if (value.Type is not INamedTypeSymbol { TypeKind: TypeKind.Class or TypeKind.Struct } call || IsOpen(call) || IsOpen(room))
            return;

        // A variable can hold a call of a derived type.
        var isHandled = CallsOf(room).Any(handled => SymbolEqualityComparer.Default.Equals(handled, call)
            || (value is not IObjectCreationOperation && context.Compilation.HasImplicitConversion(handled, call)));
        if (isHandled)
            return;
        var reply = (argument.Parameter!.Type as INamedTypeSymbol)?.TypeArguments.FirstOrDefault();
        context.ReportDiagnostic(Diagnostic.Create(Unhandled, value.Syntax.GetLocation(), NameOf(room), NameOf(call), reply is null ? "void" : NameOf(reply)));
    }

    private static ITypeSymbol? RoomOf(IInvocationOperation invocation) => invocation.TargetMethod switch
    {
        { Name: "Send" } send when Is(send.ContainingType, "ClusterActors.Rooms.Room") => send.TypeArguments[0],
        { Name: "CallAsync", ContainingType: var type } when Is(type, "ClusterActors.Rooms.IRoomRef") || Is(type, "ClusterActors.Testing.TestRoom") =>
            RoomOrigin.Find(invocation.Instance),
        _ => null,
    };

    /// <summary>Lists the calls that a room handles, by the rules of <c>RoomHandler</c> in the runtime.</summary>
    private static IEnumerable<ITypeSymbol> CallsOf(ITypeSymbol room)
    {
        for (var type = room; type is not null; type = type.BaseType)
        {
            foreach (var method in type.GetMembers().OfType<IMethodSymbol>().Where(IsHandler))
                yield return method.Parameters[0].Type;
        }
    }

    private static bool IsHandler(IMethodSymbol method)
    {
        if (method is not
            {
                Name: "Handle" or "HandleAsync",
                DeclaredAccessibility: Accessibility.Public,
                IsStatic: false,
                IsGenericMethod: false,
                Parameters.Length: 1 or 2,
            }
            || method.Parameters.Any(parameter => parameter.RefKind != RefKind.None)
            || !method.Parameters.Skip(1).All(parameter => Is(parameter.Type, "System.Threading.CancellationToken")))
        {
            return false;
        }

        var (call, result) = (method.Parameters[0].Type, method.ReturnType);
        var isTask = Is(result, "System.Threading.Tasks.Task") || Is(result, "System.Threading.Tasks.ValueTask");
        var reply = isTask ? ((INamedTypeSymbol)result).TypeArguments.FirstOrDefault() : method.ReturnsVoid ? null : result;
        return !call.IsAbstract
            && call.AllInterfaces.Any(type =>
                Is(type, "ClusterActors.Rooms.IRoomCall") && RuntimeNameOf(type.TypeArguments.FirstOrDefault()) == RuntimeNameOf(reply));
    }

    // Without the names of tuple elements and the annotations of nullable references, which the runtime does not see.
    private static string? RuntimeNameOf(ITypeSymbol? type) =>
        type?.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat.AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.ExpandValueTuple));

    private static string NameOf(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);

    private static bool IsOpen(ITypeSymbol type) =>
        type.ToDisplayParts().Any(part => part.Kind is SymbolDisplayPartKind.TypeParameterName or SymbolDisplayPartKind.ErrorTypeName);
}
