using System.Security.Cryptography;
using System.Text;
using ClusterActors.Core.Configuration;
using static ClusterActors.Actors.Tests.Gateway.Tokens.TokenIssuer;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>Every key of a document is either used or named with its line and the cause.</summary>
public sealed class TokenKeyReaderSpecs : IDisposable
{
    private readonly TokenIssuer _good = new("good");

    public void Dispose() => _good.Dispose();

    [Theory]
    [InlineData("""{"kty":"oct","kid":"a","k":"AAAA"}""", "key \"a\" is a shared secret")]
    [InlineData("""{"kty":"OKP","kid":"a","crv":"Ed25519","x":"AAAA"}""", "key \"a\" is of type Ed25519, which is not supported")]
    [InlineData("""{"kty":"RSA","kid":"a","use":"enc","n":"AQAB","e":"AQAB"}""", "key \"a\" is not for signatures")]
    [InlineData("""{"kty":"RSA","kid":"a","e":"AQAB"}""", "key \"a\" is damaged: an RSA key needs n and e")]
    [InlineData("""{"kty":"RSA","kid":"a","n":"*","e":"AQAB"}""", "key \"a\" is damaged: a member is not valid base64")]
    [InlineData("""{"kty":"RSA","kid":"a","n":"AAAA","e":"AQAB"}""", "key \"a\" is damaged: n and e are not a valid RSA key")]
    [InlineData("""{"kty":"RSA","kid":"a","n":7,"e":"AQAB"}""", "key \"a\" is damaged: it is not a JSON object, or a member has the wrong JSON type")]
    [InlineData("""{"kty":"RSA","kid":"a","x5c":["AAAA"]}""", "key \"a\" is damaged")]
    [InlineData("""{"kty":"EC","kid":"a","crv":"P-256","x":"AQAB","y":"AQAB"}""", "key \"a\" is damaged: x and y are not a point on P-256")]
    [InlineData("""{"kty":"EC","crv":"secp256k1","x":"AQAB","y":"AQAB"}""", "a key without kid is on the curve secp256k1")]
    [InlineData("{}", "a key without kid is damaged: it has no kty")]
    [InlineData("null", "a key without kid is damaged")]
    public void An_unusable_web_key_is_named_and_the_others_are_used(string key, string problem)
    {
        var set = Read(KeySet(_good.WebKey, key, _good.WebKey));

        Assert.Equal(["good", "good"], set.Keys.Select(each => each.KeyId));
        Assert.StartsWith($"line 3: {problem}", Assert.Single(set.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unusable_PEM_block_is_named_and_the_others_are_used()
    {
        using var weak = RSA.Create(512);
        var edwards = PemEncoding.WriteString("PUBLIC KEY", [.. Convert.FromHexString("302a300506032b6570032100"), .. new byte[32]]);
        (string Block, string Problem)[] cases =
        [
            (edwards, "line 5: the PUBLIC KEY is of type Ed25519"),
            (weak.ExportSubjectPublicKeyInfoPem(), "line 5: the PUBLIC KEY has only 512 bits"),
            (_good.Pem.Replace("MFk", "M?k", StringComparison.Ordinal), "line 6: the PUBLIC KEY contains '?'"),
            (_good.Pem[..60], "line 5: the PUBLIC KEY has no line -----END PUBLIC KEY-----"),
            (_good.Pem[1..], "line 8: END PUBLIC KEY has no line -----BEGIN"),
            ("#" + _good.Pem, "line 5: the PUBLIC KEY has other text directly before its BEGIN line"),
        ];

        Assert.All(cases, each =>
        {
            var set = Read($"{_good.Pem}{each.Block}\n{_good.Pem}");
            Assert.Equal(2, set.Keys.Length);
            Assert.StartsWith(each.Problem, Assert.Single(set.Problems), StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("\n\n{\"keys\":[\n{\"kty\" \"RSA\"}]}", "line 4: it cannot be read as JSON: '\"' is invalid after a property name")]
    [InlineData("{\"jwks_uri\":\"https://login.example.com/keys\"}", "line 1: it is an OpenID discovery document")]
    [InlineData("{\"keys\":7}", "line 1: the JSON object has no array \"keys\"")]
    [InlineData("{\"\\ud800\":1}", "it cannot be read as JSON")]
    [InlineData("```json\n{\"keys\":[{\"kty\":\"EC\"}]}", "line 2: there is other text before the JSON object")]
    [InlineData("ssh-rsa AAAA", "line 1: it holds a key for SSH")]
    public void A_document_without_keys_is_explained(string text, string problem)
    {
        var set = Read(text);

        Assert.Empty(set.Keys);
        Assert.StartsWith(problem, Assert.Single(set.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_set_loads_with_UTF16_comments_trailing_commas_or_as_a_single_key()
    {
        var text = KeySet(_good.WebKey);

        Assert.Single(TokenKeyReader.Read([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text.ReplaceLineEndings("\r\n"))]).Keys);
        Assert.Single(Read($"{{\"note\":{{\"keys\":1}},\"keys\":[ // current\n{_good.WebKey},],}}").Keys);
        Assert.Single(Read(_good.WebKey).Keys);
    }

    private static TokenKeySet Read(string text) => TokenKeyReader.Read(Encoding.UTF8.GetBytes(text));
}
