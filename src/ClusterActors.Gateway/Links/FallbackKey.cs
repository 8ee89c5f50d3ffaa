using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// The key with which a node tries the CshBBrain handshake after its own got no response (PROTOCOL.md section 5). A manager that was
/// only slow recognizes the key, and so does not take the node for a Java server.
/// </summary>
internal static class FallbackKey
{
    private const string Suffix = "ca11bac0";

    public static string Create() => HandshakeKey.CreateHex()[Suffix.Length..] + Suffix;

    public static bool IsIn(HandshakeRequest request) => request.IsCshBBrain && request.Key.EndsWith(Suffix, StringComparison.Ordinal);
}
