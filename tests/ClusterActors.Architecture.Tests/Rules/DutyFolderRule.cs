using Mono.Cecil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// A duty folder sees typed messages only, no socket, frame or byte, and meets other duties through messages and actor
/// references, never through their actors' types. The folders of the gateway may see the wire. So may those that compose a node.
/// </summary>
internal static class DutyFolderRule
{
    /// <summary>The duty that may use wire types.</summary>
    public const string Gateway = "Gateway";

    private static readonly string[] Wire =
    [
        "System.Net.Sockets",
        "ClusterActors.Protocol.Frames",
        "ClusterActors.Protocol.Handshake",
        "ClusterActors.Transport",
    ];

    /// <param name="types">The types to look at.</param>
    /// <param name="dutyOf">Returns the duty of a type at the top level, or null if it has none.</param>
    public static IReadOnlyList<string> Violations(IEnumerable<TypeDefinition> types, Func<TypeReference, string?> dutyOf) =>
        [.. types.SelectMany(type => dutyOf(type) is { } duty ? Violations(type, duty, dutyOf) : []).Distinct()];

    private static IEnumerable<string> Violations(TypeDefinition type, string duty, Func<TypeReference, string?> dutyOf)
    {
        foreach (var used in type.Uses())
        {
            if (duty != Gateway && Wire.Any(space => IsWithin(Outermost(used).Namespace, space)))
                yield return $"{type.FullName} uses {used.FullName}, which only the gateway may";
            if (dutyOf(Outermost(used)) is { } other && other != duty && used.Resolve().IsActor())
                yield return $"{type.FullName} uses the actor {used.FullName} of another duty";
        }
    }

    private static bool IsWithin(string space, string outer) =>
        space == outer || space.StartsWith(outer + ".", StringComparison.Ordinal);

    private static TypeReference Outermost(TypeReference type) => type.DeclaringType is { } outer ? Outermost(outer) : type;
}
