using System.Collections;
using System.Reflection;

namespace ClusterActors.Rooms.Json;

/// <summary>The collections that had several places in a room's state at its last save. It belongs to one room's object.</summary>
internal sealed class SharedCollections
{
    /// <summary>Each of them with a copy from that save; <see langword="null"/> if there are none.</summary>
    public Dictionary<object, object>? Copies { get; set; }
}

/// <summary>The mutable objects that one comparison has met in a state, each with its copy. It finds an object that has two copies.</summary>
/// <remarks>
/// The copies decide, so a reference that a constructor, a callback or the serializer restores is no problem. Records often share a collection
/// that they never change, so a collection that no mutable object holds counts only once it has changed.
/// </remarks>
/// <param name="hasChanged">Whether a collection has changed since the last save, at which it was shared too.</param>
/// <param name="wanted">An object at whose first place the comparison is to stop, to learn that path.</param>
internal sealed class MutableObjects(Predicate<object> hasChanged, object? wanted = null)
{
    private readonly record struct Met(object Copy, bool IsWritable, bool IsHeld, bool IsShared);

    private const int FSharpKindMask = 31;
    private const int FSharpRecordKind = 2;

    /// <summary>The difference at which <see cref="Add"/> stops a comparison.</summary>
    public static readonly Difference Split = new("", "would come back as two objects");

    private static readonly Type[] ReadOnlyViews =
    [
        typeof(IEnumerable), typeof(IEnumerable<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IReadOnlySet<>),
        typeof(IReadOnlyDictionary<,>),
    ];

    private OrderedDictionary<object, Met>? _copies;
    private bool _hasShared;

    /// <summary>The last object that has had two copies.</summary>
    public object? Shared { get; private set; }

    /// <summary>Whether the comparison is in a member of a mutable object, and not in the items of a collection there.</summary>
    public bool IsHeld { get; set; }

    public int Count => _copies?.Count ?? 0;

    /// <summary>Whether the objects of a class can change, apart from the objects that they refer to.</summary>
    /// <param name="type">The class.</param>
    /// <param name="fields">Its stored fields.</param>
    public static bool CanChange(Type type, FieldInfo[] fields) =>
        LooksMutable(type, fields) && (IsMutableCollection(type) || Array.Exists(fields, field => FieldWriters.MayWriteLater(type, field)));

    /// <summary>Whether the declaration of a class allows changes. The collections in its members then count as held.</summary>
    /// <inheritdoc cref="CanChange" path="/param"/>
    public static bool LooksMutable(Type type, FieldInfo[] fields) =>
        !type.IsValueType
        && (Array.Exists(fields, field => !field.IsInitOnly && (field.IsPublic || !IsFSharpRecord(type))) || IsMutableCollection(type));

    /// <summary>Notes a mutable object, and returns <see cref="Split"/> if it has had another copy.</summary>
    /// <param name="value">The object.</param>
    /// <param name="copy">What has come back in its place.</param>
    /// <param name="declared">The type of that place, if it is known. A collection that only read-only interfaces refer to counts as immutable.</param>
    public Difference? Add(object value, object copy, Type? declared)
    {
        if (wanted is not null)
            return value == wanted ? Split : null;
        if (value is Array { Length: 0 })
            return null;
        var isWritable = declared is not { IsInterface: true }
            || !ReadOnlyViews.Contains(declared.IsGenericType ? declared.GetGenericTypeDefinition() : declared);
        _copies ??= new(ReferenceEqualityComparer.Instance);
        if (_copies.TryAdd(value, new(copy, isWritable, IsHeld, IsShared: false)))
            return null;
        var first = _copies[value];
        if (first.Copy == copy || !(first.IsWritable || isWritable))
            return null;
        if (!first.IsHeld && !IsHeld && value is IEnumerable && RoomContracts.IsFramework(value.GetType()) && (first.IsShared || !hasChanged(value)))
        {
            _copies[value] = first with { IsShared = true };
            _hasShared = true;
            return null;
        }

        Shared = value;
        return Split;
    }

    /// <summary>Returns the <see cref="SharedCollections.Copies"/>.</summary>
    public Dictionary<object, object>? CopiesOfShared() => _hasShared
        ? new(_copies!.Where(each => each.Value.IsShared).Select(each => KeyValuePair.Create(each.Key, each.Value.Copy)), ReferenceEqualityComparer.Instance)
        : null;

    /// <summary>Forgets the latest objects, which were paired with the wrong copies.</summary>
    public void KeepFirst(int count)
    {
        while (Count > count)
            _copies!.RemoveAt(Count - 1);
    }

    // F# marks no field of a record as read-only, and makes the mutable ones public.
    private static bool IsFSharpRecord(Type type) => type.CustomAttributes.Any(attribute =>
        attribute.AttributeType.FullName == "Microsoft.FSharp.Core.CompilationMappingAttribute"
        && attribute.ConstructorArguments is [{ Value: int flags }, ..] && (flags & FSharpKindMask) == FSharpRecordKind);

    // The collections of .NET that can change all have a public method that empties them.
    private static bool IsMutableCollection(Type type) => type.IsArray
        || (type.IsAssignableTo(typeof(IEnumerable))
            && type.GetMethods().Any(method => method is { Name: "Clear", IsStatic: false } && method.ReturnType == typeof(void)));
}
