using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Core.Configuration;
using Microsoft.IdentityModel.Tokens;
using static ClusterActors.Actors.Tests.Gateway.Tokens.TokenIssuer;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>Every key of a document is either used or named with the cause.</summary>
public sealed class TokenKeyReaderSpecs : IDisposable
{
    private const string Unusable = "is damaged, incomplete, or neither an RSA key nor an EC key";

    private readonly TokenIssuer _good = new("good");

    public void Dispose() => _good.Dispose();

    [Theory]
    [InlineData("""{"kty":"oct","kid":"a","k":"AAAA"}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"OKP","kid":"a","crv":"Ed25519","x":"AAAA"}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"RSA","kid":"a","use":"enc","n":"AQAB","e":"AQAB"}""", "key \"a\" is not for signatures")]
    [InlineData("""{"kty":"RSA","kid":"a","e":"AQAB"}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"RSA","kid":"a","n":"*","e":"AQAB"}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"RSA","kid":"a","n":"AAAA","e":"AQAB"}""", "key \"a\" has only 24 bits")]
    [InlineData("""{"kty":"RSA","kid":"a","n":7,"e":"AQAB"}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"RSA","kid":"a","x5c":["AAAA"]}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"EC","kid":"a","crv":"P-256","x":"AQAB","y":"AQAB"}""", "key \"a\" " + Unusable)]
    [InlineData("""{"kty":"EC","crv":"secp256k1","x":"AQAB","y":"AQAB"}""", "key 2 " + Unusable)]
    [InlineData("{}", "key 2 " + Unusable)]
    [InlineData("null", "key 2 " + Unusable)]
    public void An_unusable_web_key_is_named_and_the_others_are_used(string key, string problem)
    {
        var set = Read(KeySet(_good.WebKey, key, _good.WebKey));

        Assert.Equal(["good", "good"], set.Keys.Select(each => each.KeyId));
        Assert.StartsWith(problem, Assert.Single(set.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"AQAB\"", 0)]
    [InlineData("null", 2)] // a public key from a serializer that writes all members
    public void A_key_set_with_a_private_key_is_refused_as_a_whole(string secret, int keys)
    {
        var set = Read(KeySet(_good.WebKey, $"{_good.WebKey[..^1]},\"d\":{secret}}}"));

        Assert.Equal(keys, set.Keys.Length);
        Assert.Equal(keys == 0, set.Problems.Any(problem => problem.StartsWith("key \"good\" is a private key", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_single_web_key_is_named_as_such() =>
        Assert.StartsWith("it is a single JSON Web Key", Assert.Single(Read(_good.WebKey).Problems), StringComparison.Ordinal);

    [Fact]
    public void A_web_key_whose_coordinate_lacks_its_leading_zero_is_used()
    {
        ECPoint point;
        do
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            point = key.ExportParameters(includePrivateParameters: false).Q;
        }
        while (point.X![0] != 0);

        var set = Read(KeySet($$"""{"kty":"EC","crv":"P-256","x":"{{Base64Url.EncodeToString(point.X.AsSpan(1))}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}"""));

        Assert.Equal(point.X, Assert.IsType<ECDsaSecurityKey>(Assert.Single(set.Keys)).ECDsa.ExportParameters(includePrivateParameters: false).Q.X);
    }

    [Fact]
    public void An_unusable_PEM_block_is_named_and_the_others_are_used()
    {
        using var weak = RSA.Create(512);
        var edwards = PemEncoding.WriteString("PUBLIC KEY", [.. Convert.FromHexString("302a300506032b6570032100"), .. new byte[32]]);
        (string Block, string Problem)[] cases =
        [
            (edwards, "line 5: the PUBLIC KEY " + Unusable),
            (weak.ExportSubjectPublicKeyInfoPem(), "line 5: the PUBLIC KEY has only 512 bits"),
            (_good.Pem.Replace("MFk", "M?k", StringComparison.Ordinal), "line 5: the PEM block is damaged"),
            (_good.Pem[..60], "line 5: the PEM block is damaged"),
            (_good.Pem[1..], "line 8: the PEM block is damaged"),
            ("#" + _good.Pem, "line 5: the PEM block is damaged"),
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
    [InlineData("{\"jwks_uri\":\"https://login.example.com/keys\"}", "the JSON object has no array \"keys\"; the URL of an OpenID discovery document must contain")]
    [InlineData("{\"keys\":7}", "the JSON object has no array \"keys\"")]
    [InlineData("{\"keys\":[{\"kid\":\"\\ud800\"}]}", "it cannot be read as JSON")]
    [InlineData("```json\n{\"keys\":[{\"kty\":\"EC\"}]}", "it is neither a PEM file nor")]
    [InlineData("ssh-rsa AAAA", "it is neither a PEM file nor")]
    public void A_document_without_keys_is_explained(string text, string problem)
    {
        var set = Read(text);

        Assert.Empty(set.Keys);
        Assert.StartsWith(problem, Assert.Single(set.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_set_loads_with_UTF16_comments_or_trailing_commas()
    {
        var text = KeySet(_good.WebKey);

        Assert.Single(TokenKeyReader.Read([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text.ReplaceLineEndings("\r\n"))]).Keys);
        Assert.Single(Read($"{{\"note\":{{\"keys\":1}},\"keys\":[ // current\n{_good.WebKey},],}}").Keys);
    }

    private static TokenKeySet Read(string text) => TokenKeyReader.Read(Encoding.UTF8.GetBytes(text));
}
