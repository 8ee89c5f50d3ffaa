using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes the values of one type so that they come back unchanged, and reads them without overlooking a member. Thread-safe.</summary>
/// <remarks>The check costs CPU in proportion to the value's size. Calls and replies of sealed records, lists and simple values skip it.</remarks>
internal sealed class JsonCarrier
{
    private static readonly DateTimeOffset SampleTime = new(2030, 1, 2, 13, 37, 0, TimeSpan.Zero);

    // The order of their items can depend on hash codes, which differ between processes.
    private static readonly Type[] HashedSets = [typeof(ImmutableHashSet<>), typeof(IImmutableSet<>), typeof(IReadOnlySet<>), typeof(ISet<>)];

    private readonly RoomJson _application;
    private readonly RoomJson _json;
    private readonly string _role;
    private readonly bool _isPlain;
    private readonly bool _isState;
    private readonly Func<object?, long>? _maxBytes;
    private readonly Lazy<Func<object?, bool>>? _isExact;
    private bool? _mayVary;
    private bool? _isWrittenByApplication;

    /// <param name="json">The serializer.</param>
    /// <param name="type">The declared type.</param>
    /// <param name="role">What the values are, for errors, such as <c>state</c>, <c>call</c> or <c>reply</c>.</param>
    /// <param name="checksEveryValue">Whether it is a state. Even a plain value is then read back, and must not share a mutable object.</param>
    public JsonCarrier(RoomJson json, Type type, string role, bool checksEveryValue = false)
    {
        _application = json;
        _json = json.For(type);
        _role = role;
        Contract = _json.Options.GetTypeInfo(type);
        Written = EnumNames.IsCaseIn(Contract) ? Contract : _json.ForStored(type).Options.GetTypeInfo(type);
        _isState = checksEveryValue;
        _isPlain = !checksEveryValue && _json.Comparer.IsPlain(type);
        _maxBytes = checksEveryValue ? null : _json.Immutable.CompileMaxBytes(type);
        _isExact = checksEveryValue ? new(() => _json.Immutable.CompileIsExact(type)) : null;
    }

    public JsonTypeInfo Contract { get; }

    /// <summary>The contract that <see cref="Write(object?)"/> uses. It has the names of enums, also where <see cref="Contract"/> has numbers.</summary>
    public JsonTypeInfo Written { get; }

    /// <summary>Whether equal values may have different JSON, because the application's code writes some of it, or they have a set.</summary>
    public bool MayVary => _mayVary ??= IsWrittenByApplication
        || TypeModel.ContractsIn(Contract).Any(part => part.Type.IsGenericType && HashedSets.Contains(part.Type.GetGenericTypeDefinition()));

    private bool IsWrittenByApplication => _isWrittenByApplication ??= ValueHash.IsNeededFor(Contract);

    private JsonTypeInfo ForKeys => field ??= EnumNames.HasUnion(Contract) ? _json.ForKeys.GetTypeInfo(Contract.Type) : Contract;

    /// <summary>Returns a value that may pass by reference and certainly fits a size limit; otherwise <see langword="null"/>.</summary>
    public SharedValue? TryShare(object? value, int limit) => _maxBytes?.Invoke(value) <= limit ? new SharedValue(value, this) : null;

    /// <summary>Writes a value, with its text as UTF-8.</summary>
    /// <exception cref="RefusedException">The value cannot be written, or would come back different or unreadable.</exception>
    public byte[] Write(object? value) => JsonText.Compact(TryWriteNames(value) ?? WriteWith(Contract, value));

    /// <summary>Writes the state of a room. It has the names of enums by its options.</summary>
    /// <exception cref="RefusedException">As for <see cref="Write(object?)"/>, or a collection has changed while it was shared.</exception>
    public byte[] WriteState(object state, SharedCollections? shared) => JsonText.Compact(WriteWith(Contract, state, shared: shared));

    /// <summary>Writes a value for the keys of calls, exactly as version 0.11 has: with the user's escapes, and with numbers for enums.</summary>
    /// <exception cref="RefusedException">The value cannot be written, or would come back different or unreadable.</exception>
    public byte[] WriteEscaped(object? value) => WriteWith(ForKeys, value);

    /// <summary>Returns the results of <see cref="Write(object?)"/> and of <see cref="WriteEscaped"/>.</summary>
    /// <exception cref="RefusedException">The value cannot be written, or would come back different or unreadable.</exception>
    public (byte[] Json, byte[] Escaped) WriteCall(object value)
    {
        var escaped = WriteEscaped(value);
        return (Written == ForKeys ? JsonText.Compact(escaped) : Write(value), escaped);
    }

