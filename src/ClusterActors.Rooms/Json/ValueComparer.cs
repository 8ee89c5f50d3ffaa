using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Api;

namespace ClusterActors.Rooms.Json;

/// <summary>Where and how a value differs from its copy.</summary>
/// <param name="Path">The member, such as <c>.Players[2].Name</c>; empty for the value itself.</param>
/// <param name="Problem">What would happen to it, and the remedy.</param>
internal sealed record Difference(string Path, string Problem)
{
    public Difference Under(string parent) => this with { Path = parent + Path };
}

/// <summary>Compares a value with the copy that was read back from its JSON. Thread-safe.</summary>
/// <remarks>
/// Objects are compared by their fields, because <c>Equals</c> may ignore members and computed properties may read a clock.
/// Collections are compared by their items.
/// </remarks>
/// <param name="options">The options that have written the JSON.</param>
/// <param name="comparesCopies">Whether both values were read from JSON, so that no converter explains a difference.</param>
internal sealed class ValueComparer(JsonSerializerOptions options, bool comparesCopies = false)
{
    /// <param name="Kind">How the serializer treats the type.</param>
    /// <param name="Fields">The fields to compare.</param>
    /// <param name="Comparer">The comparer of a set or a dictionary.</param>
    /// <param name="Item">The declared type of a collection's items.</param>
    /// <param name="IsMutable">Whether an object can change, apart from the objects that it refers to.</param>
    private sealed record Shape(JsonTypeInfoKind Kind, FieldInfo[] Fields, PropertyInfo? Comparer, Type? Item = null, bool IsMutable = false)
    {
        /// <inheritdoc cref="MutableObjects.LooksMutable" path="/summary"/>
        public bool LooksMutable { get; init; }
    }

    /// <summary>Ends cycles, and limits the recursion. Most values are shallow, so it begins to remember objects only at a certain depth.</summary>
    private struct CycleGuard
    {
        public int Depth;
        public HashSet<object>? Seen;

        // The rest of each long chain, such as the nodes of a linked collection.
        public Queue<(object Value, object Copy)>? Postponed;

        public MutableObjects? Mutable;
    }

    private const int TrailDepth = 16;
    private const int MaxDepth = 128;

    private static readonly Difference Lost = new(
        "", "would come back with another value. Make it public or add [JsonInclude] to carry it, or add [JsonIgnore] to drop it");
    private static readonly Type[] Lists = [typeof(List<>), typeof(ImmutableList<>), typeof(ImmutableArray<>)];

    private readonly ConcurrentDictionary<Type, Shape> _shapes = new();

    /// <summary>Returns the name in the source code. The compiler names its fields <c>&lt;Name&gt;...</c>.</summary>
    public static string NameOf(FieldInfo field) => field.Name is ['<', .. var rest] ? rest[..rest.IndexOf('>', StringComparison.Ordinal)] : field.Name;

    /// <summary>Returns the first difference, or <see langword="null"/> if there is none.</summary>
    public Difference? Compare(object? value, object? copy) => Compare(value, copy, mutable: null);

    /// <summary>Like <see cref="Compare(object?, object?)"/>, but a mutable object that has become two objects is a difference too.</summary>
    /// <param name="value">The state.</param>
    /// <param name="copy">Its copy.</param>
    /// <param name="copies">The <see cref="SharedCollections.Copies"/> of the last save. Those of this one replace them.</param>
    public Difference? CompareWithReferences(object? value, object? copy, ref Dictionary<object, object>? copies)
    {
        var earlier = copies;
        var mutable = new MutableObjects(HasChanged);
        var difference = Compare(value, copy, mutable);
        copies = mutable.CopiesOfShared();
        if (difference?.Problem != MutableObjects.Split.Problem || mutable.Shared is not { } shared)
            return difference;
        var first = Compare(value, copy, new MutableObjects(HasChanged, wanted: shared));
        return difference with
        {
            Problem = $"is the same mutable object as {value!.GetType().Name}{first?.Path}, and they would come back as two objects. "
                + "Keep it in one place and refer to it by an id, store a copy, or make it immutable",
        };

        bool HasChanged(object collection) => earlier?.GetValueOrDefault(collection) is { } before && Compare(collection, before) is not null;
    }

