using Mono.Cecil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// The product calls each method and computed property that users cannot see. The compiler's analyzers check only private members,
/// and they count a call from a test as a use.
/// </summary>
internal static class DeadCodeRule
{
    /// <summary>Returns the members that none of these types calls, as <c>Type.Member</c>.</summary>
    public static IReadOnlyList<string> Uncalled(IReadOnlyList<TypeDefinition> types)
    {
        var called = types.SelectMany(type => type.Bodies()).Where(caller => !IsPrinter(caller))
            .SelectMany(caller => caller.Body.Instructions.Select(instruction => instruction.Operand).OfType<MethodReference>().Except([caller]))
            .Where(callee => callee.DeclaringType.Scope.Name.StartsWith("ClusterActors", StringComparison.Ordinal))
            .Distinct().Select(callee => callee.Resolve()?.FullName).ToHashSet();
        return
        [
            .. types.SelectMany(type => type.WithNested()).Where(type => !IsGenerated(type)).SelectMany(type => type.Methods)
                .Where(method => NeedsCaller(method) && !called.Contains(method.FullName) && !IsNamedInText(method) && !IsGetterOfSetter(method))
                .Select(method => $"{NameOf(method.DeclaringType)}.{method.Name}").Distinct().Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Containers call constructors, and a method that overrides or implements another one is called through that one.</summary>
    private static bool NeedsCaller(MethodDefinition method) =>
        !method.IsConstructor && !method.IsRuntime && !IsGenerated(method) && method != method.Module.EntryPoint
        && !(method.IsVirtual && (method.IsFinal || !method.IsNewSlot))
        && !(method.IsAbstract && !method.DeclaringType.IsInterface && method.DeclaringType.HasInterfaces)
        && !((method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly) && IsVisible(method.DeclaringType));

    /// <summary>Reflection finds a method by its name.</summary>
    private static bool IsNamedInText(MethodDefinition method) =>
        method.DeclaringType.Bodies().Any(other => other.Body.Instructions.Any(instruction => method.Name.Equals(instruction.Operand)));

    /// <summary>A property should not be write-only. Its setter needs a caller.</summary>
    private static bool IsGetterOfSetter(MethodDefinition method) =>
        method.DeclaringType.Properties.Any(property => property.GetMethod == method && property.SetMethod is not null);

    /// <summary>The <c>ToString</c> of a record reads all of its properties.</summary>
    private static bool IsPrinter(MethodDefinition method) => method.Name == "PrintMembers" && IsGenerated(method);

    private static bool IsVisible(TypeDefinition type) => type.IsPublic || (type.IsNestedPublic && IsVisible(type.DeclaringType));

    private static bool IsGenerated(IMemberDefinition member) =>
        member.Name.StartsWith('<')
        || member.CustomAttributes.Any(attribute => attribute.AttributeType.Name is "CompilerGeneratedAttribute" or "GeneratedCodeAttribute")
        || (member.DeclaringType is { } outer && IsGenerated(outer));

    private static string NameOf(TypeDefinition type) => type.DeclaringType is { } outer ? $"{NameOf(outer)}.{type.Name}" : type.Name;
}
