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

    private SharedSecret(byte[] bytes) => _bytes = bytes;

    /// <summary>Creates a secret from bytes.</summary>
    /// <param name="bytes">The content. For text, surrounding white space, the line ending style, a byte-order mark and
    /// UTF-16 encoding make no difference.</param>
    /// <param name="secret">The secret.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryCreate(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out SharedSecret? secret, [NotNullWhen(false)] out string? reason)
    {
        var text = EncodedText.Read(bytes);
        var trimmed = IsPrinted(text) ? Encoding.UTF8.GetBytes(text.Trim(' ', '\t', '\n')) : bytes.Trim(" \t\r\n"u8);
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
    public static bool TryRead(string path, [NotNullWhen(true)] out SharedSecret? secret, [NotNullWhen(false)] out string? reason)
    {
        secret = null;
        try
        {
            using var file = File.OpenRead(path);

            // Leave room for UTF-16, which doubles the size, and for surrounding white space.
            Span<byte> bytes = stackalloc byte[(2 * MaxBytes) + 64];
            if (!TryCreate(bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)], out secret, out reason))
                return false;
            secret.FilePath = path;
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            reason = failure.Message.TrimEnd('.');
            return false;
        }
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

    // Random bytes are almost never printable text throughout.
    private static bool IsPrinted(string text) => Enumerable.Range(0, text.Length).All(index =>
        text[index] is '\t' or '\n'
        || (EncodedText.ProblemAt(text, index) is null
            && char.GetUnicodeCategory(text[index]) is not (UnicodeCategory.Control or UnicodeCategory.OtherNotAssigned or UnicodeCategory.PrivateUse)));
}
