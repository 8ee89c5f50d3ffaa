using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Akka.NET's settings in the configuration of a .NET host. They are written in <c>ClusterActors:akka</c>, because a node reads only its own
/// section. In HOCON, <c>akka</c> is a top-level section.
/// </summary>
internal static class AkkaSection
{
    /// <summary>Assigns a host's section <c>ClusterActors</c> over <paramref name="written"/>, and its member <c>akka</c> at the top level.</summary>
    public static HoconSection Assign(HoconSection written, HoconSection ofHost)
    {
        if (ofHost.Members.Keys.FirstOrDefault(name => name.Equals(KnownKeys.Akka, StringComparison.OrdinalIgnoreCase)) is not { } key)
            return written.With([KnownKeys.Root], ofHost);
        written = written.With([KnownKeys.Root], ofHost with { Members = ofHost.Members.Remove(key) });
        return ofHost.Members[key] is HoconNull or HoconScalar { Text: "" } ? written : written.With([KnownKeys.Akka], Respell(ofHost.Members[key], []));
    }

    private static HoconNode Respell(HoconNode node, string[] parent) => node is HoconSection section
        ? section.Members.Aggregate(HoconSection.Empty(section.Origin), (result, member) =>
        {
            var path = PathOf(member.Key, parent);
            return result.With(path, Respell(member.Value, [.. parent, .. path]));
        })
        : node;

    // A host ignores the case of keys, and Akka's own are in lower case. The names of types and the paths of actors stay as they are.
    private static string[] PathOf(string key, string[] parent)
    {
        if (key is ['"', .. var quoted, '"'])
            return [quoted];
        if (HasTypesAsKeys(parent))
            return [key];
        var names = key.Split('.');
        var lower = key.ToLowerInvariant().Split('.');
        for (var count = 1; count < names.Length; count++)
        {
            if (HasTypesAsKeys([.. parent, .. lower[..count]]))
                return [.. lower[..count], .. PathOf(string.Join('.', names[count..]), [.. parent, .. lower[..count]])];
        }

        return key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.') ? lower : [key];
    }

    private static bool HasTypesAsKeys(string[] section) =>
        section is [.., "serialization-bindings" or "serialization-identifiers" or "event-adapter-bindings"] or [.., "mailbox", "requirements"];
}
