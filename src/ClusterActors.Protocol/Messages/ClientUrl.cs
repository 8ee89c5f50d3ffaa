using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>The public WebSocket URL of a client port (RFC 6455 section 3), which may point to a proxy (PROTOCOL.md section 4.2).</summary>
internal static class ClientUrl
{
    /// <summary>The valid format, for error messages.</summary>
    public const string Form = "a URL of at most 512 characters that begins with ws:// or wss://, without spaces, commas and #";

    private const int MaxLength = 512;
    private const string Plain = "ws://";
    private const string Encrypted = "wss://";

    /// <summary>Returns whether the URL is valid. Commas are not allowed, because they separate URLs in a report.</summary>
    public static bool IsValid(string url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.Length <= MaxLength
            && (url.StartsWith(Plain, StringComparison.Ordinal) || IsEncrypted(url))
            && !url.AsSpan().ContainsAnyExceptInRange('!', '~')
            && !url.AsSpan().ContainsAny(',', '#')
            && Uri.TryCreate(url, UriKind.Absolute, out var uri)
            && uri.Host.Length > 0
            && uri.UserInfo.Length == 0;
    }

    /// <summary>Returns whether the bytes are a valid URL.</summary>
    public static bool IsValid(ReadOnlySpan<byte> url) => url.Length <= MaxLength && Ascii.IsValid(url) && IsValid(Encoding.ASCII.GetString(url));

    /// <summary>Returns whether the URL uses <c>wss://</c>.</summary>
    public static bool IsEncrypted(string url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.StartsWith(Encrypted, StringComparison.Ordinal);
    }
}
