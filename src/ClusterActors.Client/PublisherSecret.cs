using ClusterActors.Protocol.Access;

namespace ClusterActors.Client;

/// <summary>The push secret of a backend. If it came from a file, it follows that file through a rotation. Thread-safe.</summary>
/// <param name="initial">The secret, if any.</param>
/// <param name="file">The file that it was read from, if any.</param>
internal sealed class PublisherSecret(string? initial, string? file)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private volatile string? _secret = initial?.Trim();
    private long _readAt = TimeProvider.System.GetTimestamp();

    /// <summary>The secret to send. The file is read again at most once a second.</summary>
    public string? Current => file is not null && TimeProvider.System.GetElapsedTime(Volatile.Read(ref _readAt)) >= MaxAge ? ReadAgain() : _secret;

    /// <summary>Returns whether a text can be sent in an HTTP header.</summary>
    public static bool IsUsable(string secret) => secret.Trim().Length > 0 && !secret.AsSpan().Trim().ContainsAnyExceptInRange(' ', '~');

    /// <summary>Reads the file now. While it is unusable, the previous secret stays in use.</summary>
    public string? ReadAgain()
    {
        Volatile.Write(ref _readAt, TimeProvider.System.GetTimestamp());
        try
        {
            if (file is not null && SharedSecret.TextOf(File.ReadAllBytes(file)) is { } text && IsUsable(text))
                _secret = text.Trim();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The file is being replaced. If the previous secret is withdrawn meanwhile, the caller gets the node's refusal.
        }

        return _secret;
    }
}
