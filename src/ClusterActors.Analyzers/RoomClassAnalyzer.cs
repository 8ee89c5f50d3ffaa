using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ClusterActors.Analyzers;

/// <summary>Warns about code in a room that works in a first test and goes wrong later.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class RoomClassAnalyzer : DiagnosticAnalyzer
{
    internal const string Room = "ClusterActors.Rooms.Room";

    private static readonly DiagnosticDescriptor SharedContext = new(
        "CLA002",
        "A room shares one DbContext among all its calls",
        "{0} lives as long as the room, so a later call saves the changes of a call that has failed. Use CallServices.GetRequiredService<{0}>() in each call.",
        "Reliability",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    private static readonly DiagnosticDescriptor AmbiguousText = new(
        "CLA003",
        "A published text can arrive as a number or an object",
        "A hub's client receives this text as a number or an object if it is valid JSON. Use {0} for a text, or publish a value instead of its JSON.",
        "Reliability",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => ImmutableArray.Create(SharedContext, AmbiguousText);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterSymbolAction(CheckConstructors, SymbolKind.NamedType);
        context.RegisterCompilationStartAction(start =>
        {
            // The clients of a handler receive the text as it is.
            if (start.Compilation.GetTypeByMetadataName("ClusterActors.SignalR.RoomSubscriptions") is not null)
                start.RegisterOperationAction(CheckPublish, OperationKind.Invocation);
        });
    }

    internal static bool DerivesFrom(ITypeSymbol? type, string name) =>
        type is not null && (RoomCallAnalyzer.Is(type, name) || DerivesFrom(type.BaseType, name));

    private static void CheckConstructors(SymbolAnalysisContext context)
    {
        var type = (INamedTypeSymbol)context.Symbol;
        if (!DerivesFrom(type, Room))
            return;
        foreach (var parameter in type.InstanceConstructors.SelectMany(constructor => constructor.Parameters))
        {
            if (DerivesFrom(parameter.Type, "Microsoft.EntityFrameworkCore.DbContext") || DerivesFrom(parameter.Type, "System.Data.Entity.DbContext"))
                context.ReportDiagnostic(Diagnostic.Create(SharedContext, parameter.Locations[0], parameter.Type.Name));
        }
    }

    private static void CheckPublish(OperationAnalysisContext context)
    {
        var invocation = (IInvocationOperation)context.Operation;
        var method = invocation.TargetMethod;
        if (method is not ({ Name: "Publish", IsGenericMethod: false } or { Name: "PublishTo" }) || !RoomCallAnalyzer.Is(method.ContainingType, Room))
            return;
        if (invocation.Arguments.FirstOrDefault(each => each.Parameter?.Type.SpecialType == SpecialType.System_String) is { } text && !IsIntended(text.Value))
            context.ReportDiagnostic(Diagnostic.Create(AmbiguousText, text.Syntax.GetLocation(), method.Name == "Publish" ? "PublishText" : "PublishTextTo"));
    }

    /// <summary>Whether the author, and not a user, decides if the text is JSON.</summary>
    private static bool IsIntended(IOperation text) => text switch
    {
        { ConstantValue.HasValue: true } => true,
        IInterpolatedStringOperation interpolated => interpolated.Parts.FirstOrDefault() is IInterpolatedStringTextOperation,
        IBinaryOperation concatenation => IsIntended(concatenation.LeftOperand),
        IInvocationOperation { TargetMethod.Name: "Serialize" or "SerializeObject" or "ToJsonString" or "GetRawText" } => true,
        _ => false,
    };
}
