using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ClusterActors.Protocol.Access;

/// <summary>A shared secret. It is never sent or printed; links only prove that they know it (PROTOCOL.md section 6).</summary>
[EditorBrowsable(Never)]
public sealed class SharedSecret : IEquatable<SharedSecret>
{
    /// <summary>
    /// The minimum length in bytes. A caller can request a listener's proof and attack it offline, so a secret must be
    /// random, not a password.
    /// </summary>
    public const int MinBytes = 16;

    /// <summary>The maximum length in bytes.</summary>
    public const int MaxBytes = 1024;

    private readonly byte[] _bytes;

    /// <summary>The file that <see cref="TryRead"/> read the secret from, or <see langword="null"/>.</summary>
    public string? FilePath { get; private set; }

    /// <summary>Whether <see cref="FilePath"/> is a pipe, which cannot be read again.</summary>
    public bool IsFromPipe { get; private set; }

    /// <summary>Eight hexadecimal digits that tell secrets apart in logs. They reveal no more than a proof does.</summary>
    public string Fingerprint => Convert.ToHexStringLower(DeriveKey("ClusterActors fingerprint 1", 4));

    private SharedSecret(byte[] bytes) => _bytes = bytes;

    /// <summary>Creates a secret from bytes.</summary>
    /// <param name="bytes">The content. For text, surrounding white space, the line ending style, a byte-order mark and
    /// UTF-16 encoding make no difference.</param>
    /// <param name="secret">The secret.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryCreate(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out SharedSecret? secret, [NotNullWhen(false)] out string? reason)
    {
        var trimmed = Normalize(bytes);
        reason = trimmed.Length switch
        {
            < MinBytes => $"a secret must have at least {MinBytes} bytes, but this one has {trimmed.Length}",
            > MaxBytes => $"a secret must have at most {MaxBytes} bytes",
            _ => null,
        };
        secret = reason is null ? new SharedSecret(trimmed.ToArray()) : null;
        return secret is not null;
    }

    /// <summary>Reads a secret from its file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="secret">The secret.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(string path, [NotNullWhen(true)] out SharedSecret? secret, [NotNullWhen(false)] out string? reason) =>
        (reason = Read(path, isOptional: false, out secret)) is null && secret is not null;

    /// <summary>Reads a secret from a file that may be missing or empty.</summary>
    /// <param name="path">The file.</param>
    /// <param name="secret">The secret; <see langword="null"/> if the file is missing or empty.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryReadOptional(string path, out SharedSecret? secret, [NotNullWhen(false)] out string? reason) =>
        (reason = Read(path, isOptional: true, out secret)) is null;

    /// <summary>Returns the text of a secret file, with LF line endings and without surrounding white space.</summary>
    /// <returns><see langword="null"/> for a binary secret. Random bytes are almost never printable text throughout.</returns>
    internal static string? TextOf(ReadOnlySpan<byte> bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes.ToArray()));
        var decoded = reader.ReadToEnd();
        var text = decoded.TrimEnd('\x1A');
        text = text.AsSpan().ContainsAny('\r', '\n') ? text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n')
            : string.Join('\n', text.Split('\u0085', '\u2028', '\u2029'));

        // The reader replaces invalid bytes, which would make different binary secrets alike. None begins with the mark of UTF-32 by chance.
        var isValid = reader.CurrentEncoding is UTF32Encoding || bytes.EndsWith(reader.CurrentEncoding.GetBytes(decoded));
        return isValid && text.All(IsPrintable) ? text.Trim(' ', '\t', '\n') : null;
    }

    /// <summary>Returns whether this secret is the beginning of a longer one, as in a half-written file.</summary>
    public bool IsPrefixOf(SharedSecret other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return _bytes.Length < other._bytes.Length && CryptographicOperations.FixedTimeEquals(_bytes, other._bytes.AsSpan(0, _bytes.Length));
    }

    /// <summary>HMAC-SHA256 of a text under this secret, in base64: 44 characters.</summary>
    internal string Sign(string text) => Convert.ToBase64String(HMACSHA256.HashData(_bytes, Encoding.UTF8.GetBytes(text)));

    /// <summary>Derives a key that reveals neither this secret nor keys for other purposes (HKDF, RFC 5869).</summary>
    /// <param name="use">The purpose of the key.</param>
    /// <param name="length">The key length in bytes.</param>
    public byte[] DeriveKey(string use, int length) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, _bytes, length, info: Encoding.UTF8.GetBytes(use));

    /// <inheritdoc/>
    public bool Equals(SharedSecret? other) => other is not null && CryptographicOperations.FixedTimeEquals(_bytes, other._bytes);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as SharedSecret);

    /// <inheritdoc/>
    public override int GetHashCode() => _bytes.Length;

    /// <inheritdoc/>
    public override string ToString() => "(a secret)";

    private static string? Read(string path, bool isOptional, out SharedSecret? secret)
    {
        secret = null;
        try
        {
            // A node polls the file, and must not keep others from replacing it.
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

            // Leave room for UTF-16, which doubles the size, and for surrounding white space.
            Span<byte> bytes = stackalloc byte[(2 * MaxBytes) + 64];
            bytes = bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
            if (isOptional && Normalize(bytes).IsEmpty)
                return null;
            if (TryCreate(bytes, out secret, out var reason))
                (secret.FilePath, secret.IsFromPipe) = (path, !file.CanSeek);
            return reason;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return isOptional && failure is FileNotFoundException or DirectoryNotFoundException ? null : failure.Message.TrimEnd('.');
        }
    }

    // Both ends of a link must get the same bytes from a file, so these rules never change.
    private static ReadOnlySpan<byte> Normalize(ReadOnlySpan<byte> bytes) =>
        TextOf(bytes) is { } text ? Encoding.UTF8.GetBytes(text) : bytes.Trim(" \t\r\n"u8);

    private static bool IsPrintable(char character) => character is '\t' or '\n'
        || char.GetUnicodeCategory(character) is not (UnicodeCategory.Control or UnicodeCategory.OtherNotAssigned or UnicodeCategory.PrivateUse);
}
