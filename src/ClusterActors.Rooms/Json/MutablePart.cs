using System.Collections;
using System.Text.Json.Nodes;
using ClusterActors.Core.Telemetry;

namespace ClusterActors.Rooms.Json;

/// <summary>A part of a type that can be changed in place.</summary>
/// <param name="Member">The member with its class, such as <c>Issue.Tags</c>; <see langword="null"/> for the type itself.</param>
/// <param name="Type">The mutable type in that member; <see langword="null"/> if the member can be set.</param>
internal sealed record MutablePart(string? Member, Type? Type)
{
    /// <summary>The problem and its remedy, in sentences.</summary>
    public string Problem => Type is null
        ? $"{Member} can be set. Give a property an init accessor instead of its setter, or make a field readonly."
        : $"{Member ?? "The row"} uses the type {TypeNames.Of(Type)}, which can change. Use {ReplacementOf(Type)} instead.";

    private static string ReplacementOf(Type type) =>
        type == typeof(object) || type.IsAssignableTo(typeof(JsonNode)) ? "a record or JsonElement"
        : Implements(type, typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>)) ? "ImmutableDictionary<TKey, TValue>"
        : Implements(type, typeof(ISet<>), typeof(IReadOnlySet<>)) ? "ImmutableHashSet<T>"
        : type.IsAssignableTo(typeof(IEnumerable)) ? "ImmutableArray<T> or ImmutableList<T>"
        : "a record, a string or an immutable collection";

    private static bool Implements(Type type, params Type[] definitions) =>
        type.GetInterfaces().Append(type).Any(each => each.IsGenericType && definitions.Contains(each.GetGenericTypeDefinition()));
}
