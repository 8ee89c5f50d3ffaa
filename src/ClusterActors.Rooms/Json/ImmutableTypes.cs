using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Linq.Expressions;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>Finds the values that cannot change, and that JSON would certainly carry unchanged and without an error.</summary>
/// <remarks>
/// These are simple values, and records of them whose round trip runs none of the user's code. Collections and other classes
/// are left out even if they are immutable, because they are compared by reference, so code could tell them from a copy. That does
/// not matter for a state, which is never shared, so <see cref="CompileIsExact"/> accepts lists too.
/// <para>
/// A call to a room on the same instance skips JSON for such values. Inheritance, computed properties, initializers, converters and JSON
/// attributes other than <c>[JsonPropertyName]</c> rule a record out. A changed option other than converters and the naming policy rules out
/// all.
/// </para>
/// </remarks>
/// <param name="configured">The user's options.</param>
/// <param name="contracts">The options that write calls and replies.</param>
internal sealed class ImmutableTypes(JsonSerializerOptions configured, JsonSerializerOptions contracts)
{
    private const long NeedsJson = int.MaxValue;
    private const long SimpleBytes = 48;
    private const long BytesPerCharacter = 6;

    // It also ends the search in a type that contains itself.
    private const int MaxDepth = 8;

    private static readonly Type[] Simple =
    [
        typeof(bool), typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long), typeof(ulong),
        typeof(Guid), typeof(TimeSpan), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly),
    ];

    private static readonly Dictionary<Type, Delegate> Checked = new()
    {
        [typeof(string)] = (string? text) => text.AsSpan().ContainsAnyInRange('\ud800', '\udfff') ? NeedsJson : BytesOf(text ?? ""),
        [typeof(double)] = (double number) => double.IsFinite(number) ? SimpleBytes : NeedsJson,
        [typeof(float)] = (float number) => float.IsFinite(number) ? SimpleBytes : NeedsJson,
        [typeof(decimal)] = (decimal number) => number == 0 && decimal.IsNegative(number) ? NeedsJson : SimpleBytes,
        [typeof(DateTime)] = (DateTime time) => time.Kind == DateTimeKind.Local ? NeedsJson : SimpleBytes,
    };

    private static readonly Type[] Lists = [typeof(List<>), typeof(ImmutableList<>), typeof(ImmutableArray<>)];

    // Converters are checked for each type. The chain is another view of the resolver.
    private static readonly string[] HarmlessOptions =
    [
        nameof(JsonSerializerOptions.PropertyNamingPolicy), nameof(JsonSerializerOptions.Converters), nameof(JsonSerializerOptions.TypeInfoResolverChain),
    ];

    // The mutable lists in the value that this thread is checking.
    [ThreadStatic]
    private static HashSet<object>? _mutableLists;

    private readonly bool _hasDefaultOptions = typeof(JsonSerializerOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance)
        .All(option => HarmlessOptions.Contains(option.Name) || PublishedJson.HasDefault(configured, option));

    /// <summary>Returns a function for the values of a type, or <see langword="null"/> if all of them need JSON.</summary>
    /// <remarks>The function returns an upper bound of the size as JSON, which is above every limit if the value needs JSON.</remarks>
    public Func<object?, long>? CompileMaxBytes(Type type) => Compile(type, withLists: false);

    /// <summary>Returns a function that tells whether a value would certainly come back from its JSON unchanged. It may contain lists.</summary>
    public Func<object?, bool> CompileIsExact(Type type) => Compile(type, withLists: true) is { } maxBytes ? value => IsExact(maxBytes, value) : _ => false;

    private static bool IsExact(Func<object?, long> maxBytes, object? value)
    {
        try
        {
            return maxBytes(value) < NeedsJson;
        }
        finally
        {
            _mutableLists = null;
        }
    }

    private static long BytesOfList<TList, TItem>(TList? list, Func<TItem, long> bytesOfItem)
        where TList : IReadOnlyList<TItem>
    {
        if (list is null)
            return SimpleBytes;
        if (list.GetType() != typeof(TList) || list is ImmutableArray<TItem> { IsDefault: true })
            return NeedsJson;

        // A list that appears twice would come back as two.
        if (list is List<TItem> or TItem[] { Length: > 0 } && !(_mutableLists ??= new(ReferenceEqualityComparer.Instance)).Add(list))
            return NeedsJson;
        var sum = SimpleBytes;
        for (var index = 0; index < list.Count && sum < NeedsJson; index++)
            sum += bytesOfItem(list[index]);
        return sum;
    }

    private static Type? ItemOf(Type type) => type.IsSZArray ? type.GetElementType()
        : type.IsGenericType && Lists.Contains(type.GetGenericTypeDefinition()) ? type.GenericTypeArguments[0]
        : null;

    private static long BytesOf(string text) => (BytesPerCharacter * text.Length) + 4;

    // An enum travels by name, and one of flags can have all of its names.
    private static long MaxBytesOfEnum(Type type)
    {
        var names = type.GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(member => BytesOf(member.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? member.Name))
            .Append(SimpleBytes);
        return type.IsDefined(typeof(FlagsAttribute), inherit: false) ? names.Sum() : names.Max();
    }

    private static bool IsCustomized(MemberInfo member) => member.CustomAttributes.Any(
        attribute => attribute.AttributeType.IsAssignableTo(typeof(JsonAttribute)) && attribute.AttributeType != typeof(JsonPropertyNameAttribute));

    private static bool IsAutomatic(MethodInfo? accessor) => accessor?.IsDefined(typeof(CompilerGeneratedAttribute)) != false;

    /// <summary>Returns the read-only field of an auto-property that the serializer writes and reads, or <see langword="null"/>.</summary>
    private static FieldInfo? FieldOf(JsonPropertyInfo property) =>
        property is { Get: not null, Set: not null, AttributeProvider: PropertyInfo member }
        && !IsCustomized(member) && IsAutomatic(member.GetMethod) && IsAutomatic(member.SetMethod)
        && RoomContracts.FieldOf(member) is { IsInitOnly: true } field ? field : null;

    /// <summary>Whether a constructor does nothing but store each argument in its property, as that of a positional record does.</summary>
    private static bool OnlyStoresArguments(ConstructorInfo constructor, JsonTypeInfo contract)
    {
        var code = new ReadOnlySpan<byte>(constructor.GetMethodBody()?.GetILAsByteArray());
        foreach (var parameter in constructor.GetParameters())
        {
            var argument = parameter.Position + 1;
            byte[] load = argument < 4 ? [(byte)(OpCodes.Ldarg_0.Value + argument)] : [(byte)OpCodes.Ldarg_S.Value, (byte)argument];
            var property = contract.Properties.FirstOrDefault(each => each.AssociatedParameter?.Position == parameter.Position);
            if (property is null || Take(ref code, [.. load, (byte)OpCodes.Stfld.Value], contract.Type) is not { } field
                || !field.HasSameMetadataDefinitionAs(FieldOf(property)!))
                return false;
        }

        return (contract.Type.IsValueType || Take(ref code, [(byte)OpCodes.Call.Value], contract.Type)?.DeclaringType == typeof(object))
            && code.TrimStart((byte)OpCodes.Nop.Value).SequenceEqual([(byte)OpCodes.Ret.Value]);
    }

    /// <summary>Reads the instructions that load <c>this</c> and then use a member of it, and returns that member.</summary>
    private static MemberInfo? Take(ref ReadOnlySpan<byte> code, byte[] instructions, Type owner)
    {
        byte[] expected = [(byte)OpCodes.Ldarg_0.Value, .. instructions];
        if (!code.StartsWith(expected))
            return null;
        var token = BinaryPrimitives.ReadInt32LittleEndian(code[expected.Length..]);
        code = code[(expected.Length + sizeof(int))..];
        return owner.Module.ResolveMember(token, owner.GenericTypeArguments, null);
    }

    private static bool IsPlainRecord(JsonTypeInfo contract) =>
        contract is
        {
            Kind: JsonTypeInfoKind.Object,
            PolymorphismOptions: null,
            OnSerializing: null,
            OnSerialized: null,
            OnDeserializing: null,
            OnDeserialized: null,
        }
        && contract.Properties.All(property => FieldOf(property) is not null)
        && contract.Properties.Count == contract.Type.GetFields(RoomContracts.Declared).Length
        && (contract.ConstructorAttributeProvider is ConstructorInfo constructor ? OnlyStoresArguments(constructor, contract) : contract.Type.IsValueType);

    private Func<object?, long>? Compile(Type type, bool withLists)
    {
        var value = Expression.Parameter(typeof(object));
        return _hasDefaultOptions && MaxBytes(Expression.Convert(value, type), withLists, depth: 0) is { } bytes
            ? Expression.Lambda<Func<object?, long>>(bytes, value).Compile()
            : null;
    }

    private MethodCallExpression? MaxBytesOfList(Expression list, ParameterExpression item, int depth)
    {
        if (MaxBytes(item, withLists: true, depth) is not { } bytes)
            return null;
        var bytesOfItem = Expression.Constant(Expression.Lambda(bytes, item).Compile());
        return Expression.Call(typeof(ImmutableTypes), nameof(BytesOfList), [list.Type, item.Type], list, bytesOfItem);
    }

    private Expression? MaxBytes(Expression value, bool withLists, int depth)
    {
        var type = value.Type;
        if (depth > MaxDepth || IsCustomized(type) || configured.Converters.Any(converter => converter.CanConvert(type)))
            return null;
        if (type.IsEnum)
            return Expression.Constant(MaxBytesOfEnum(type));
        if (Simple.Contains(type))
            return Expression.Constant(SimpleBytes);
        if (Checked.TryGetValue(type, out var check))
            return Expression.Invoke(Expression.Constant(check), value);
        if (Nullable.GetUnderlyingType(type) is not null)
            return MaxBytes(Expression.Call(value, nameof(Nullable<>.GetValueOrDefault), null), withLists, depth);
        if (withLists && ItemOf(type) is { } item)
            return MaxBytesOfList(value, Expression.Parameter(item), depth + 1);
        var isRecord = type.GetMethod("PrintMembers", RoomContracts.Declared) is not null && (type.IsValueType || type.BaseType == typeof(object));
        if (!isRecord || contracts.GetTypeInfo(type) is not { } contract || !IsPlainRecord(contract))
            return null;

        Expression sum = Expression.Constant(SimpleBytes);
        foreach (var property in contract.Properties)
        {
            if (MaxBytes(Expression.Field(value, FieldOf(property)!), withLists, depth + 1) is not { } bytes)
                return null;
            sum = Expression.Add(sum, Expression.Add(bytes, Expression.Constant(BytesOf(property.Name))));
        }

        return type.IsValueType ? sum : Expression.Condition(
            Expression.ReferenceEqual(value, Expression.Constant(null)),
            Expression.Constant(SimpleBytes),
            Expression.Condition(Expression.TypeEqual(value, type), sum, Expression.Constant(NeedsJson)));
    }
}
