using Mono.Cecil;
using Mono.Cecil.Cil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// Nodes with and without ICU, and in hosts with any culture, must order and parse text alike. The SDK's analyzers do not cover
/// sorting, and they are off in projects that are built in invariant mode.
/// </summary>
internal static class CultureRule
{
    private static readonly HashSet<string> Orderings =
    [
        "Order", "OrderDescending", "OrderBy", "OrderByDescending", "ThenBy", "ThenByDescending", "Min", "Max", "MinBy", "MaxBy", "Sort", "BinarySearch",
    ];

    private static readonly HashSet<string> Searches = ["StartsWith", "EndsWith", "IndexOf", "LastIndexOf", "Compare", "CompareTo"];
    private static readonly HashSet<string> Parsed = ["Double", "Single", "Decimal", "DateTime", "DateTimeOffset", "TimeSpan"];

    public static IReadOnlyList<string> Violations(IEnumerable<TypeDefinition> types) =>
    [
        .. from type in types
           from method in type.Bodies()
           from instruction in method.Body.Instructions
           where DependsOnCulture(instruction)
           select $"{type.FullName} uses {((MemberReference)instruction.Operand).DeclaringType.Name}::{((MemberReference)instruction.Operand).Name} (in {method.Name})",
    ];

    private static bool DependsOnCulture(Instruction instruction) => instruction.Operand switch
    {
        // An empty sorted collection has the default comparer, unless the next call replaces it.
        FieldReference { Name: "Empty", DeclaringType: GenericInstanceType sorted } =>
            IsSorted(sorted) && HasText(sorted.GenericArguments[0]) && instruction.Next.Operand is not MethodReference { Name: "get_Ordinal" },
        MethodReference called => OrdersText(called) || UsesCurrentCulture(called),
        _ => false,
    };

    private static bool OrdersText(MethodReference called)
    {
        if (Takes(called, "IComparer`1") || Takes(called, "Comparison`1"))
            return false;
        var ofMethod = (called as GenericInstanceMethod)?.GenericArguments;
        var ofType = (called.DeclaringType as GenericInstanceType)?.GenericArguments;
        var key = called switch
        {
            { Name: "Min" or "Max", ReturnType: not GenericParameter } => null,
            _ when Orderings.Contains(called.Name) => (ofMethod ?? ofType)?[^1],
            { Name: "ToImmutableSortedDictionary" } => ofMethod?[^2],
            { Name: "ToImmutableSortedSet" } => ofMethod?[0],
            { Name: ".ctor" or "Create" or "CreateRange" or "CreateBuilder" } when IsSorted(called.DeclaringType) => (ofMethod ?? ofType)?[0],
            _ => null,
        };
        return key is not null && HasText(key);
    }

    private static bool UsesCurrentCulture(MethodReference called) => called.DeclaringType switch
    {
        { FullName: "System.String" } when Searches.Contains(called.Name) => Takes(called, "String") && !Takes(called, "StringComparison"),
        { FullName: "System.String" or "System.Char" } => called.Name is "ToLower" or "ToUpper" && !Takes(called, "CultureInfo"),
        { FullName: "System.StringComparer" } => called.Name.Contains("Culture", StringComparison.Ordinal),
        { Namespace: "System", Name: var name } => Parsed.Contains(name) && called.Name is "Parse" or "TryParse" && !Takes(called, "IFormatProvider"),
        _ => false,
    };

    private static bool Takes(MethodReference called, string type) => called.Parameters.Any(parameter => parameter.ParameterType.Name == type);

    private static bool IsSorted(TypeReference type) =>
        type.Namespace.StartsWith("System.Collections", StringComparison.Ordinal) && type.Name.Contains("Sorted", StringComparison.Ordinal);

    private static bool HasText(TypeReference type) =>
        type.FullName == "System.String"
        || (type is GenericInstanceType tuple && tuple.Name.StartsWith("ValueTuple", StringComparison.Ordinal) && tuple.GenericArguments.Any(HasText));
}
