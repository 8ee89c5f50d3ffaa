using System.Collections.Immutable;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Core.Configuration;

/// <summary>The purposes for which a node has secrets.</summary>
internal enum SecretKind
{
    Fleet,
    Operator,
    Viewer,
    Push,
}

/// <summary>The names of the settings in section <c>security</c> that belong to each <see cref="SecretKind"/>.</summary>
internal static class SecretKinds
{
    public static ImmutableArray<SecretKind> All { get; } = [.. Enum.GetValues<SecretKind>()];

    public static string Key(this SecretKind kind) => kind switch
    {
        SecretKind.Fleet => "secretFile",
        SecretKind.Operator => "operatorSecretFile",
        SecretKind.Viewer => "viewerSecretFile",
        _ => "pushSecretFile",
    };

    public static string SecondKey(this SecretKind kind) => kind == SecretKind.Fleet ? "secondSecretFile" : $"second{kind}SecretFile";
}

/// <summary>The secret of one kind, and the second one that is accepted beside it during a rotation. Immutable.</summary>
/// <param name="Own">The secret that the node prefers.</param>
/// <param name="SecondFile">The file of the second secret; empty if none is configured.</param>
/// <param name="Second">The second secret; <see langword="null"/> while its file is missing or empty.</param>
internal sealed record SecretPair(SharedSecret Own, string SecondFile = "", SharedSecret? Second = null)
{
    /// <summary>The accepted secrets, the node's own first.</summary>
    public ImmutableArray<SharedSecret> Accepted => Second is null || Second.Equals(Own) ? [Own] : [Own, Second];

    /// <summary>Whether a secret came from a pipe. Opening a pipe again would block.</summary>
    public bool HasPipe => Own.IsFromPipe || Second is { IsFromPipe: true };

    /// <summary>Reads the file of a second secret. A missing or empty file means that there is none.</summary>
    /// <returns>The error, or <see langword="null"/>.</returns>
    public static string? ReadSecond(string file, out SharedSecret? second)
    {
        second = null;
        return file.Length == 0 || SharedSecret.TryReadOptional(file, out second, out var reason) ? null : reason;
    }

    /// <summary>Reads both files again.</summary>
    /// <returns>Their secrets, or the reason why one of them is unusable.</returns>
    public (SecretPair? Pair, string? Problem) ReadAgain()
    {
        var own = Own;
        if (HasPipe)
            return (this, null);
        if (Own.FilePath is { } file && !SharedSecret.TryRead(file, out own, out var reason))
            return (null, $"{file}: {reason}");
        return ReadSecond(SecondFile, out var second) is { } problem ? (null, $"{SecondFile}: {problem}") : (new SecretPair(own, SecondFile, second), null);
    }

    /// <summary>Returns why a running node must not replace this pair with another, or <see langword="null"/> if it may.</summary>
    public string? ValidateReplacement(SecretKind kind, SecretPair next)
    {
        if (next.Accepted.FirstOrDefault(secret => !Accepted.Contains(secret) && Accepted.Any(secret.IsPrefixOf)) is { } part)
            return $"{part.FilePath} contains only the beginning of a secret, so it seems to be half-written";

        // Other nodes know only the secrets that were in use so far.
        return kind == SecretKind.Fleet && !next.Accepted.Any(Accepted.Contains)
            ? $"{next.Own.FilePath} contains an unknown secret, which would cut this node off from the fleet. "
                + "Restore the file, and first put the new secret into security.secondSecretFile on every node"
            : null;
    }
}
