using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes the values that rooms publish, and their views. See <see cref="RoomOptions.PublishJson"/>. Thread-safe.</summary>
internal sealed class PublishedJson
{
    /// <summary>The levels of JSON that the serializer and SignalR's JSON protocol read by default.</summary>
    public const int DefaultDepth = 64;

    // A message, its patch and an operation enclose a view. A .NET client closes its connection at a deeper message.
    private const int ViewDepth = DefaultDepth - 3;

    private readonly ConcurrentDictionary<Type, bool> _isImmutable = new();
    private readonly ValueWriter _writer;
    private readonly ValueReader _reader;
    private readonly JavaScriptEncoder? _encoder;
    private readonly bool _keepsEscapes;

    /// <param name="rooms">The options, whose <see cref="RoomOptions.Json"/> must be read-only.</param>
    /// <param name="contracts">Finds derived types.</param>
    /// <param name="maxDepth">The levels that a value may have, unless the application has set its own limit.</param>
    public PublishedJson(RoomOptions rooms, RoomContracts contracts, int maxDepth = ViewDepth)
    {
        var chosen = rooms.PublishJson ?? (rooms.HubJson is { } hub && IsDefault(rooms.Json) ? hub : rooms.Json);
        var written = rooms.InspectPublished is { } inspect ? Inspected(chosen, inspect) : chosen;
        var limited = chosen.MaxDepth is 0 or DefaultDepth ? new(written) { MaxDepth = maxDepth } : written;
        _writer = new ValueWriter(limited, contracts, isExact: rooms.PublishJson is not null);
        _reader = new ValueReader(written, contracts);
        _encoder = chosen.Encoder;
        Options = chosen;
        RawEntries = new(chosen, rooms.InspectPublished);

        // Hubs have the relaxed encoder by default. Any other is the application's choice.
        _keepsEscapes = chosen.Encoder is { } encoder && encoder != JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
    }

    /// <summary>The application's options that apply, without the fields and derived types that the writer adds.</summary>
    public JsonSerializerOptions Options { get; }

    public RawEntries RawEntries { get; }

    /// <summary>Returns a copy of options that passes each contract to a modifier.</summary>
    public static JsonSerializerOptions Inspected(JsonSerializerOptions options, Action<JsonTypeInfo> inspect) => new(options)
    {
        TypeInfoResolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, new DefaultJsonTypeInfoResolver()).WithAddedModifier(inspect),
    };

    /// <summary>Writes a message. If it is declared with an abstract class, it is written as its own class, without that name.</summary>
    public byte[] Write(object? value, Type type) => Escaped(WriteAs(value, type is { IsAbstract: true, IsInterface: false } ? typeof(object) : type));

    public byte[] WriteView<TView>(TView view) => WriteAs(view, typeof(TView));

    /// <summary>Whether nothing can be changed in what <see cref="ReadView"/> returns for a type.</summary>
    public bool IsImmutable(Type view) => _isImmutable.GetOrAdd(view, static (type, options) => DeepImmutable.Is(type, options), _reader.Options);

    public TView ReadView<TView>(byte[] json)
    {
        try
        {
            return _reader.Read<TView>(Escaped(json));
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or JsonException)
        {
            throw new RoomException(RoomError.Failed, $"The view cannot be read as {typeof(TView).Name}: {failure.Message}");
        }
    }

    /// <summary>Whether an option has the value of the web defaults. Each options object has its own lists, such as the type classifiers.</summary>
    public static bool HasDefault(JsonSerializerOptions options, PropertyInfo option) =>
        (option.GetValue(options), option.GetValue(JsonSerializerOptions.Web)) switch
        {
            (IEnumerable<object> own, IEnumerable<object> web) => own.SequenceEqual(web),
            var (own, web) => Equals(own, web),
        };

    public static bool IsDefault(JsonSerializerOptions options) => options.Converters.Count == 0
        && typeof(JsonSerializerOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(option => option.Name is not (nameof(options.Converters) or nameof(options.TypeInfoResolverChain)))
            .All(option => HasDefault(options, option));

    private byte[] Escaped(byte[] json) => _keepsEscapes ? json : JsonText.ForApplication(json, _encoder);

    private byte[] WriteAs(object? value, Type type) => _keepsEscapes ? _writer.Write(value, type) : JsonText.Compact(_writer.Write(value, type));
}
