using System.Buffers;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes the values of one union with the name of their case, and reads them by that name. Thread-safe.</summary>
/// <remarks>
/// <para>
/// An object gets the name as its last member: <c>{"amount":80,"$id":"case:Refund"}</c>. Version 0.17 skips <c>$id</c>, and drops it when it saves. It
/// would refuse a call with any other member. A value that cannot take a member, such as a number or a list, stays as it is if .NET finds its case.
/// Otherwise version 0.17 could not have written it, and it is wrapped: <c>{"$value":"yes","$id":"case:String"}</c>.
/// </para>
/// <para>A value without a name is classified as .NET does it.</para>
/// </remarks>
internal sealed class UnionCases
{
    private const string NameMember = "$id";
    private const string NamePrefix = "case:";
    private const string ValueMember = "$value";
    private const int DefaultDepth = 64;

    private static readonly ConditionalWeakTable<JsonTypeInfo, UnionCases> ByContract = [];

    // Each case is serialized on its own, so the serializer does not notice a cycle through a union.
    [ThreadStatic]
    private static int _depth;

    private readonly JsonTypeInfo _union;
    private readonly Dictionary<Type, string> _names;
    private readonly Lazy<JsonTypeInfo?> _standard;
    private readonly bool _isForKeys;
    private readonly ConcurrentDictionary<JsonValueKind, Type> _byKind = new();
    private readonly ConcurrentDictionary<(Type Case, JsonValueKind Kind), bool> _isFound = new();

    private UnionCases(JsonTypeInfo union, Lazy<JsonSerializerOptions> standard, bool isForKeys)
    {
        _union = union;
        _isForKeys = isForKeys;
        _names = union.UnionCases.Select(each => each.CaseType).Distinct().ToDictionary(type => type, type => NameOf(union, type));
        _standard = new(() => OrNull(() => standard.Value.GetTypeInfo(union.Type)));
    }

    /// <summary>Returns the cases of a union; <see langword="null"/> for the contract of any other type.</summary>
    public static UnionCases? Of(JsonTypeInfo contract) =>
        contract.Kind == JsonTypeInfoKind.Union && ByContract.TryGetValue(contract, out var cases) ? cases : null;

    /// <summary>Returns the stored name of a case.</summary>
    public static string NameOf(JsonTypeInfo union, Type type) =>
        union.UnionCases.Any(other => other.CaseType != type && ShortNameOf(other.CaseType) == ShortNameOf(type)) ? type.ToString() : ShortNameOf(type);

    /// <summary>Returns the value inside a wrapper, or else the JSON itself.</summary>
    public static JsonNode? Unwrap(JsonNode? json) => json is JsonObject { Count: 2 } members && members.ContainsKey(NameMember)
        && members.TryGetPropertyValue(ValueMember, out var value) ? value : json;

