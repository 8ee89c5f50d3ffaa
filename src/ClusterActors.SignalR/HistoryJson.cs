using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using HttpJsonOptions = Microsoft.AspNetCore.Http.Json.JsonOptions;
using MvcJsonOptions = Microsoft.AspNetCore.Mvc.JsonOptions;

namespace ClusterActors.SignalR;

/// <summary>Makes the application's serializers write history entries as completely as views. They would drop derived types and fields. Thread-safe.</summary>
internal sealed class HistoryJson
{
    private sealed class Factory(RoomContracts contracts, Func<Type, bool> converts, bool isOfHubs) : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => converts(typeToConvert);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
        {
            var others = new JsonSerializerOptions(options);
            others.Converters.Remove(this);
            others.TypeInfoResolver = OwnJsonTypes.Before(options.TypeInfoResolver);
            var converter = IsChangeOfStruct(typeToConvert)
                ? typeof(StructChangeConverter<>).MakeGenericType(typeToConvert.GenericTypeArguments)
                : typeof(Converter<>).MakeGenericType(typeToConvert);
            var writer = WriterOf(typeToConvert, others, contracts);
            return (JsonConverter)Activator.CreateInstance(converter, writer, new ValueReader(others, contracts), isOfHubs)!;
        }
    }

    private class Converter<TEntry>(ValueWriter entryWriter, ValueReader entryReader, bool isOfHubs) : JsonConverter<TEntry>
        where TEntry : class, IStoredEntry
    {
        public override TEntry Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            entryReader.Read<TEntry>(RawJson.Read(ref reader));

        public override void Write(Utf8JsonWriter writer, TEntry value, JsonSerializerOptions options)
        {
            // Only hubs hide members. An endpoint that exports a history needs all of them.
            if (isOfHubs && value.Hide is { } hide && RoomJson.Parse(JsonOf(value)) is JsonObject entry)
            {
                hide(entry.FirstOrDefault(member => member.Key.Equals(nameof(HistoryEntry<>.Value), StringComparison.OrdinalIgnoreCase)).Value);
                entry.WriteTo(writer);
            }
            else
            {
                writer.WriteRawValue(JsonOf(value), skipInputValidation: true);
            }
        }

        protected virtual byte[] JsonOf(TEntry entry) => JsonAs(entry);

        protected byte[] JsonAs<TValue>(TValue value) => entryWriter.Write(value, typeof(TValue));
    }

    private sealed record Erasure(
        long Number,
        HistoryChangeKind Kind,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? HistoryId,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? RoomTag);

    // An erased entry has the default value, which cannot be serialized for a struct such as JsonElement or ImmutableArray.
    private sealed class StructChangeConverter<T>(ValueWriter entryWriter, ValueReader entryReader, bool isOfHubs)
        : Converter<HistoryChange<T>>(entryWriter, entryReader, isOfHubs)
    {
        protected override byte[] JsonOf(HistoryChange<T> entry) =>
            entry.Kind == HistoryChangeKind.Erased ? JsonAs(new Erasure(entry.Number, entry.Kind, entry.HistoryId, entry.RoomTag)) : JsonAs(entry);
    }

    private readonly bool _hasRooms;
    private readonly RoomContracts _contracts;
    private readonly ConcurrentDictionary<Type, bool> _needsSystemJson = new();

    public HistoryJson(IEnumerable<RoomClass> rooms)
    {
        _hasRooms = rooms.Any();
        _contracts = RoomJson.ContractsOf(rooms);
    }

    /// <summary>Extends the options of hubs, minimal APIs and controllers. Call it once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<HistoryJson>();
        services.AddOptions<JsonHubProtocolOptions>().PostConfigure<HistoryJson>((hubs, json) =>
        {
            var options = hubs.PayloadSerializerOptions = new(hubs.PayloadSerializerOptions);
            if (hubs.PayloadSerializerOptions.TypeInfoResolver is { } resolver)
                options.TypeInfoResolver = OwnJsonTypes.After(resolver);
            json.Extend(options, IsEntry, isOfHubs: true);
        });

        // A converter hides the members of its type from OpenAPI, so the other entries keep their contract.
        services.AddOptions<HttpJsonOptions>().PostConfigure<HistoryJson>((http, json) => json.Extend(http.SerializerOptions, json.NeedsConverter));
        services.AddOptions<MvcJsonOptions>().PostConfigure<HistoryJson>((mvc, json) => json.Extend(mvc.JsonSerializerOptions, json.NeedsConverter));
    }

    /// <summary>Whether a type is that of an entry which the Newtonsoft.Json and MessagePack protocols would not write completely.</summary>
    public bool NeedsSystemJson(Type type) => IsEntry(type)
        && _needsSystemJson.GetOrAdd(type, static (type, contracts) => WriterOf(type, JsonSerializerOptions.Web, contracts).NeedsSystemJson(type), _contracts);

    // A history with several kinds of entries is read as their base class.
    private static ValueWriter WriterOf(Type entry, JsonSerializerOptions options, RoomContracts contracts) =>
        new(options, contracts, whole: entry.GenericTypeArguments[0]);

    private static bool IsEntry(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() is var open && (open == typeof(HistoryEntry<>) || open == typeof(HistoryChange<>));

    private static bool IsChangeOfStruct(Type entry) =>
        entry.GetGenericTypeDefinition() == typeof(HistoryChange<>) && entry.GenericTypeArguments[0].IsValueType;

    private bool NeedsConverter(Type type) =>
        IsEntry(type) && (IsChangeOfStruct(type) || WriterOf(type, JsonSerializerOptions.Web, _contracts).HasDerivedTypes(type));

    private void Extend(JsonSerializerOptions options, Func<Type, bool> converts, bool isOfHubs = false)
    {
        if (_hasRooms && !options.IsReadOnly)
            options.Converters.Add(new Factory(_contracts, converts, isOfHubs));
    }
}
