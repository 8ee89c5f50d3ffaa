using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace ClusterActors.SignalR;

/// <summary>Supplies the JSON contracts of the product's types, which the application's resolver need not know. It supplies no others. Thread-safe.</summary>
internal sealed class OwnJsonTypes(Func<Type, bool> supplies) : IJsonTypeInfoResolver
{
    private static readonly Assembly[] Assemblies = [typeof(RoomChange).Assembly, typeof(PresenceChange).Assembly, typeof(GroupMember).Assembly];

    // The clients know the members of an entry by these names, in any casing.
    private static readonly string[] EntryMembers = ["Number", "Kind", "Value", "HistoryId", "RoomTag"];
    private static readonly DefaultJsonTypeInfoResolver ByReflection = new() { Modifiers = { KeepEntryReadable } };

    /// <summary>Returns a resolver in which the application's modifiers do not reach the product's types.</summary>
    public static IJsonTypeInfoResolver Before(IJsonTypeInfoResolver? application) => JsonTypeInfoResolver.Combine(new OwnJsonTypes(IsOwn), application);

    /// <summary>Returns a resolver that also knows what the product sends through a hub.</summary>
    public static IJsonTypeInfoResolver After(IJsonTypeInfoResolver application) => JsonTypeInfoResolver.Combine(application, new OwnJsonTypes(IsSent));

    public static bool IsOwn(Type type) => Assemblies.Contains(type.Assembly) && !type.IsArray;

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) => supplies(type) ? ByReflection.GetTypeInfo(type, options) : null;

    private static bool IsSent(Type type) =>
        type == typeof(JsonElement) || type == typeof(string) || type == typeof(byte[]) || type == typeof(long) || IsOwn(type)
        || ((type.GetElementType() ?? type.GenericTypeArguments.FirstOrDefault()) is { } item && IsOwn(item));

    private static void KeepEntryReadable(JsonTypeInfo contract)
    {
        foreach (var property in contract.Properties)
        {
            if (property.AttributeProvider is not MemberInfo { Name: var name } || !EntryMembers.Contains(name))
                continue;
            if (!property.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                property.Name = JsonNamingPolicy.CamelCase.ConvertName(name);

            // Options that leave out defaults would drop an entry such as 0 or false.
            if (name == "Value" && property.PropertyType.IsValueType && contract.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault)
                property.ShouldSerialize = static (_, _) => true;
        }
    }
}
