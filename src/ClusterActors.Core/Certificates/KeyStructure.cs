using System.Formats.Asn1;

namespace ClusterActors.Core.Certificates;

/// <summary>Looks at the ASN.1 structure of a key that .NET rejects, to tell a damaged key from an unsupported one.</summary>
internal static class KeyStructure
{
    /// <summary>The kinds of keys that work, for error messages.</summary>
    public const string Supported = "use an RSA key or an EC key (P-256, P-384, P-521)";

    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string EllipticCurve = "1.2.840.10045.2.1";

    // The arcs of PKCS #5 and of the PKCS #12 encryption schemes.
    private static readonly string[] EncryptionSchemes = ["1.2.840.113549.1.5.", "1.2.840.113549.1.12.1."];

    /// <summary>Whether the bytes are exactly one ASN.1 value. A lost or repeated line makes this false.</summary>
    public static bool IsComplete(ReadOnlySpan<byte> der) =>
        AsnDecoder.TryReadEncodedValue(der, AsnEncodingRules.BER, out _, out _, out _, out var length) && length == der.Length;

    /// <summary>Whether the bytes are an encrypted private key (RFC 5958 section 3).</summary>
    public static bool IsEncrypted(byte[] der) =>
        AlgorithmOf(der) is { } algorithm && EncryptionSchemes.Any(scheme => algorithm.StartsWith(scheme, StringComparison.Ordinal));

    /// <summary>Whether the bytes are a key in PKCS #8 or <c>SubjectPublicKeyInfo</c> format.</summary>
    public static bool IsKey(byte[] der) => AlgorithmOf(der) is not null;

    /// <summary>Explains why a key was rejected. The text continues a sentence that begins with "the key".</summary>
    public static string Explain(byte[] der) => AlgorithmOf(der) switch
    {
        _ when !IsComplete(der) => "is damaged: a part of it is missing or repeated",
        null or Rsa or EllipticCurve => "is damaged: its content is not a valid key",
        var algorithm => $"is of type {NameOf(algorithm)}, which is not supported; {Supported}",
    };

    private static string NameOf(string algorithm) => algorithm switch
    {
        "1.3.101.110" => "X25519",
        "1.3.101.111" => "X448",
        "1.3.101.112" => "Ed25519",
        "1.3.101.113" => "Ed448",
        "1.2.840.10040.4.1" => "DSA",
        "1.2.840.113549.1.1.10" => "RSA-PSS",
        _ => algorithm,
    };

    private static string? AlgorithmOf(byte[] der)
    {
        try
        {
            var key = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
            if (key.PeekTag() == Asn1Tag.Integer)
                key.ReadInteger(); // the version of a private key
            return key.ReadSequence().ReadObjectIdentifier();
        }
        catch (AsnContentException)
        {
            return null;
        }
    }
}