    /// <summary>Makes the contract of a union write and read names. It is a modifier, and leaves other contracts alone.</summary>
    /// <param name="contract">The contract.</param>
    /// <param name="standard">The same options without this modifier.</param>
    /// <param name="isForKeys">Whether to name only the cases that version 0.17 could not write, so that the keys of calls stay the same.</param>
    public static void Extend(JsonTypeInfo contract, Lazy<JsonSerializerOptions> standard, bool isForKeys)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Union, UnionConstructor: { } create, UnionDeconstructor: { } split })
            return;
        var cases = new UnionCases(contract, standard, isForKeys);
        ByContract.Add(contract, cases);

        // Options that preserve references need the member for those.
        if ((contract.Options.ReferenceHandler ?? ReferenceHandler.IgnoreCycles) != ReferenceHandler.IgnoreCycles)
            return;

        // The serializer sees each value as an element. The contract remains that of a union, with its real cases.
        contract.TypeClassifier = static (ref _) => typeof(JsonElement);
        contract.UnionConstructor = (type, value) => value is JsonElement json ? cases.Nested(() => cases.Read(json, create)) : create(type, value);
        contract.UnionDeconstructor = union => split(union) is var parts && parts is ({ } type, { } value)
            ? (typeof(JsonElement), cases.Nested(() => cases.Write(type, value)))
            : parts;
    }

    /// <summary>Returns the case that takes the values of a class; <see langword="null"/> if there is none.</summary>
    public Type? CaseFor(Type type) => _names.ContainsKey(type) ? type : _names.Keys.FirstOrDefault(each => each.IsAssignableFrom(type));

    /// <summary>Returns the case with a name; <see langword="null"/> if there is none.</summary>
    public Type? CaseNamed(string name) =>
        _names.FirstOrDefault(each => each.Value == name).Key ?? _names.Keys.FirstOrDefault(type => type.ToString() == name);

    /// <summary>Returns the case of a value, or <see langword="null"/> if it is not known, and the JSON without the name.</summary>
    public (Type? Case, JsonElement Json) Open(JsonElement json) => NameIn(json) is { } name
        ? (CaseNamed(name), IsWrapper(json) ? json.GetProperty(ValueMember) : Copy(json, name: null, wraps: false))
        : (Classify(json) ?? OnlyCaseThatWrites(json), json);

    /// <summary>Returns the JSON of the union for that of a case.</summary>
    public JsonElement Wrap(JsonElement json, Type type) => Copy(json, _names[type], wraps: true);

    private static string ShortNameOf(Type type) =>
        Nullable.GetUnderlyingType(type) is { } value ? ShortNameOf(value) : type.GetCustomAttribute<RoomCaseAttribute>()?.Name ?? type.Name;

    private static string? NameIn(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(NameMember, out var member) && member.ValueKind == JsonValueKind.String
        && member.GetString() is { } text && text.StartsWith(NamePrefix, StringComparison.Ordinal) ? text[NamePrefix.Length..] : null;

    private static bool IsWrapper(JsonElement json) => json.GetPropertyCount() == 2 && json.TryGetProperty(ValueMember, out _);

    // Version 0.17 would fail at the name in the other objects, or keep it as data.
    private static bool TakesName(JsonTypeInfo contract) => contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && (contract.UnmappedMemberHandling ?? contract.Options.UnmappedMemberHandling) == JsonUnmappedMemberHandling.Skip
        && !contract.Properties.Any(property => property.IsExtensionData || property.Name is NameMember or ValueMember);

    private static T? OrNull<T>(Func<T?> attempt)
        where T : class
    {
        try
        {
            return attempt();
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // .NET refuses cases that it cannot tell apart, and a classifier, a converter or a constructor can throw anything.
            return null;
        }
    }

    private T Nested<T>(Func<T> work)
    {
        try
        {
            return ++_depth <= (_union.Options.MaxDepth is 0 ? DefaultDepth : _union.Options.MaxDepth)
                ? work()
                : throw new JsonException($"The union {TypeNames.Of(_union.Type)} is part of a cycle, or is nested too deeply.");
        }
        finally
        {
            _depth--;
        }
    }

    private JsonElement Write(Type type, object value)
    {
        var contract = JsonParts.ContractOf(type, _union);
        var json = JsonSerializer.SerializeToElement(value, type, _union.Options);
        var takesName = json.ValueKind == JsonValueKind.Object && TakesName(contract);
        var staysAsItIs = (_isForKeys || !takesName) && NameIn(json) is null && IsFound(type, json);
        return staysAsItIs ? json : Copy(json, _names[type], wraps: !takesName);
    }

    private object Read(JsonElement stored, Func<Type, object?, object> create)
    {
        if (Open(stored) is ({ } type, var json))
            return create(type, json.Deserialize(type, _union.Options));
        throw new JsonException(NameIn(stored) is { } name
            ? $"The union {TypeNames.Of(_union.Type)} has no case {Wording.Quote(name)}. Deploy the release that has it, "
                + "or keep the name of a renamed case with [RoomCase]."
            : $"A value of the union {TypeNames.Of(_union.Type)} does not name its case, and fits none or several. "
                + "Restore the cases and the TypeClassifier with which it was written.");
    }

    /// <summary>Whether a value without a name is read as its case. Without a classifier, that depends only on its kind.</summary>
    private bool IsFound(Type type, JsonElement json) => _standard.Value?.TypeClassifier is null
        ? _isFound.GetOrAdd((type, json.ValueKind), _ => Classify(json) == type)
        : Classify(json) == type;

    /// <summary>Returns the case that .NET finds for a value without a name; <see langword="null"/> if it finds none.</summary>
    private Type? Classify(JsonElement json)
    {
        if (_standard.Value?.TypeClassifier is { } classify)
        {
            return OrNull(() =>
            {
                var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(json), new JsonReaderOptions { MaxDepth = RawJson.Deep.MaxDepth });
                return reader.Read() ? classify(ref reader) : null;
            });
        }

        // An object or a list is not read here, because its parts can have names.
        if (_names.Keys.Where(type => HasKind(type, json.ValueKind)).ToList() is [var first, ..] containers)
            return containers.Count == 1 ? first : null;
        if (_byKind.TryGetValue(json.ValueKind, out var known))
            return known;
        return _standard.Value is { } standard && OrNull(() => standard.UnionDeconstructor!(json.Deserialize(standard)!).CaseType) is { } found
            ? _byKind[json.ValueKind] = found
            : null;
    }

    private bool HasKind(Type type, JsonValueKind kind) => (kind, JsonParts.ContractOf(type, _union).Kind)
        is (JsonValueKind.Object, JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary) or (JsonValueKind.Array, JsonTypeInfoKind.Enumerable);

    /// <summary>Finds the case of a text or a number that was written while the union had fewer cases, or that was appended to a history by itself.</summary>
    private Type? OnlyCaseThatWrites(JsonElement json) =>
        json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array) && _names.Keys.Where(type => Writes(type, json)).ToList() is [var only]
            ? only
            : null;

    private bool Writes(Type type, JsonElement json) => OrNull(() => json.Deserialize(type, _union.Options)) is { } value
        && JsonElement.DeepEquals(json, JsonSerializer.SerializeToElement(value, type, _union.Options));

    /// <summary>Returns a value with another name, or without one.</summary>
    private JsonElement Copy(JsonElement json, string? name, bool wraps)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = _union.Options.Encoder, MaxDepth = RawJson.Deep.MaxDepth }))
        {
            writer.WriteStartObject();
            if (wraps)
            {
                writer.WritePropertyName(ValueMember);
                json.WriteTo(writer);
            }
            else
            {
                foreach (var member in json.EnumerateObject().Where(member => !member.NameEquals(NameMember)))
                    member.WriteTo(writer);
            }

            if (name is not null)
                writer.WriteString(NameMember, NamePrefix + name);
            writer.WriteEndObject();
        }

        return JsonElement.Parse(buffer.WrittenSpan, RawJson.Deep);
    }
}