    /// <summary>Writes a value that is limited by <see cref="RoomOptions.MaxCallBytes"/>.</summary>
    /// <exception cref="RefusedException">The value cannot be written, or is too large.</exception>
    public byte[] Write(object value, int maxBytes) => Write(value) is var bytes && bytes.Length <= maxBytes
        ? bytes
        : throw new RefusedException(
            RoomStatus.TooLarge, $"The {_role} {value.GetType().Name} has {bytes.Length} bytes; RoomOptions.MaxCallBytes is {maxBytes}.");

    /// <summary>Returns the <see cref="ValueHash"/> of the value that a reader gets; <see langword="null"/> if there is none.</summary>
    public UInt128? HashOfValue(byte[] bytes)
    {
        try
        {
            // The stored hashes of values that the application writes have simple names.
            return ValueHash.Of(JsonSerializer.Deserialize(bytes, Written), hasFullNames: !IsWrittenByApplication);
        }
        catch (Exception)
        {
            // A converter can throw anything, and may lack the key to decrypt here. A room that cannot read the call reports that.
            return null;
        }
    }

    /// <summary>Reads a value.</summary>
    /// <param name="bytes">The JSON.</param>
    /// <param name="unknown">The members that the type does not have, with their paths.</param>
    public object? Read(byte[] bytes, out IEnumerable<(string Path, JsonNode? Value)> unknown)
    {
        (var value, _, unknown) = _application.Dialects.Read(bytes, Contract.Type);
        return value;
    }

    private byte[]? TryWriteNames(object? value)
    {
        try
        {
            return Written == Contract ? null : WriteWith(Written, value, mustCheck: MayVary);
        }
        catch (RefusedException)
        {
            // A converter can write an enum with the options, and read its number by hand. Any other failure recurs with numbers.
            return null;
        }
    }

    private byte[] WriteWith(JsonTypeInfo contract, object? value, bool mustCheck = false, SharedCollections? shared = null)
    {
        byte[] bytes;
        Difference? difference = null;
        Dictionary<object, object>? copies = null;
        try
        {
            bytes = JsonSerializer.SerializeToUtf8Bytes(value, contract);
            if (mustCheck || NeedsCheck(value, bytes))
            {
                var copy = JsonSerializer.Deserialize(bytes, contract);
                copies = shared?.Copies;
                difference = _isState ? _json.Comparer.CompareWithReferences(value, copy, ref copies) : _json.Comparer.Compare(value, copy);
            }
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The constructors, properties and converters of the type can throw anything.
            throw new RefusedException(RoomStatus.Failed, $"The {_role} {Contract.Type.Name} cannot be written as JSON and read again: {failure.Message}");
        }

        if (difference is not null)
            throw new RefusedException(RoomStatus.Failed, $"The {_role} {Contract.Type.Name}{difference.Path} {difference.Problem}.");
        shared?.Copies = copies;
        return _json == _application ? bytes : ForOlderVersions(value, bytes);
    }

    // Readers try the application's options first, so the writer must use a spelling that those read correctly. A converter may accept
    // only its own spelling, as one that encrypts does.
    private byte[] ForOlderVersions(object? value, byte[] standard)
    {
        var options = _application.Options;
        return IfReadable(_json.Comparer, () => standard)
            ?? IfReadable(_application.Comparer, () => KeepsMinutes() ? JsonSerializer.SerializeToUtf8Bytes(value, Contract.Type, options) : null)
            ?? standard;

        // Schedules work with a converter that rounds times, but in no version with one that drops the time of day.
        bool KeepsMinutes() => JsonSerializer.Deserialize<DateTimeOffset>(JsonSerializer.Serialize(SampleTime, options), options) == SampleTime;

        byte[]? IfReadable(ValueComparer comparer, Func<byte[]?> write)
        {
            try
            {
                if (write() is not { } bytes)
                    return null;
                return comparer.Compare(value, _application.Dialects.ReadWithOwnOptions(bytes, Contract.Type).Value) is null ? bytes : null;
            }
            catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
            {
                return null;
            }
        }
    }

    // The writer replaces half of a surrogate pair with U+FFFD. A reply that is declared as object always arrives as a JsonElement.
    private bool NeedsCheck(object? value, byte[] bytes) => _isPlain
        ? (value is not null && Contract.Kind != JsonTypeInfoKind.None && value.GetType() != Contract.Type) || bytes.AsSpan().IndexOf(@"\uFFFD"u8) >= 0
        : _isExact?.Value(value) != true && (Contract.Type != typeof(object) || _role != "reply");
}
