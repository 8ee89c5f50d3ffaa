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

    public static TheoryData<byte[]> WindowsForms =>
    [
        [0xEF, 0xBB, 0xBF, .. Encoding.UTF8.GetBytes(TwoLines)], // Notepad
        [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(TwoLines + "\r\n")], // PowerShell's >
        [0xFE, 0xFF, .. Encoding.BigEndianUnicode.GetBytes(TwoLines + "  ")],
        Encoding.UTF8.GetBytes(TwoLines.Replace('\n', '\r')),
        Encoding.UTF8.GetBytes(TwoLines.Replace("\n", "\r\n", StringComparison.Ordinal)),
    ];

    [Theory]
    [MemberData(nameof(WindowsForms))]
    public void Windows_encodings_and_line_endings_yield_the_same_secret(byte[] bytes)
    {
        File.WriteAllBytes(_file, bytes);

        Assert.True(SharedSecret.TryRead(_file, out var secret, out var reason), reason);

        Assert.Equal(AccessProofSpecs.SecretOf(TwoLines), secret);
    }

    [Fact]
    public void A_binary_secret_keeps_its_bytes_except_for_a_trailing_line_feed()
    {
        byte[] bytes = [0xFF, 0xFE, (byte)'\r', (byte)'\n', 0, 0xD8, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
        Assert.True(SharedSecret.TryCreate(bytes, out var secret, out _));
        Assert.True(SharedSecret.TryCreate([.. bytes, (byte)'\n'], out var ended, out _));
        Assert.True(SharedSecret.TryCreate([.. bytes[..2], .. bytes[3..]], out var other, out _));

        Assert.Equal(secret, ended);
        Assert.NotEqual(secret, other);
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
}
