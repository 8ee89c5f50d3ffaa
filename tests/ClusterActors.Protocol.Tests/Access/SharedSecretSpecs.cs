using System.Security.Cryptography;
using System.Text;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Protocol.Tests.Access;

public sealed class SharedSecretSpecs : IDisposable
{
    private const string TwoLines = "0123456789abcdef\n0123456789abcdef";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("0123456789abcdef")]
    [InlineData("0123456789abcdef\n")] // as a shell writes it
    [InlineData(" \t0123456789abcdef\r\n\r\n")]
    public void A_secret_is_read_from_its_file_without_surrounding_whitespace(string text)
    {
        File.WriteAllText(_file, text);

        Assert.True(SharedSecret.TryRead(_file, out var secret, out var reason), reason);

        Assert.Equal(AccessProofSpecs.SecretOf("0123456789abcdef"), secret);
    }

    public static TheoryData<string, byte[], byte[]> Files => new()
    {
        { "several lines", Utf8(TwoLines + "\n"), Utf8(TwoLines) },
        { "CR LF", Utf8(TwoLines.ReplaceLineEndings("\r\n") + "\r\n"), Utf8(TwoLines) },
        { "CR", Utf8(TwoLines.ReplaceLineEndings("\r")), Utf8(TwoLines) },
        { "NEL", Utf8(TwoLines.ReplaceLineEndings("\u0085")), Utf8(TwoLines) },
        { "a line separator beside LF", Utf8(TwoLines + "\u2028a"), Utf8(TwoLines + "\u2028a") },
        { "Ctrl+Z at the end", Utf8(TwoLines + "\r\n\u001A"), Utf8(TwoLines) },
        { "a UTF-8 mark, as Notepad writes", [0xEF, 0xBB, 0xBF, .. Utf8(TwoLines)], Utf8(TwoLines) },
        { "UTF-16, as PowerShell writes", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(TwoLines + "é😀\r\n")], Utf8(TwoLines + "é😀") },
        { "UTF-16, big-endian", [0xFE, 0xFF, .. Encoding.BigEndianUnicode.GetBytes(TwoLines + "  ")], Utf8(TwoLines) },
        { "UTF-16 without a mark", Encoding.Unicode.GetBytes(TwoLines), Encoding.Unicode.GetBytes(TwoLines) },
        { "UTF-16 that is cut off", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(TwoLines), 65], [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(TwoLines), 65] },
        { "a replacement character", Utf8("\uFFFD\r\n" + TwoLines), Utf8("\uFFFD\n" + TwoLines) },
        { "Windows-1252", Encoding.Latin1.GetBytes($"é\r\n{TwoLines}\r\n"), Encoding.Latin1.GetBytes($"é\r\n{TwoLines}") },
        { "binary", [32, 0, 13, 10, 0x80, .. Utf8(TwoLines), 0xFF, 10], [0, 13, 10, 0x80, .. Utf8(TwoLines), 0xFF] },
        { "binary that begins like UTF-16", [0xFF, 0xFE, 0, 0xD8, .. Utf8(TwoLines), 65], [0xFF, 0xFE, 0, 0xD8, .. Utf8(TwoLines), 65] },
    };

    // Nodes of two releases must get the same bytes from a file, so never change a row.
    [Theory]
    [MemberData(nameof(Files))]
    public void A_secret_file_yields_the_same_bytes_in_every_release(string form, byte[] file, byte[] expected)
    {
        File.WriteAllBytes(_file, file);

        Assert.True(SharedSecret.TryRead(_file, out var secret, out var reason), $"{form}: {reason}");

        Assert.Equal(HKDF.DeriveKey(HashAlgorithmName.SHA256, expected, 32, info: Utf8("use")), secret.DeriveKey("use", 32));
    }

    [Theory]
    [InlineData(0, "a secret must have at least 16 bytes, but this one has 0")]
    [InlineData(15, "a secret must have at least 16 bytes, but this one has 15")]
    [InlineData(1025, "a secret must have at most 1024 bytes")]
    [InlineData(100_000, "a secret must have at most 1024 bytes")]
    public void A_secret_shorter_than_16_or_longer_than_1024_bytes_is_rejected(int length, string problem)
    {
        File.WriteAllText(_file, new string('x', length));

        Assert.False(SharedSecret.TryRead(_file, out _, out var reason));

        Assert.Equal(problem, reason);
    }

    [Fact]
    public void A_missing_secret_file_is_reported_with_its_path()
    {
        Assert.False(SharedSecret.TryRead(_file + ".none", out _, out var reason));

        Assert.Contains(".none", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void ToString_does_not_reveal_the_secret()
    {
        var key = new AccessKey(AccessProofSpecs.SecretOf("0123456789abcdef"), AccessScope.Node, "w-1");

        Assert.DoesNotContain("0123456789abcdef", $"{key} {key.Secret}", StringComparison.Ordinal);
    }

    [Fact]
    public void Key_derivation_is_deterministic_and_differs_for_each_purpose()
    {
        var secret = AccessProofSpecs.SecretOf("0123456789abcdef");

        Assert.Equal(secret.DeriveKey("a", 32), secret.DeriveKey("a", 32));
        Assert.NotEqual(secret.DeriveKey("a", 32), secret.DeriveKey("b", 32));
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
