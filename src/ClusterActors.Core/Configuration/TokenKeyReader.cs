using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ClusterActors.Core.Certificates;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Core.Configuration;

/// <summary>Reads the public keys that verify tokens, from PEM (RFC 7468) or from a JSON Web Key Set (RFC 7517).</summary>
internal sealed class TokenKeyReader
{
    // The token library refuses to verify with shorter keys.
    private const int MinRsaBits = 1024;

    private const string Unusable = "is damaged, incomplete, or neither an RSA key nor an EC key on P-256, P-384 or P-521";

    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    private readonly List<SecurityKey> _keys = [];
    private readonly List<string> _problems = [];

    private TokenKeyReader()
    {
    }

    /// <summary>Reads a file. Never throws: a file that cannot be used gives a set without keys.</summary>
    public static TokenKeySet ReadFile(string path)
    {
        try
        {
            return Read(KeyFiles.Read(path));
        }
        catch (CertificateException failure)
        {
            return TokenKeySet.Failed(failure.Message);
        }
    }

    /// <summary>Reads a document. Never throws: a document that cannot be used gives a set without keys.</summary>
    public static TokenKeySet Read(byte[] bytes)
    {
        var (reader, text) = (new TokenKeyReader(), KeyFiles.TextOf(bytes));
        if (text.AsSpan().TrimStart().StartsWith('{'))
            reader.ReadJson(text);
        else
            reader.ReadPem(text);
        if (reader._keys.Count == 0 && reader._problems.Count == 0)
            reader._problems.Add("there is no key in it");
        return new TokenKeySet([.. reader._keys], [.. reader._problems]) { Fingerprint = Convert.ToHexString(SHA256.HashData(bytes)) };
    }

    private void ReadPem(string text)
    {
        var blocks = PemBlock.ReadAll(text).ToList();
        if (blocks.Count == 0 && !string.IsNullOrWhiteSpace(text))
            _problems.Add("it is neither a PEM file nor a JSON Web Key Set");

        // Anyone who reads this file could issue tokens, so the whole file is refused.
        if (blocks.Find(block => block.Label?.Contains("PRIVATE KEY", StringComparison.Ordinal) == true) is { } secret)
        {
            _problems.Add(
                $"line {secret.Line}: it holds {secret.Label}; "
                    + "only public keys and certificates are wanted here ('openssl pkey -pubout' extracts the public key)");
            return;
        }

        foreach (var block in blocks.Where(block => block.Label != "EC PARAMETERS"))
        {
            if (block.Label is null)
                _problems.Add(block.Damage);
            else if (CertificateFile.IsPkcs7(block))
                _problems.Add($"line {block.Line}: {CertificateFile.DescribePkcs7(isPem: true)}");
            else
                Add($"line {block.Line}: the {block.Label}", () => Import(block));
        }
    }

    private static AsymmetricSecurityKey? Import(PemBlock block)
    {
        if (block.Label == "RSA PUBLIC KEY")
        {
            var key = RSA.Create();
            key.ImportFromPem(block.Text);
            return new RsaSecurityKey(key);
        }

        using var certificate = block.Label == "CERTIFICATE" ? X509Certificate2.CreateFromPem(block.Text) : null;
        var found = certificate?.PublicKey
            ?? PublicKey.CreateFromSubjectPublicKeyInfo(Convert.FromBase64String(block.Text[PemEncoding.Find(block.Text).Base64Data]), out _);
        return found.GetRSAPublicKey() is { } rsa ? new RsaSecurityKey(rsa) : found.GetECDsaPublicKey() is { } ec ? new ECDsaSecurityKey(ec) : null;
    }

