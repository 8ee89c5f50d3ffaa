using System.Text;
using ClusterActors.Protocol.Access;

namespace ClusterActors.ActorTestKit;

/// <summary>Secrets of two fleets.</summary>
internal static class Secrets
{
    public static SharedSecret Own => Of("the secret of this fleet");

    public static SharedSecret Other => Of("the secret of another fleet");

    private static SharedSecret Of(string text) =>
        SharedSecret.TryCreate(Encoding.UTF8.GetBytes(text), out var secret, out var reason) ? secret : throw new ArgumentException(reason, nameof(text));
}
