using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Abstractions.Handlers;

/// <summary>Parses <see cref="IClient.ConnectionId"/>: the node id, <c>~</c> and a random key of 22 base64url characters.</summary>
internal static class ConnectionIds
{
    private const char Separator = '~';
    private const int KeyBytes = 16;
    private const int KeyLength = 22;

    private static readonly SearchValues<char> KeyCharacters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");

    /// <summary>Finds the worker that holds a connection.</summary>
    /// <param name="connectionId">The connection id.</param>
    /// <param name="node">The node id of the worker.</param>
    /// <returns>False if the text is not a connection id.</returns>
    public static bool TryGetNode([NotNullWhen(true)] string? connectionId, [NotNullWhen(true)] out string? node)
    {
        var at = (connectionId?.Length ?? 0) - KeyLength - 1;
        var hasKey = at > 0 && connectionId![at] == Separator && !connectionId.AsSpan(at + 1).ContainsAnyExcept(KeyCharacters);
        node = hasKey && connectionId![..at] is var name && CommandRequest.IsName(name) ? name : null;
        return node is not null;
    }

    /// <summary>Returns the node id in a connection id.</summary>
    /// <exception cref="ArgumentException">The text is not a connection id.</exception>
    internal static string NodeOf(string connectionId) => TryGetNode(connectionId, out var node)
        ? node
        : throw new ArgumentException($"{Wording.Quote(connectionId ?? "")} is not a connection id, such as worker-1~q0mZb3Jx8RkT1vYc5LwN7g.");

    /// <summary>Returns the id of a connection.</summary>
    internal static string Of(string node, string key) => $"{node}{Separator}{key}";

    /// <summary>Returns a new key. It is random, so that an id from before a restart cannot reach another client.</summary>
    internal static string CreateKey() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(KeyBytes));
}
