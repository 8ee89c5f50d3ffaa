using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>A member of an object's JSON.</summary>
/// <param name="Property">Its contract.</param>
/// <param name="Type">Its declared type.</param>
/// <param name="IsOptional">Whether the JSON can lack it.</param>
internal sealed record PageMember(JsonPropertyInfo Property, AnnotatedType Type, bool IsOptional);

/// <summary>Describes the JSON of one direction: what pages send, or what they receive. Thread-safe.</summary>
internal sealed class PageContracts
{
    private readonly ConcurrentDictionary<AnnotatedType, PageMember[]> _members = new();

    public PageContracts(JsonSerializerOptions options, bool isInput)
    {
        options.MakeReadOnly();
        Options = options;
        IsInput = isInput;
    }

    public JsonSerializerOptions Options { get; }

    public bool IsInput { get; }

    /// <summary>Whether a member has <c>[JsonIgnore]</c> for reading.</summary>
    public static bool IsServerOnly(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.WhenReading;

    /// <summary>Whether a page can set a member of an input's contract.</summary>
    public static bool IsRead(JsonPropertyInfo property) => property is not { Get: null, Set: null } && !IsServerOnly(property);

    /// <summary>Returns the members of an object, without those of its derived types.</summary>
    public PageMember[] MembersOf(AnnotatedType owner) => _members.GetOrAdd(owner, static (owner, self) => [.. self.FindMembers(owner)], this);

    private static bool MayBeOmitted(JsonPropertyInfo property, AnnotatedType type) =>
        property.ShouldSerialize is not null
        || (property.Set is null && (property.Options.IgnoreReadOnlyProperties || property.Options.IgnoreReadOnlyFields))
        || property.Options.DefaultIgnoreCondition switch
        {
            JsonIgnoreCondition.WhenWritingNull => type.IsNullable,
            JsonIgnoreCondition.WhenWritingDefault => type.IsNullable || type.Type.IsValueType,
            _ => false,
        };

    private IEnumerable<PageMember> FindMembers(AnnotatedType owner)
    {
        foreach (var property in Options.GetTypeInfo(owner.Underlying).Properties)
        {
            // The application's modifier can have added a property that has no declaration.
            var declared = property.AttributeProvider is MemberInfo member ? AnnotatedType.Of(member, owner) : null;
            var type = declared?.Type == property.PropertyType ? declared : AnnotatedType.Of(property.PropertyType, mayBeNull: true);
            if (IsInput && IsRead(property))
            {
                var isOptional = !property.IsRequired && (type.IsNullable || property.AssociatedParameter is { HasDefaultValue: true });
                yield return new(property, type with { IsNullable = type.IsNullable && property.IsSetNullable }, isOptional);
            }
            else if (!IsInput && property.Get is not null)
            {
                yield return new(property, type, MayBeOmitted(property, type));
            }
        }
    }
}
