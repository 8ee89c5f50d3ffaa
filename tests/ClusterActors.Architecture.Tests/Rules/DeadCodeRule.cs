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

        // Reflection finds a method by its name.
        var textsOfFolder = types.GroupBy(type => type.Namespace).ToDictionary(folder => folder.Key, folder => folder.SelectMany(TextsOf).ToHashSet());
        return
        [
            .. from type in types
               from method in type.WithNested().SelectMany(each => each.Methods)
               where NeedsCaller(method) && !IsGetterOfSetter(method)
               where !called.Contains(method.FullName) && !textsOfFolder[type.Namespace].Contains(method.Name)
               select $"{NameOf(method.DeclaringType)}.{method.Name}",
        ];
    }

    /// <summary>Containers call constructors, and a method that overrides or implements another one is called through that one.</summary>
    private static bool NeedsCaller(MethodDefinition method) =>
        !method.IsConstructor && !method.IsRuntime && !IsGenerated(method) && method != method.Module.EntryPoint
        && !(method.IsVirtual && (method.IsFinal || !method.IsNewSlot))
        && !(method.IsAbstract && !method.DeclaringType.IsInterface && method.DeclaringType.HasInterfaces)
        && !((method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly) && IsVisible(method.DeclaringType));

    private static IEnumerable<string> TextsOf(TypeDefinition type) =>
        type.Bodies().SelectMany(method => method.Body.Instructions).Select(instruction => instruction.Operand).OfType<string>();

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
