using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Actors.Rooms;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>The serializer of a worker's states, calls and replies. Thread-safe.</summary>
internal sealed class RoomJson
{
    private readonly ConcurrentDictionary<Type, JsonCarrier> _entries = new();
    private readonly ConcurrentDictionary<Type, JsonCarrier> _inputs = new();

    /// <param name="configured">The user's options, which must be read-only.</param>
    /// <param name="rooms">The room classes.</param>
    public RoomJson(JsonSerializerOptions configured, IEnumerable<RoomClass> rooms)
        : this(configured, ContractsOf(rooms))
    {
    }

    private RoomJson(JsonSerializerOptions configured, RoomContracts contracts)
    {
        Configured = configured;
        Contracts = contracts;
        Options = contracts.Extend(configured);
        Options.MakeReadOnly();
        Strict = new JsonSerializerOptions(Options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };
        Strict.MakeReadOnly();
        Comparer = new ValueComparer(Options);
        Immutable = new ImmutableTypes(configured, Options);
        Dialects = new JsonDialects(this, other => new RoomJson(other, contracts));
    }

    /// <summary>The user's options, with which version 0.7 stored its states.</summary>
    public JsonSerializerOptions Configured { get; }

    public RoomContracts Contracts { get; }

    /// <summary>The options with <see cref="RoomContracts"/>. They skip unknown members.</summary>
    public JsonSerializerOptions Options { get; }

    /// <summary>The same options, except that they throw at an unknown member.</summary>
    public JsonSerializerOptions Strict { get; }

    public ValueComparer Comparer { get; }

    public ImmutableTypes Immutable { get; }

    public JsonDialects Dialects { get; }

    /// <summary>Returns the contracts that find derived types in the assemblies of rooms, and in those of their states and calls.</summary>
    public static RoomContracts ContractsOf(IEnumerable<RoomClass> rooms) => new(AssembliesOf(rooms));

    public static JsonNode? Parse(byte[] json) => JsonNode.Parse(json, documentOptions: RawJson.Deep);

    /// <summary>Returns stored or received JSON with the escapes that the application expects, as in the raw text of a <see cref="JsonElement"/>.</summary>
    public byte[] Escaped(byte[] json) => JsonText.ForApplication(json, Configured.Encoder);

    /// <summary>Returns the carrier of history entries. It writes a derived class with its name, so that it can be read as any of its bases.</summary>
    public JsonCarrier EntryCarrierOf(Type entry) => _entries.GetOrAdd(entry, static (type, json) => new(json, json.RootOf(type), "history entry"), this);

    /// <summary>Returns the carrier of a job's input.</summary>
    public JsonCarrier InputCarrierOf(Type input) => _inputs.GetOrAdd(input, static (type, json) => new(json, type, "input"), this);

    private Type RootOf(Type type) =>
        type.BaseType is { } parent && !RoomContracts.IsFramework(parent) && Options.GetTypeInfo(parent).PolymorphismOptions is not null
            ? RootOf(parent)
            : type;

    private static Assembly[] AssembliesOf(IEnumerable<RoomClass> rooms) =>
    [
        .. rooms
            .SelectMany(room => room.Calls.Values.SelectMany(handler => new[] { handler.Call, handler.Reply }).Append(room.State).Append(room.Type))
            .OfType<Type>()
            .Where(type => !RoomContracts.IsFramework(type))
            .Select(type => type.Assembly)
            .Distinct(),
    ];
}

/// <summary>Writes the values of one type so that they come back unchanged, and reads them without overlooking a member. Thread-safe.</summary>
internal sealed class JsonCarrier
{
    private readonly RoomJson _json;
    private readonly string _role;
    private readonly bool _isPlain;
    private readonly Func<object?, long>? _maxBytes;
    private readonly Lazy<Func<object?, bool>>? _isExact;
    private bool? _mayVary;

    /// <param name="json">The serializer.</param>
    /// <param name="type">The declared type.</param>
    /// <param name="role">What the values are, for errors, such as <c>state</c>, <c>call</c> or <c>reply</c>.</param>
    /// <param name="checksEveryValue">Whether to read back even the values of a plain type, if its constructor may reject them.</param>
    public JsonCarrier(RoomJson json, Type type, string role, bool checksEveryValue = false)
    {
        _json = json;
        _role = role;
        Contract = json.Options.GetTypeInfo(type);
        _isPlain = !checksEveryValue && json.Comparer.IsPlain(type);
        _maxBytes = checksEveryValue ? null : json.Immutable.CompileMaxBytes(type);
        _isExact = checksEveryValue ? new(() => json.Immutable.CompileIsExact(type)) : null;
    }

    public JsonTypeInfo Contract { get; }

    /// <summary>Whether equal values may have different JSON, because the application's code writes some of it.</summary>
    public bool MayVary => _mayVary ??= ValueHash.IsNeededFor(Contract);

    /// <summary>Returns a value that may pass by reference and certainly fits a size limit; otherwise <see langword="null"/>.</summary>
    public SharedValue? TryShare(object? value, int limit) => _maxBytes?.Invoke(value) <= limit ? new SharedValue(value, this) : null;

    /// <summary>Writes a value, with its text as UTF-8.</summary>
    /// <exception cref="RefusedException">The value cannot be written, or would come back different or unreadable.</exception>
    public byte[] Write(object? value) => JsonText.Compact(WriteEscaped(value));

    /// <summary>Writes a value exactly as the user's options do, and as version 0.11 has sent and stored it.</summary>
    /// <exception cref="RefusedException">The value cannot be written, or would come back different or unreadable.</exception>
    public byte[] WriteEscaped(object? value)
    {
        byte[] bytes;
        Difference? difference;
        try
        {
            bytes = JsonSerializer.SerializeToUtf8Bytes(value, Contract);
            difference = NeedsCheck(value, bytes) ? _json.Comparer.Compare(value, JsonSerializer.Deserialize(bytes, Contract)) : null;
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The constructors, properties and converters of the type can throw anything.
            throw new RefusedException(RoomStatus.Failed, $"The {_role} {Contract.Type.Name} cannot be written as JSON and read again: {failure.Message}");
        }

        return difference is null
            ? bytes
            : throw new RefusedException(RoomStatus.Failed, $"The {_role} {Contract.Type.Name}{difference.Path} {difference.Problem}.");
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
            return ValueHash.Of(JsonSerializer.Deserialize(bytes, Contract));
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
        (var value, _, unknown) = _json.Dialects.Read(bytes, Contract.Type);
        return value;
    }

    // The writer replaces half of a surrogate pair with U+FFFD. A reply that is declared as object always arrives as a JsonElement.
    private bool NeedsCheck(object? value, byte[] bytes) => _isPlain
        ? (value is not null && Contract.Kind != JsonTypeInfoKind.None && value.GetType() != Contract.Type) || bytes.AsSpan().IndexOf(@"\uFFFD"u8) >= 0
        : _isExact?.Value(value) != true && (Contract.Type != typeof(object) || _role != "reply");
}
