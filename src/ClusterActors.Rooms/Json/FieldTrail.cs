using System.Collections.Concurrent;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ClusterActors.Rooms.Api;

namespace ClusterActors.Rooms.Json;

/// <summary>The references and numbers in all the fields and items of one mutable state, in the order of a walk through it.</summary>
/// <remarks>
/// If a later walk finds the same, nothing has changed in place. That is far cheaper than a serialization. A difference proves nothing,
/// because the field may not be stored. It belongs to one room's object.
/// </remarks>
/// <param name="walks">The code for the classes of the state.</param>
internal sealed class FieldTrail(FieldWalks walks)
{
    // The serializer has the same limit. It also ends the walk in a cycle.
    private const int MaxDepth = 64;

    private readonly List<object?> _references = [];
    private readonly List<byte> _numbers = [];
    private (Type? Type, Action<FieldTrail, object>? Walk) _last;
    private int _referencesSeen;
    private int _numbersSeen;
    private int _depth;
    private int _maxBytes;
    private bool _isRecording;
    private bool _matches;

    /// <summary>The size of the trail.</summary>
    public int Bytes => (_references.Count * IntPtr.Size) + _numbers.Count;

    /// <summary>Replaces the trail with that of a state.</summary>
    /// <param name="state">The state.</param>
    /// <param name="maxBytes">Ends the walk through a state that refers to more than its data.</param>
    /// <returns>Whether the trail covers the whole state.</returns>
    public bool TryRecord(object state, int maxBytes)
    {
        _references.Clear();
        _numbers.Clear();
        (_isRecording, _maxBytes) = (true, maxBytes);
        return Walk(state);
    }

    /// <summary>Whether a state is certainly the same as when it was recorded.</summary>
    public bool Matches(object state)
    {
        _isRecording = false;
        return Walk(state) && _referencesSeen == _references.Count && _numbersSeen == _numbers.Count;
    }

    /// <summary>Notes a value that has no references.</summary>
    public void Number<T>(T value) => Numbers(new ReadOnlySpan<T>(in value));

    /// <summary>Notes an object in which nothing can change.</summary>
    public void Reference(object? value)
    {
        // A walk that has failed, as in a cycle, still passes the rest of each enclosing collection.
        if (!_matches)
            return;
        if (_isRecording)
            _references.Add(value);
        else if (_referencesSeen >= _references.Count || _references[_referencesSeen++] != value)
            _matches = false;
    }

    /// <summary>Notes an object with all that it contains.</summary>
    public void Content(object? value)
    {
        Reference(value);
        if (value is null || !_matches)
            return;
        if (value.GetType() != _last.Type)
            _last = (value.GetType(), walks.Of(value.GetType()));
        if (_last.Walk is not { } walk || ++_depth > MaxDepth || (_isRecording && _references.Count * IntPtr.Size > _maxBytes))
            _matches = false;
        else
            walk(this, value);
        _depth--;
    }

    /// <summary>Notes the items of a collection.</summary>
    public void Items<T>(IEnumerable<T> items, Action<FieldTrail, T> note)
    {
        if (items is not (T[] or List<T>))
        {
            foreach (var item in items)
                note(this, item);
        }
        else if (!RuntimeHelpers.IsReferenceOrContainsReferences<T>())
        {
            Numbers(SpanOf(items));
        }
        else
        {
            foreach (var item in SpanOf(items))
                note(this, item);
        }

        // Without these, an item could move from the end of one collection to the start of the next.
        Number((_isRecording ? _references.Count : _referencesSeen, _isRecording ? _numbers.Count : _numbersSeen));
    }

    private static ReadOnlySpan<T> SpanOf<T>(IEnumerable<T> items) => items is List<T> list ? CollectionsMarshal.AsSpan(list) : new ReadOnlySpan<T>((T[])items);

    private void Numbers<T>(ReadOnlySpan<T> values)
    {
        var bytes = MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref MemoryMarshal.GetReference(values)), values.Length * Unsafe.SizeOf<T>());
        if (_isRecording && _numbers.Count + bytes.Length <= _maxBytes)
            _numbers.AddRange(bytes);
        else if (!_isRecording && CollectionsMarshal.AsSpan(_numbers)[_numbersSeen..].StartsWith(bytes))
            _numbersSeen += bytes.Length;
        else
            _matches = false;
    }

    private bool Walk(object state)
    {
        (_referencesSeen, _numbersSeen, _depth, _matches) = (0, 0, 0, true);
        try
        {
            Content(state);
            return _matches;
        }
        catch (InvalidOperationException)
        {
            // Another thread has changed a collection that is not stored.
            return false;
        }
    }
}

