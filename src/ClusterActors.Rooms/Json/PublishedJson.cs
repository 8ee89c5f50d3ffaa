using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes the values that rooms publish, and their views. See <see cref="RoomOptions.PublishJson"/>. Thread-safe.</summary>
internal sealed class PublishedJson
{
    private readonly JsonSerializerOptions _options;
    private readonly JsonSerializerOptions? _withFields;

    /// <param name="rooms">The options, whose <see cref="RoomOptions.Json"/> must be read-only.</param>
    public PublishedJson(RoomOptions rooms)
    {
        var chosen = rooms.PublishJson ?? (rooms.HubJson is { } hub && IsDefault(rooms.Json) ? hub : rooms.Json);
        _options = new(chosen) { TypeInfoResolver = JsonTypeInfoResolver.Combine(chosen.TypeInfoResolver, new DefaultJsonTypeInfoResolver()) };
        _withFields = rooms.PublishJson is not null || chosen.IncludeFields ? null : new(_options) { IncludeFields = true };
    }

    public byte[] Write<T>(T value)
    {
        // A base class or an interface may be meant to hide members, but the members of an abstract class are rarely all that is meant.
        var type = typeof(T) is { IsAbstract: true, IsInterface: false } ? typeof(object) : typeof(T);
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(value, type, _withFields ?? _options);
        }
        catch (Exception failure) when (_withFields is not null && failure is InvalidOperationException or NotSupportedException or JsonException)
        {
            // A field can be a delegate, close a cycle or share its name with a property. Such a type is published without its fields.
            return JsonSerializer.SerializeToUtf8Bytes(value, type, _options);
        }
    }

    public T Read<T>(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, _withFields ?? _options)!;
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or JsonException)
        {
            throw new RoomException(RoomError.Failed, $"The view cannot be read as {typeof(T).Name}: {failure.Message}");
        }
    }

    /// <summary>Whether an option has the value of the web defaults. Each instance has its own lists, such as the type classifiers of .NET 11.</summary>
    public static bool HasDefault(JsonSerializerOptions options, PropertyInfo option) =>
        (option.GetValue(options), option.GetValue(JsonSerializerOptions.Web)) switch
        {
            (IEnumerable<object> own, IEnumerable<object> web) => own.SequenceEqual(web),
            var (own, web) => Equals(own, web),
        };

    private static bool IsDefault(JsonSerializerOptions options) => options.Converters.Count == 0
        && typeof(JsonSerializerOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(option => option.Name is not (nameof(options.Converters) or nameof(options.TypeInfoResolverChain)))
            .All(option => HasDefault(options, option));
}