    /// <summary>Whether the declaration of a type shows that its values need no comparison, unless they are of a derived type.</summary>
    public bool IsPlain(Type type) => options.DefaultIgnoreCondition == JsonIgnoreCondition.Never && IsPlain(type, []);

    private static FieldInfo[] FieldsOf(Type type, bool isCollection, bool withConverted)
    {
        var fields = new List<FieldInfo>();
        var excluded = new HashSet<FieldInfo?>();
        for (var owner = type; owner is not null && !(isCollection && RoomContracts.IsFramework(owner)); owner = owner.BaseType)
        {
            excluded.UnionWith(owner.GetMembers(RoomContracts.Declared)
                .Where(member => RoomContracts.IsIgnored(member) || (!withConverted && member.IsDefined(typeof(JsonConverterAttribute), inherit: false)))
                .Select(RoomContracts.FieldOf));
            excluded.UnionWith(OrphansOf(owner));

            // Delegates are the subscribers of events, which are not data.
            fields.AddRange(
                owner.GetFields(RoomContracts.Declared).Where(field => !excluded.Contains(field) && !field.FieldType.IsSubclassOf(typeof(Delegate))));
        }

        return [.. fields];
    }

    /// <summary>Returns the fields of the properties that a hot reload has removed or renamed. Live objects still have values in them.</summary>
    private static IEnumerable<FieldInfo> OrphansOf(Type owner) => owner.GetFields(RoomContracts.Declared)
        .Where(field => field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal))
        .Except(owner.GetProperties(RoomContracts.Declared).Select(RoomContracts.FieldOf).OfType<FieldInfo>());

    /// <summary>Whether a collection is one that only provides its items, so that another kind may take its place.</summary>
    private static bool IsExchangeable(Type collection) => RoomContracts.IsFramework(collection) || collection.Name.StartsWith('<');

    /// <summary>Returns the comparer of a collection; <see langword="null"/> if it behaves like the default one.</summary>
    private static object? CustomComparer(object collection, PropertyInfo? property)
    {
        if (property?.GetValue(collection) is not { } comparer || property.PropertyType.GenericTypeArguments is not [var key])
            return null;
        var sorts = property.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var usual = (sorts ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(key).GetProperty("Default")!.GetValue(null);
        return comparer == usual || (!sorts && ReferenceEquals(comparer, StringComparer.Ordinal)) ? null : comparer;
    }

    private Difference? Compare(object? value, object? copy, MutableObjects? mutable)
    {
        var trail = new CycleGuard { Mutable = mutable };
        var difference = Compare(value, copy, declared: null, ref trail);
        while (difference is null && trail.Postponed?.TryDequeue(out var next) == true)
        {
            trail.Depth = TrailDepth;
            difference = Compare(next.Value, next.Copy, declared: null, ref trail)?.Under("..");
        }

        return difference;
    }

    private bool IsPlain(Type type, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var isRoot = seen.Count == 0;
        if (!seen.Add(type))
            return type.IsSealed || ShapeOf(type).Kind != JsonTypeInfoKind.Object;
        var contract = options.GetTypeInfo(type);
        if (contract.Kind == JsonTypeInfoKind.None)
            return type != typeof(object);
        if (contract.Kind != JsonTypeInfoKind.Object)
            return (type.IsArray || (type.IsGenericType && Lists.Contains(type.GetGenericTypeDefinition()))) && IsPlain(contract.ElementType!, seen);

        // A constructor may change its arguments, unless it is that of a record.
        var isRecord = type.GetMethod("PrintMembers", RoomContracts.Declared) is not null;
        var carried = contract.Properties
            .Where(property => property is { Get: not null, ShouldSerialize: null }
                && (property.AssociatedParameter is null ? property.Set is not null : isRecord))
            .Select(property => property.AttributeProvider is MemberInfo member && RoomContracts.FieldOf(member) is { } field && NameOf(field) == member.Name
                ? field
                : null)
            .ToHashSet();
        return (isRoot || type.IsSealed) && ShapeOf(type).Fields.All(field => carried.Contains(field) && IsPlain(field.FieldType, seen));
    }

    private Shape ShapeOf(Type type) => _shapes.GetOrAdd(type, static (type, owner) =>
    {
        (JsonTypeInfoKind Kind, Type? Item) contract = (JsonTypeInfoKind.Object, null);
        try
        {
            var found = owner.options.GetTypeInfo(type);
            contract = (found.Kind, found.ElementType);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            // A private field can have a type that has no JSON contract. Its fields can still be compared.
        }

        var isCollection = contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary;
        if (contract.Kind == JsonTypeInfoKind.None || (isCollection && !typeof(IEnumerable).IsAssignableFrom(type)))
            return new Shape(JsonTypeInfoKind.None, [], null, IsMutable: type == typeof(byte[]));
        var fields = FieldsOf(type, isCollection, owner.comparesCopies);
        return new Shape(contract.Kind, fields, isCollection ? RoomContracts.ComparerOf(type) : null, contract.Item, MutableObjects.CanChange(type, fields))
        {
            LooksMutable = MutableObjects.LooksMutable(type, fields),
        };
    }, (options, comparesCopies));

    private Difference? Compare(object? value, object? copy, Type? declared, ref CycleGuard trail)
    {
        switch (value, copy)
        {
            case var _ when ReferenceEquals(value, copy):
                return null;
            case (null, _) or (_, null):
                return Lost;
            case (IConvertible and ValueType, _) when value.Equals(copy):
                return null;
            case (string text, string other):
                return text == other
                    ? null
                    : other.Contains('\uFFFD', StringComparison.Ordinal) ? new("", "has half of a surrogate pair, which JSON cannot hold") : Lost;
            case (JsonNode node, JsonNode other):
                return JsonNode.DeepEquals(node, other) ? (node is JsonValue ? null : trail.Mutable?.Add(node, other, declared: null)) : Lost;
        }

        var type = value.GetType();
        var shape = ShapeOf(value.GetType());
        var isCollection = shape.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary;

        // A reply or a call can carry the rows of a table. A state or a row would keep the table itself, which goes on changing.
        var isSentTable = value is IRoomTable && trail.Mutable is null;
        if (type != copy.GetType() && !((isSentTable || IsExchangeable(type)) && value is IEnumerable and not string && copy is IEnumerable))
            return new(
                "",
                $"is a {type.Name} and would come back as a {copy.GetType().Name}. Declare it with its own type, or add [JsonDerivedType] to its base type");
        if (shape.IsMutable && trail.Mutable?.Add(value, copy, declared) is { } split)
            return split;

        // Equal unions can still hide a second reference.
        var hasCase = shape.Kind == JsonTypeInfoKind.Union && trail.Mutable is not null;
        if (shape.Kind != JsonTypeInfoKind.Object && (!isCollection || type.IsValueType) && !hasCase && value.Equals(copy))
            return null;

        // A converter may normalize a value. That is its author's decision.
        if (shape.Kind == JsonTypeInfoKind.None)
            return (comparesCopies ? IsSameCopy(value, copy) : IsWrittenAlike(value, copy)) ? null : Lost;
        if (trail.Depth > MaxDepth)
        {
            (trail.Postponed ??= []).Enqueue((value, copy));
            return null;
        }

        if (trail.Depth > TrailDepth)
            trail.Seen ??= new(ReferenceEqualityComparer.Instance);
        if (trail.Seen?.Add(value) == false)
            return null;
        trail.Depth++;
        var difference = (isCollection ? CompareCollections((IEnumerable)value, (IEnumerable)copy, shape, ref trail) : null)
            ?? (type == copy.GetType() ? CompareFields(value, copy, shape, ref trail) : null);
        trail.Depth--;
        return difference;
    }

    private Difference? CompareFields(object value, object copy, Shape shape, ref CycleGuard trail)
    {
        var isHeld = shape.LooksMutable || trail.Mutable?.IsHeld == true;
        foreach (var field in shape.Fields)
        {
            // The fields of a collection are its own business. It counts as mutable if it offers a way to change them.
            var declared = shape.Item is null ? field.FieldType : typeof(IEnumerable);
            trail.Mutable?.IsHeld = isHeld;
            if (Compare(field.GetValue(value), field.GetValue(copy), declared, ref trail) is { } difference)
                return difference.Under($".{NameOf(field)}");
        }

        return null;
    }

    private Difference? CompareCollections(IEnumerable value, IEnumerable copy, Shape shape, ref CycleGuard trail)
    {
        var comparer = ShapeOf(copy.GetType()).Comparer;
        if (comparer is not null && shape.Comparer is not null && shape.Comparer.GetValue(value) != comparer.GetValue(copy)
            && CustomComparer(value, shape.Comparer)?.GetType() != CustomComparer(copy, comparer)?.GetType())
        {
            return new(
                "",
                "would come back with another comparer. Use the default comparer, or set yours in the initializer of a mutable collection or in the setter");
        }

        if (value is IDictionary entries && copy is IDictionary others && entries.Count == others.Count && entries.Keys.Cast<object>().All(others.Contains))
            return CompareEntries(entries, others, shape.Item, ref trail);
        List<object?> items = [.. value.Cast<object?>()], copies = [.. copy.Cast<object?>()];
        if (items.Count != copies.Count)
            return Lost;
        var known = trail.Mutable?.Count ?? 0;
        var difference = CompareItems(items, copies, shape.Item, ref trail);
        if (difference is null || (shape.Comparer is null && value is not IDictionary))
            return difference;

        // Sets and dictionaries have no order to keep.
        trail.Seen?.ExceptWith(items.OfType<object>());
        trail.Mutable?.KeepFirst(known);
        return CompareItems([.. items.OrderBy(JsonOf, StringComparer.Ordinal)], [.. copies.OrderBy(JsonOf, StringComparer.Ordinal)], shape.Item, ref trail);
    }

    private Difference? CompareEntries(IDictionary entries, IDictionary others, Type? declared, ref CycleGuard trail)
    {
        foreach (DictionaryEntry entry in entries)
        {
            trail.Mutable?.IsHeld = false;
            if (Compare(entry.Value, others[entry.Key], declared, ref trail) is { } difference)
                return difference.Under($"[{entry.Key}]");
        }

        return null;
    }

    private Difference? CompareItems(List<object?> items, List<object?> copies, Type? declared, ref CycleGuard trail)
    {
        for (var index = 0; index < items.Count; index++)
        {
            trail.Mutable?.IsHeld = false;
            if (Compare(items[index], copies[index], declared, ref trail) is { } difference)
                return difference.Under($"[{index}]");
        }

        return null;
    }

    // A converter that encrypts writes another text each time, so its JSON proves nothing.
    private bool IsWrittenAlike(object value, object copy) => JsonOf(value) is { } json
        && (json == JsonOf(copy) || json != JsonOf(value) || (ValueHash.Of(value) is { } hash && hash == ValueHash.Of(copy)));

    private bool IsSameCopy(object value, object copy) => ValueHash.Of(value) is { } hash ? hash == ValueHash.Of(copy) : IsWrittenAlike(value, copy);

    private string? JsonOf(object? value)
    {
        try
        {
            return JsonSerializer.Serialize(value, options);
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException or JsonException)
        {
            return null;
        }
    }
}