/// <summary>Compiles the code that passes the fields or items of a class to a <see cref="FieldTrail"/>. Thread-safe.</summary>
/// <remarks>It does not trust the serializer's list of derived types, because a converter or a private field can hold any other.</remarks>
/// <param name="followsDelegates">Whether it walks closures. A room and its tables then count as references.</param>
internal sealed class FieldWalks(bool followsDelegates = false)
{
    private static readonly ParameterExpression Trail = Expression.Parameter(typeof(FieldTrail));

    private readonly ConcurrentDictionary<Type, Action<FieldTrail, object>?> _walks = new();

    /// <returns><see langword="null"/> if the class may have data that a walk cannot see.</returns>
    public Action<FieldTrail, object>? Of(Type type) =>
        _walks.GetOrAdd(type, static (type, ofClosure) => (ofClosure ? OfClosurePart(type) : null) ?? Compile(type), followsDelegates);

    private static Action<FieldTrail, object>? OfClosurePart(Type type)
    {
        if (type.IsAssignableTo(typeof(Room)) || type.IsAssignableTo(typeof(IRoomTable)))
            return static (_, _) => { };
        return type.IsAssignableTo(typeof(Delegate)) ? NoteTargets : null;
    }

    private static void NoteTargets(FieldTrail trail, object value)
    {
        foreach (var each in Delegate.EnumerateInvocationList((Delegate)value))
            trail.Content(each.Target);
    }

    // The compiler keeps the delegate of an inner lambda in its closure, from the first use on.
    private static bool IsData(FieldInfo field) => !field.Name.StartsWith("<>9__", StringComparison.Ordinal);

    private static bool HasReferences(Type type) =>
        (bool)typeof(RuntimeHelpers).GetMethod(nameof(RuntimeHelpers.IsReferenceOrContainsReferences))!.MakeGenericMethod(type).Invoke(null, null)!;

    /// <summary>Returns the type of the items of an array or a generic collection of .NET; otherwise <see langword="null"/>.</summary>
    private static Type? ItemOf(Type type) => type.IsSZArray ? type.GetElementType()
        : type is { IsValueType: false, Namespace: { } name } && name.StartsWith("System.Collections.", StringComparison.Ordinal)
            ? type.GetInterface(typeof(IReadOnlyCollection<>).Name)?.GenericTypeArguments[0]
        : null;

    private static Action<FieldTrail, object>? Compile(Type type)
    {
        try
        {
            var value = Expression.Parameter(typeof(object));
            return Expression.Lambda<Action<FieldTrail, object>>(ContentOf(Expression.Convert(value, type)), Trail, value).Compile();
        }
        catch (Exception failure) when (failure is NotSupportedException or ArgumentException or AmbiguousMatchException)
        {
            // The class has a pointer, or hides its data in another way.
            return null;
        }
    }

    private static Expression ContentOf(Expression value)
    {
        var type = value.Type;
        if (type.IsValueType)
            return Note(value, isImmutable: false);
        if (DeepImmutable.Is(type))
            return Expression.Empty();
        if (ItemOf(type) is { } itemType)
        {
            var item = Expression.Parameter(itemType);
            var note = Expression.Lambda(Note(item, isImmutable: false), Trail, item).Compile();
            return Expression.Call(Trail, nameof(FieldTrail.Items), [itemType], value, Expression.Constant(note));
        }

        // The other classes of .NET can keep their data anywhere, as a JsonNode or a delegate does.
        return RoomContracts.IsFramework(type) || DeepImmutable.FieldsOf(type).Any(field => RoomContracts.IsFramework(field.DeclaringType!))
            ? throw new NotSupportedException()
            : FieldsOf(value, isImmutable: false);
    }

    private static BlockExpression FieldsOf(Expression value, bool isImmutable) => value.Type.IsDefined(typeof(InlineArrayAttribute))
        ? throw new NotSupportedException()
        : Expression.Block(typeof(void), DeepImmutable.FieldsOf(value.Type).Where(IsData).Select(field => Note(Expression.Field(value, field), isImmutable)));

    private static Expression Note(Expression value, bool isImmutable)
    {
        var type = value.Type;
        if (!HasReferences(type))
            return Expression.Call(Trail, nameof(FieldTrail.Number), [type], value);
        isImmutable = isImmutable || DeepImmutable.Is(type);
        return type.IsValueType
            ? FieldsOf(value, isImmutable)
            : Expression.Call(Trail, isImmutable ? nameof(FieldTrail.Reference) : nameof(FieldTrail.Content), null, value);
    }
}
