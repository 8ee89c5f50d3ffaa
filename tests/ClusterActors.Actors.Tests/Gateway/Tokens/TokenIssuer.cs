using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>A signing key. It writes tokens by hand, so that they do not depend on the library that reads them.</summary>
internal sealed class TokenIssuer(string id, AsymmetricAlgorithm? key = null) : IDisposable
{
    public AsymmetricAlgorithm Key { get; } = key ?? ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public string Pem => Key.ExportSubjectPublicKeyInfoPem() + "\n";

    public string WebKey => Key is RSA rsa
        ? $$"""{"kty":"RSA","kid":"{{id}}","n":"{{Base64Url.EncodeToString(rsa.ExportParameters(false).Modulus)}}","e":"AQAB"}"""
        : $$"""{"kty":"EC","kid":"{{id}}","crv":"P-{{Key.KeySize}}","x":"{{Base64Url.EncodeToString(Point.X)}}","y":"{{Base64Url.EncodeToString(Point.Y)}}"}""";

    private ECPoint Point => ((ECDsa)Key).ExportParameters(false).Q;

    /// <summary>A key set with one key per line, beginning in line 2.</summary>
    public static string KeySet(params string[] webKeys) => $"{{\"keys\":[\n{string.Join(",\n", webKeys)}\n]}}";

    /// <summary>Connects with a token and returns the HTTP status.</summary>
    public static async Task<int> StatusAsync(TestNode node, string token)
    {
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.Tcp.SendAsync(Wire.Upgrade($"/?access_token={token}"));
        return int.Parse((await client.ReadHeadAsync()).Split(' ')[1], provider: null);
    }

    /// <summary>A token for "ann" that expires in 2100. It is for "shop", unless its claims name an audience or a client.</summary>
    /// <param name="claims">Further JSON members of the payload. They override the defaults.</param>
    /// <param name="header">Further JSON members of the header.</param>
    public string Token(string claims = "", string header = "")
    {
        var bits = Key is RSA ? 256 : Key.KeySize == 521 ? 512 : Key.KeySize;
        var audience = claims.Contains("\"aud\"", StringComparison.Ordinal) || claims.Contains("client_id", StringComparison.Ordinal) ? "" : ",\"aud\":\"shop\"";
        var hash = new HashAlgorithmName($"SHA{bits}");
        var signed = $"{Part($"\"alg\":\"{(Key is RSA ? "RS" : "ES")}{bits}\",\"kid\":\"{id}\"", header)}.{Part("\"sub\":\"ann\",\"exp\":4102444800" + audience, claims)}";
        var bytes = Encoding.ASCII.GetBytes(signed);
        return $"{signed}.{Base64Url.EncodeToString(Key is RSA rsa ? rsa.SignData(bytes, hash, RSASignaturePadding.Pkcs1) : ((ECDsa)Key).SignData(bytes, hash))}";
    }

    public void Dispose() => Key.Dispose();

    private static string Part(string members, string more) =>
        Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{{{members}{(more.Length > 0 ? "," : "")}{more}}}"));
}
