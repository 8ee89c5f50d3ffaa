using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>
/// Extends the JSON contracts of System.Text.Json to what ordinary C# types need: fields, private setters, get-only properties,
/// private constructors, stacks and derived types.
/// </summary>
/// <param name="assemblies">Where to look for derived types, besides the assembly of their base type.</param>
internal sealed class RoomContracts(IReadOnlyCollection<Assembly> assemblies)
{
    /// <summary>The instance members that a type itself declares.</summary>
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Whether a type belongs to .NET, or to the core library of F#.</summary>
    public static bool IsFramework(Type type) => type.IsArray || IsIn(type, "System.") || IsIn(type, "Microsoft.FSharp.");

    /// <summary>Whether the developer has excluded a member from writing, from reading or from both.</summary>
    public static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting;

    /// <summary>Returns the field that holds a member: the compiler's, or <c>_name</c> or <c>name</c> for the property <c>Name</c>.</summary>
    public static FieldInfo? FieldOf(MemberInfo member)
    {
        if (member is not PropertyInfo { DeclaringType: { } owner })
            return member as FieldInfo;
        var name = JsonNamingPolicy.CamelCase.ConvertName(member.Name);
        return owner.GetField($"<{member.Name}>k__BackingField", Declared) ?? owner.GetField($"_{name}", Declared) ?? owner.GetField(name, Declared);
    }

    /// <summary>Returns the property with which a set or a dictionary exposes its comparer.</summary>
    public static PropertyInfo? ComparerOf(Type collection) =>
        typeof(IEnumerable).IsAssignableFrom(collection) ? collection.GetProperty("Comparer") ?? collection.GetProperty("KeyComparer") : null;

    /// <summary>Lists the types of an assembly that can be loaded.</summary>
    public static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            // A type that cannot be loaded has no objects either.
            return partly.Types.OfType<Type>();
        }
    }

    /// <summary>Restores the order of a stack, which the serializer writes from the top and reads from the bottom.</summary>
    public static void Reverse<T>(object read)
    {
        var stack = (Stack<T>)read;
        var items = stack.ToArray();
        stack.Clear();
        Array.ForEach(items, stack.Push);
    }

    /// <summary>Returns a copy of the user's options that carries these members.</summary>
    public JsonSerializerOptions Extend(JsonSerializerOptions options) => new(options)
    {
        IncludeFields = true,

        // The policy changes keys when they are written, and nothing changes them back.
        DictionaryKeyPolicy = null,
        NumberHandling = options.NumberHandling | JsonNumberHandling.AllowNamedFloatingPointLiterals,

        // A release that knows no derived type keeps the discriminator as an unknown member, after its own ones.
        AllowOutOfOrderMetadataProperties = true,
        TypeInfoResolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, new DefaultJsonTypeInfoResolver()).WithAddedModifier(Extend),
    };

    /// <summary>Returns the derived types with their names; <see langword="null"/> if there are none.</summary>
    public JsonPolymorphismOptions? FindDerivedTypes(Type parent)
    {
        var derived = assemblies.Append(parent.Assembly).Distinct().SelectMany(TypesOf)
            .Where(type => !type.IsAbstract && !type.IsByRefLike && !type.Name.StartsWith('<'))
            .Select(type => Close(type, parent))
            .OfType<Type>()
            .Where(type => type != parent && parent.IsAssignableFrom(type) && !typeof(IEnumerable).IsAssignableFrom(type))
            .Where(type => !type.IsDefined(typeof(JsonConverterAttribute), inherit: false))
            .ToLookup(type => type.Name);

        // The check after writing names the member that holds a type from elsewhere.
        var options = new JsonPolymorphismOptions { UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType };
        foreach (var namesakes in derived)
        {
            foreach (var type in namesakes)
                options.DerivedTypes.Add(new JsonDerivedType(type, namesakes.Count() == 1 ? type.Name : type.ToString()));
        }

        return derived.Count == 0 ? null : options;
    }

    private static bool IsIn(Type type, string root) => $"{type.Namespace}.".StartsWith(root, StringComparison.Ordinal);

    private static Action<object, object?>? SetterOf(MemberInfo member, Type type)
    {
        if (member is PropertyInfo { SetMethod: { } setter })
            return (owner, value) => setter.Invoke(owner, BindingFlags.DoNotWrapExceptions, null, [value], null);
        if (FieldOf(member) is not { } field || !type.IsAssignableFrom(field.FieldType))
            return null;

        // The field of a read-only view can be another collection than the serializer creates, such as a set.
        return (owner, value) => field.SetValue(
            owner, value is null || field.FieldType.IsInstanceOfType(value) ? value : Activator.CreateInstance(field.FieldType, value));
    }

    /// <summary>Wraps a setter, so that a set or a dictionary gets the comparer of the one that the initializer has created.</summary>
    private static Action<object, object?> KeepComparer(Func<object, object?> get, Action<object, object?> set, Type type, PropertyInfo comparer)
    {
        var copy = type.GetConstructors().FirstOrDefault(constructor => constructor.GetParameters() is [var items, var second]
            && items.ParameterType.IsAssignableFrom(type) && second.ParameterType == comparer.PropertyType);
        return copy is null ? set : (owner, value) => set(
            owner,
            type.IsInstanceOfType(value) && get(owner) is { } initial && comparer.GetValue(initial) is var wanted && wanted != comparer.GetValue(value)
                ? copy.Invoke([value, wanted])
                : value);
    }

    /// <summary>Closes a generic type such as <c>Ok&lt;T&gt;</c> with the arguments of its base, <c>Result&lt;int&gt;</c>.</summary>
    private static Type? Close(Type candidate, Type parent)
    {
        if (!candidate.IsGenericTypeDefinition)
            return candidate;
        try
        {
            return candidate.GetGenericArguments().Length == parent.GenericTypeArguments.Length ? candidate.MakeGenericType(parent.GenericTypeArguments) : null;
        }
        catch (ArgumentException)
        {
            // The arguments violate its constraints.
            return null;
        }
    }

    private void Extend(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (contract.Kind == JsonTypeInfoKind.Enumerable && type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Stack<>))
            contract.OnDeserialized ??= typeof(RoomContracts).GetMethod(nameof(Reverse))!.MakeGenericMethod(type.GenericTypeArguments)
                .CreateDelegate<Action<object>>();
        if (contract.Kind != JsonTypeInfoKind.Object || IsFramework(type))
            return;
        foreach (var property in contract.Properties)
        {
            if (property is not { Get: { } get, IsExtensionData: false, AttributeProvider: MemberInfo member } || IsIgnored(member))
                continue;
            property.Set ??= SetterOf(member, property.PropertyType);
            if (property.Set is { } set && FieldOf(member) is { } field && ComparerOf(field.FieldType) is { } comparer)
                property.Set = KeepComparer(field.GetValue, set, field.FieldType, comparer);
        }

        if (contract is { CreateObject: null, ConstructorAttributeProvider: null } && !type.IsAbstract && type.GetConstructor(Declared, []) is { } hidden)
            contract.CreateObject = () => hidden.Invoke(null);
        if (!type.IsSealed)
            contract.PolymorphismOptions ??= FindDerivedTypes(type);
    }
}
