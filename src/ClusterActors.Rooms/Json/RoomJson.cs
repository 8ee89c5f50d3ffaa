using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>The serializer of a worker's states, calls and replies. Thread-safe.</summary>
internal sealed class RoomJson
{
    private readonly ConcurrentDictionary<Type, JsonCarrier> _entries = new();
    private readonly ConcurrentDictionary<Type, JsonCarrier> _inputs = new();
    private readonly ConcurrentDictionary<Type, RoomJson> _stored = new();
    private readonly Assembly[] _assemblies = [];
    private readonly Lazy<JsonSerializerOptions> _standard;

    /// <param name="configured">The user's options, which must be read-only.</param>
    /// <param name="rooms">The room classes.</param>
    public RoomJson(JsonSerializerOptions configured, IEnumerable<RoomClass> rooms)
        : this(configured, ContractsOf(rooms), storesNames: false) => _assemblies = AssembliesOf(rooms);

    private RoomJson(JsonSerializerOptions configured, RoomContracts contracts, bool storesNames)
    {
        Configured = configured;
        Contracts = contracts;
        _standard = new(() => ReadOnly(contracts.Extend(configured)));
        Options = WithNamedCases(isForKeys: false);
        if (storesNames)
            Options.Converters.Add(new EnumNames(overridesAttributes: false));
        Options.MakeReadOnly();
        Strict = ReadOnly(new(Options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow });
        Comparer = new ValueComparer(Options);
        Immutable = new ImmutableTypes(configured, Options);
        Dialects = new JsonDialects(this, other => new RoomJson(other, contracts, storesNames));
    }

    /// <summary>The user's options, with which version 0.7 stored its states.</summary>
    public JsonSerializerOptions Configured { get; }

    public RoomContracts Contracts { get; }

    /// <summary>The options with <see cref="RoomContracts"/> and <see cref="UnionCases"/>. They skip unknown members.</summary>
    public JsonSerializerOptions Options { get; }

    /// <summary>The same options, except that they throw at an unknown member.</summary>
    public JsonSerializerOptions Strict { get; }

    /// <summary>The options that write the JSON from which the keys of calls are derived. It must stay as every release has written it.</summary>
    public JsonSerializerOptions ForKeys => field ??= ReadOnly(WithNamedCases(isForKeys: true));

    public ValueComparer Comparer { get; }

    public ImmutableTypes Immutable { get; }

    public JsonDialects Dialects { get; }

    public EntryClasses EntryClasses => field ??= new(this, _assemblies);

    private RoomJson WithDefaults => field ??= PublishedJson.IsDefault(Configured) ? this : new(JsonSerializerOptions.Web, Contracts, storesNames: false);

    private RoomJson WithEnumNames => field ??= new(Configured, Contracts, storesNames: true);

    /// <summary>Returns the contracts that find derived types in the assemblies of rooms, and in those of their states and calls.</summary>
    public static RoomContracts ContractsOf(IEnumerable<RoomClass> rooms) => new(AssembliesOf(rooms));

    public static JsonNode? Parse(byte[] json) => JsonNode.Parse(json, documentOptions: RawJson.Deep);

    /// <summary>Returns the serializer for a type. The product's own calls and states, such as those of schedules, have the default options.</summary>
    public RoomJson For(Type type) => IsOfProduct(type) ? WithDefaults : this;

    /// <summary>Returns the serializer that writes the enums of a type as names, so that their numbers can change. It reads both.</summary>
    public RoomJson ForStored(Type type) => _stored.GetOrAdd(
        type, static (type, json) => !IsOfProduct(type) && EnumNames.Suit(json.Options.GetTypeInfo(type)) ? json.WithEnumNames : json, this);

    /// <summary>Returns stored or received JSON with the escapes that the application expects, as in the raw text of a <see cref="JsonElement"/>.</summary>
    public byte[] Escaped(byte[] json) => JsonText.ForApplication(json, Configured.Encoder);

    /// <summary>Returns the carrier of history entries. It writes a derived class with its name, so that it can be read as any of its bases.</summary>
    public JsonCarrier EntryCarrierOf(Type entry) =>
        _entries.GetOrAdd(entry, static (type, json) => new(json.ForStored(json.RootOf(type)), json.RootOf(type), "history entry"), this);

    /// <summary>Returns the carrier of a job's input.</summary>
    public JsonCarrier InputCarrierOf(Type input) => _inputs.GetOrAdd(input, static (type, json) => new(json.ForStored(type), type, "input"), this);

    /// <summary>Returns the topmost base class that names a class among its derived types, or else the class itself.</summary>
    public Type RootOf(Type type) =>
        type.BaseType is { } parent && !RoomContracts.IsFramework(parent) && Options.GetTypeInfo(parent).PolymorphismOptions is not null
            ? RootOf(parent)
            : type;

    private static JsonSerializerOptions ReadOnly(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return options;
    }

    private static bool IsOfProduct(Type type) => type.Assembly == typeof(RoomJson).Assembly && !type.IsGenericType && !type.IsVisible;

    private static Assembly[] AssembliesOf(IEnumerable<RoomClass> rooms) =>
    [
        .. rooms
            .SelectMany(room => room.Calls.Values.SelectMany(handler => new[] { handler.Call, handler.Reply }).Append(room.State).Append(room.Type))
            .OfType<Type>()
            .Where(type => !RoomContracts.IsFramework(type))
            .Select(type => type.Assembly)
            .Distinct(),
    ];

    private JsonSerializerOptions WithNamedCases(bool isForKeys)
    {
        var options = Contracts.Extend(Configured);
        options.TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(contract => UnionCases.Extend(contract, _standard, isForKeys));
        return options;
    }
}
