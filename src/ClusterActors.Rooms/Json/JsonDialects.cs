using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>A value that was read from JSON.</summary>
/// <param name="Value">The value.</param>
/// <param name="Dialect">The serializer whose names the JSON has.</param>
/// <param name="Unknown">The members that the type does not have, with their paths.</param>
internal readonly record struct ReadValue(object? Value, RoomJson Dialect, IEnumerable<(string Path, JsonNode? Value)> Unknown);

/// <summary>Reads JSON that a release with another naming policy, or with names for enums, has written. Thread-safe.</summary>
/// <remarks>The dialect is recognized from the JSON, because versions 0.7 and 0.8 have not stored it.</remarks>
/// <param name="own">The serializer with the user's options.</param>
/// <param name="create">Creates the serializer for other options.</param>
internal sealed class JsonDialects(RoomJson own, Func<JsonSerializerOptions, RoomJson> create)
{
    private static readonly JsonNamingPolicy?[] Policies =
    [
        JsonNamingPolicy.CamelCase, null, JsonNamingPolicy.SnakeCaseLower, JsonNamingPolicy.SnakeCaseUpper,
        JsonNamingPolicy.KebabCaseLower, JsonNamingPolicy.KebabCaseUpper,
    ];

    private readonly ConcurrentDictionary<(JsonNamingPolicy? Policy, bool NamesEnums), RoomJson> _others = new();

    /// <summary>Returns what a policy of the user's own makes of a name; <see langword="null"/> for the policies of .NET.</summary>
    public static string? SampleOf(JsonNamingPolicy? policy) => Policies.Contains(policy) ? null : policy!.ConvertName("HighScore");

    /// <summary>Reads a value in the dialect that understands most of it. It can throw anything.</summary>
    public ReadValue Read(byte[] bytes, Type type)
    {
        var standard = own.For(type);
        if (standard == own)
            return own.ForStored(type).Dialects.ReadWithOwnOptions(bytes, type);

        // The application's options may have written the product's value. They come first, because an encrypted text is a valid string too.
        try
        {
            var read = ReadWithOwnOptions(bytes, type);
            if (!read.Unknown.Any())
                return read with { Dialect = own };
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // A converter can throw anything at a spelling that is not its own.
        }

        return standard.Dialects.ReadWithOwnOptions(bytes, type);
    }

    /// <summary>Reads a value as <see cref="Read"/> does, but makes no exception for the product's types.</summary>
    public ReadValue ReadWithOwnOptions(byte[] bytes, Type type)
    {
        bytes = own.Escaped(bytes);
        try
        {
            return new(JsonSerializer.Deserialize(bytes, type, own.Strict), own, []);
        }
        catch (JsonException)
        {
            return ReadOther(bytes, type);
        }
    }

    /// <summary>Returns the serializer with the same names as another one, which may be from before a hot reload.</summary>
    public RoomJson Like(RoomJson dialect) =>
        dialect.Contracts == own.Contracts ? dialect
        : dialect.Configured == own.Configured ? own
        : Other(dialect.Configured.PropertyNamingPolicy, namesEnums: dialect.Configured.Converters.Count > own.Configured.Converters.Count);

    private ReadValue ReadOther(byte[] bytes, Type type)
    {
        var node = RoomJson.Parse(bytes);
        var best = own;
        var lost = LostIn(own);
        var unknown = UnknownIn(own).Select(member => member.Value).OfType<JsonNode>().ToHashSet();
        foreach (var policy in Policies)
        {
            if (lost > 0 && Other(policy, namesEnums: false) is var other && LostIn(other) is var less && less < lost && KnowsAsMuch(other))
            {
                best = other;
                lost = less;
            }
        }

        try
        {
            return ReadIn(best);
        }
        catch (JsonException)
        {
            // For any other cause, this throws again.
            return ReadIn(Other(best.Options.PropertyNamingPolicy, namesEnums: true));
        }

        IEnumerable<(string Path, JsonNode? Value)> UnknownIn(RoomJson dialect) => UnknownMembers.Find(node, dialect.Options.GetTypeInfo(type));

        // After a change of the policy, version 0.8 has stored both spellings of a member. The one of the user's options is current.
        bool KnowsAsMuch(RoomJson dialect) => UnknownIn(dialect).All(member => member.Value is null || IsUnknown(member.Value));

        bool IsUnknown(JsonNode? member) => member is not null && (unknown.Contains(member) || IsUnknown(member.Parent));

        // By size, because an unknown member hides the members inside it.
        long LostIn(RoomJson dialect) => UnknownIn(dialect).Sum(member => 1L + (member.Value?.ToJsonString().Length ?? 0));

        ReadValue ReadIn(RoomJson dialect) => new(JsonSerializer.Deserialize(bytes, type, dialect.Options), dialect, UnknownIn(dialect));
    }

    private RoomJson Other(JsonNamingPolicy? policy, bool namesEnums) => _others.GetOrAdd((policy, namesEnums), dialect =>
    {
        var options = new JsonSerializerOptions(own.Configured) { PropertyNamingPolicy = dialect.Policy };
        if (dialect.NamesEnums)
            options.Converters.Add(new EnumNames(overridesAttributes: true));
        options.MakeReadOnly();
        return create(options);
    });
}
