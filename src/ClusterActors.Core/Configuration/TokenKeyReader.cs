using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ClusterActors.Core.Certificates;
using ClusterActors.Protocol;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Core.Configuration;

/// <summary>Reads the public keys that verify tokens, from PEM (RFC 7468) or from a JSON Web Key Set (RFC 7517).</summary>
internal sealed class TokenKeyReader
{
    // The token library refuses to verify with shorter keys.
    private const int MinRsaBits = 1024;

    private static readonly JsonReaderOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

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
        var (reader, text) = (new TokenKeyReader(), EncodedText.Read(bytes));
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
        var blocks = PemBlock.ReadAll(text);
        if (blocks.Count == 0 && !string.IsNullOrWhiteSpace(text))
            _problems.Add(PemBlock.ExplainAbsence(text) ?? ExplainOtherText(text));
        foreach (var block in blocks.Where(block => block.Label != "EC PARAMETERS"))
        {
            if (block is { Problem: null, HasPrefix: false } && block.Label.Contains("PRIVATE KEY", StringComparison.Ordinal))
            {
                // Anyone who reads this file could issue tokens, so the whole file is refused.
                Reject(
                    $"line {block.Line}: it holds {block.Label}; "
                        + "only public keys and certificates are wanted here ('openssl pkey -pubout' extracts the public key)");
                return;
            }

            if (block.Problem is { } damage)
                _problems.Add(damage);
            else if (AddPem(block) is { } problem)
                _problems.Add($"line {block.Line}: the {block.Label} {problem}");
        }
    }

    private static string ExplainOtherText(string text) =>
        text.IndexOf('{', StringComparison.Ordinal) is var start and >= 0 && text.Contains("\"kty\"", StringComparison.Ordinal)
            ? $"line {text.AsSpan(0, start).Count('\n') + 1}: there is other text before the JSON object; a key set must begin with {{"
            : "it is neither a PEM file nor a JSON Web Key Set";

    // The methods named Add... return why the key was not added, as the rest of a sentence.
    private string? AddPem(PemBlock block) => block.Label switch
    {
        _ when block.HasPrefix => "has other text directly before its BEGIN line",
        "CERTIFICATE" or "X509 CERTIFICATE" => AddCertificate(block.Content, id: ""),
        "PUBLIC KEY" or "RSA PUBLIC KEY" => AddPublicKey(block.Content, id: ""),
        _ => "is neither a public key nor a certificate",
    };

    private string? AddCertificate(byte[] der, string id)
    {
        using var certificate = CertificateFile.TryLoadCertificate(der, out var problem);
        try
        {
            return certificate is null ? problem : AddPublicKey(certificate.PublicKey.ExportSubjectPublicKeyInfo(), id);
        }
        catch (CryptographicException)
        {
            return "is damaged: its public key cannot be read";
        }
    }

    private string? AddPublicKey(byte[] der, string id)
    {
        var key = CertificateFile.Import(RSA.Create(), rsa => rsa.ImportSubjectPublicKeyInfo(der, out _))
            ?? CertificateFile.Import(ECDsa.Create(), ec => ec.ImportSubjectPublicKeyInfo(der, out _))
            ?? CertificateFile.Import(RSA.Create(), rsa => rsa.ImportRSAPublicKey(der, out _));
        return key is null ? KeyStructure.Explain(der) : Add(key, id);
    }

    private string? Add(AsymmetricAlgorithm key, string id)
    {
        if (key is RSA { KeySize: < MinRsaBits })
            return $"has only {key.KeySize} bits, so it is damaged or too weak; use at least 2048";
        if (key is ECDsa { KeySize: not (256 or 384 or 521) })
            return $"is on a curve of {key.KeySize} bits, which is not supported; {KeyStructure.Supported}";
        _keys.Add(key is RSA rsa ? new RsaSecurityKey(rsa) { KeyId = id } : new ECDsaSecurityKey((ECDsa)key) { KeyId = id });
        return null;
    }

    private void ReadJson(string text)
    {
        // The JSON reader accepts fewer kinds of white space than editors leave before the document.
        var start = text.IndexOf('{', StringComparison.Ordinal);
        var json = Encoding.UTF8.GetBytes(new string('\n', text.AsSpan(0, start).Count('\n')) + text[start..]);
        try
        {
            var reader = new Utf8JsonReader(json, Lenient);
            var root = JsonElement.ParseValue(ref reader);
            if (!ReadKeyArray(json))
                ReadOtherDocument(root, LineAt(json, json.AsSpan().IndexOf((byte)'{')));
        }
        catch (JsonException failure)
        {
            var cause = failure.Message.Split(" LineNumber:")[0].TrimEnd('.');
            Reject($"line {failure.LineNumber + 1}: it cannot be read as JSON: {cause}");
        }
        catch (InvalidOperationException)
        {
            Reject("it cannot be read as JSON: a text has an incomplete \\u escape");
        }
    }

    private bool ReadKeyArray(byte[] json)
    {
        var reader = new Utf8JsonReader(json, Lenient);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isKeys = "keys".Equals(reader.GetString(), StringComparison.OrdinalIgnoreCase);
            reader.Read();
            if (isKeys && reader.TokenType == JsonTokenType.StartArray)
            {
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    ReadWebKey(LineAt(json, (int)reader.TokenStartIndex), JsonElement.ParseValue(ref reader));
                return true;
            }

            reader.Skip();
        }

        return false;
    }

    private void ReadOtherDocument(JsonElement root, int line)
    {
        if (root.TryGetProperty("kty", out _))
            ReadWebKey(line, root);
        else if (root.TryGetProperty("jwks_uri", out _))
            Reject($"line {line}: it is an OpenID discovery document, not a key set; use its jwks_uri, or a URL that contains {KeyLocation.OpenIdPath}");
        else
            Reject($"line {line}: the JSON object has no array \"keys\"");
    }

    private void ReadWebKey(int line, JsonElement element)
    {
        var id = element.ValueKind == JsonValueKind.Object && element.TryGetProperty("kid", out var kid) ? kid.ToString() : "";
        if (AddWebKey(element) is { } problem)
            _problems.Add($"line {line}: {(id.Length > 0 ? $"key \"{id}\"" : "a key without kid")} {problem}");
    }

    private string? AddWebKey(JsonElement element)
    {
        JsonWebKey key;
        try
        {
            key = new JsonWebKey(JsonSerializer.Serialize(element));
        }
        catch (ArgumentException)
        {
            return "is damaged: it is not a JSON object, or a member has the wrong JSON type";
        }

        try
        {
            return key switch
            {
                { Use: { Length: > 0 } use and not "sig" } => $"is not for signatures (use is \"{use}\")",
                { Kty: "RSA" } => AddRsa(key) is { } problem ? AddFirstCertificate(key, problem) : null,
                { Kty: "EC" } => AddEllipticCurve(key) is { } problem ? AddFirstCertificate(key, problem) : null,
                { Kty: "oct" } => $"is a shared secret (HS256 and similar), which is not supported; {KeyStructure.Supported}",
                { Kty: null or "" } => "is damaged: it has no kty",
                _ => AddOther(key),
            };
        }
        catch (FormatException)
        {
            return "is damaged: a member is not valid base64";
        }
    }

    private string? AddRsa(JsonWebKey key)
    {
        if (string.IsNullOrEmpty(key.N) || string.IsNullOrEmpty(key.E))
            return "is damaged: an RSA key needs n and e";
        var parameters = new RSAParameters { Modulus = Base64UrlEncoder.DecodeBytes(key.N), Exponent = Base64UrlEncoder.DecodeBytes(key.E) };

        // A modulus that has lost characters is even half of the time.
        return parameters is { Modulus: [.., var last], Exponent.Length: > 0 } && last % 2 == 1
            && CertificateFile.Import(RSA.Create(), rsa => rsa.ImportParameters(parameters)) is { } imported
            ? Add(imported, key.Kid ?? "")
            : "is damaged: n and e are not a valid RSA key";
    }

    private string? AddEllipticCurve(JsonWebKey key)
    {
        ECCurve? known = key.Crv switch
        {
            "P-256" => ECCurve.NamedCurves.nistP256,
            "P-384" => ECCurve.NamedCurves.nistP384,
            "P-521" or "P-512" => ECCurve.NamedCurves.nistP521, // some providers write P-512, after the algorithm ES512
            _ => null,
        };
        if (string.IsNullOrEmpty(key.Crv) || string.IsNullOrEmpty(key.X) || string.IsNullOrEmpty(key.Y))
            return "is damaged: an EC key needs crv, x and y";
        if (known is not { } curve)
            return $"is on the curve {key.Crv}, which is not supported; {KeyStructure.Supported}";

        // Some providers drop the leading zeros of a coordinate.
        var (x, y) = (Base64UrlEncoder.DecodeBytes(key.X), Base64UrlEncoder.DecodeBytes(key.Y));
        var length = Math.Max(x.Length, y.Length);
        var point = new ECPoint { X = [.. new byte[length - x.Length], .. x], Y = [.. new byte[length - y.Length], .. y] };
        return CertificateFile.Import(ECDsa.Create(), ec => ec.ImportParameters(new ECParameters { Curve = curve, Q = point })) is { } imported
            ? Add(imported, key.Kid ?? "")
            : $"is damaged: x and y are not a point on {key.Crv}";
    }

    private string? AddFirstCertificate(JsonWebKey key, string problemWithout) =>
        key.X5c is [var first, ..] ? AddCertificate(Convert.FromBase64String(first), key.Kid ?? "") : problemWithout;

    // The library may know further types, depending on the system's cryptography.
    private string? AddOther(JsonWebKey key)
    {
        if (new JsonWebKeySet { Keys = { key } }.GetSigningKeys() is not [var converted and not JsonWebKey])
            return $"is of type {(string.IsNullOrEmpty(key.Crv) ? key.Kty : key.Crv)}, which is not supported; {KeyStructure.Supported}";
        converted.KeyId ??= "";
        _keys.Add(converted);
        return null;
    }

    private void Reject(string problem)
    {
        _keys.Clear();
        _problems.Add(problem);
    }

    private static int LineAt(byte[] json, int index) => json.AsSpan(0, index).Count((byte)'\n') + 1;
}

/// <summary>The result of one attempt to load the keys that verify tokens.</summary>
/// <param name="Keys">The usable keys; none if the attempt failed. A key without <c>kid</c> has an empty id.</param>
/// <param name="Problems">Each key that is damaged or unusable, with its line, or why nothing could be loaded.</param>
internal sealed record TokenKeySet(ImmutableArray<SecurityKey> Keys, ImmutableArray<string> Problems)
{
    /// <summary>A hash of the document, which shows whether its content has changed.</summary>
    public string Fingerprint { get; init; } = "";

    /// <summary>An attempt that found no document.</summary>
    public static TokenKeySet Failed(string cause) => new([], [cause]);
}