    private void ReadJson(string text)
    {
        try
        {
            var root = JsonElement.Parse(text, Lenient);
            if (!root.TryGetProperty("keys", out var keys) || keys.ValueKind != JsonValueKind.Array)
            {
                _problems.Add(root.TryGetProperty("kty", out _)
                    ? "it is a single JSON Web Key, not a key set; write it as { \"keys\": [ KEY ] }"
                    : $"the JSON object has no array \"keys\"; the URL of an OpenID discovery document must contain {KeyLocation.OpenIdPath}");
                return;
            }

            // Anyone who reads this document could issue tokens, so all of it is refused.
            if (keys.EnumerateArray().Index().Where(key => IsPrivate(key.Item)).Select(key => NameOf(key.Index, key.Item)).FirstOrDefault() is { } secret)
            {
                _problems.Add($"{secret} is a private key; only public keys are wanted here, without the members d, p, q, dp, dq and qi");
                return;
            }

            // Each key is read by itself, so that a damaged one does not hide the others.
            foreach (var (index, key) in keys.EnumerateArray().Index())
            {
                var name = NameOf(index, key);
                if (key.ValueKind == JsonValueKind.Object && key.TryGetProperty("use", out var use) && use.ToString() is not ("" or "sig"))
                    _problems.Add($"{name} is not for signatures (use is \"{use}\")");
                else
                    Add(name, () => Import(new JsonWebKey(JsonSerializer.Serialize(key))));
            }
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            _keys.Clear();
            _problems.Add(JsonErrors.Describe(failure));
        }
    }

    private static string NameOf(int index, JsonElement key) =>
        key.ValueKind == JsonValueKind.Object && key.TryGetProperty("kid", out var id) ? $"key \"{id}\"" : $"key {index + 1}";

    // RFC 7518 section 6. Some serializers write these members of a public key as null or empty.
    private static bool IsPrivate(JsonElement key) => key.ValueKind == JsonValueKind.Object && key.EnumerateObject().Any(member =>
        member.Name is "d" or "p" or "q" or "dp" or "dq" or "qi" && member.Value.ValueKind == JsonValueKind.String && !member.Value.ValueEquals(""));

    private static AsymmetricSecurityKey? Import(JsonWebKey key)
    {
        // Some providers drop the leading zeros of a coordinate. The library would skip such a key, and only the provider could correct it.
        if (key is { Kty: "EC", X: not null, Y: not null })
        {
            var length = key.Crv switch { "P-256" => 32, "P-384" => 48, _ => 66 };
            (key.X, key.Y) = (Pad(Base64UrlEncoder.DecodeBytes(key.X), length), Pad(Base64UrlEncoder.DecodeBytes(key.Y), length));
        }

        // An RSA key with x5c is returned twice, and last with its n and e.
        return new JsonWebKeySet { Keys = { key } }.GetSigningKeys().OfType<AsymmetricSecurityKey>().LastOrDefault();

        static string Pad(byte[] number, int length) => Base64UrlEncoder.Encode([.. new byte[Math.Max(0, length - number.Length)], .. number]);
    }

    private void Add(string name, Func<SecurityKey?> import)
    {
        try
        {
            var key = import();
            if (key is null or ECDsaSecurityKey { KeySize: not (256 or 384 or 521) })
            {
                _problems.Add($"{name} {Unusable}");
            }
            else if (key is RsaSecurityKey { KeySize: < MinRsaBits })
            {
                _problems.Add($"{name} has only {key.KeySize} bits, so it is damaged or too weak; use at least 2048");
            }
            else
            {
                key.KeyId ??= "";
                _keys.Add(key);
            }
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException or FormatException or NotSupportedException)
        {
            _problems.Add($"{name} {Unusable}");
        }
    }
}

/// <summary>The result of one attempt to load the keys that verify tokens.</summary>
/// <param name="Keys">The usable keys; none if the attempt failed. A key without <c>kid</c> has an empty id.</param>
/// <param name="Problems">Each key that is damaged or unusable, with its line or id, or why nothing could be loaded.</param>
internal sealed record TokenKeySet(ImmutableArray<SecurityKey> Keys, ImmutableArray<string> Problems)
{
    /// <summary>A hash of the document, which shows whether its content has changed.</summary>
    public string Fingerprint { get; init; } = "";

    /// <summary>An attempt that found no document.</summary>
    public static TokenKeySet Failed(string cause) => new([], [cause]);
}
