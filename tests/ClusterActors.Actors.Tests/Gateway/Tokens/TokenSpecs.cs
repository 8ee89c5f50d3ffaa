using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Tests.Harness;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>Clients that prove who they are by JSON Web Tokens (section <c>tokens</c>).</summary>
public sealed class TokenSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose()
    {
        _key.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("/?access_token={0}", "")]
    [InlineData("/", "Authorization: Bearer {0}\r\n")]
    [InlineData("/", "Cookie: other=1; session={0}\r\n")]
    public async Task A_token_is_accepted_from_the_query_the_Authorization_header_or_a_cookie(string target, string header)
    {
        await using var node = await StartAsync(Pem());
        var token = Token();

        Assert.StartsWith("HTTP/1.1 101 ", await OpenAsync(node, string.Format(null, target, token), string.Format(null, header, token)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://localhost", "101")] // the host that it connects to
    [InlineData("https://chat.example.com", "101")]
    [InlineData("https://evil.example", "401")]
    [InlineData("null", "401")] // a sandboxed frame of any page
    public async Task A_token_cookie_is_accepted_only_from_the_same_host_or_a_listed_origin(string origin, string status)
    {
        await using var node = await TestNode.StartAsync(
            $"clustersSwitch = 0, bind = any, security.allowedOrigins = [\"null\", \"*\", \"https://chat.example.com\"], tokens {{ keys = \"{_files.Write("keys", Pem())}\", audience = chat, cookie = session }}");

        Assert.StartsWith($"HTTP/1.1 {status} ", await OpenAsync(node, "/", $"Origin: {origin}\r\nCookie: session={Token()}\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_or_invalid_token_gets_401_with_the_reason()
    {
        await using var node = await StartAsync(Pem(), "issuer = \"https://login.example.com\", audience = chat");
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        await AssertRefusedAsync("", "this port requires a token in the Authorization header");
        await AssertRefusedAsync("nonsense", "the token is not a JSON Web Token");
        await AssertRefusedAsync(Token(key: other), "the token is not signed by a key that this server knows");
        await AssertRefusedAsync(Token(lives: TimeSpan.FromHours(-1)), "the token has expired");
        await AssertRefusedAsync(Token(issuer: "https://evil.example"), "the token is from another issuer (iss)");
        await AssertRefusedAsync(Token(audience: "shop"), "the token is for another audience (aud)");
        Assert.StartsWith("HTTP/1.1 101 ", await OpenAsync(node, $"/?access_token={Token()}"), StringComparison.Ordinal);

        async Task AssertRefusedAsync(string token, string reason)
        {
            var answer = await OpenAsync(node, $"/?access_token={token}");
            Assert.StartsWith("HTTP/1.1 401 Unauthorized\r\nWWW-Authenticate: Bearer\r\n", answer, StringComparison.Ordinal);
            Assert.Contains(reason, answer, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_token_signed_with_the_public_key_as_HMAC_secret_is_refused()
    {
        await using var node = await StartAsync(Pem());
        var forged = new SymmetricSecurityKey(Encoding.ASCII.GetBytes(File.ReadAllText(Path.Combine(_files.Root, "keys"))));

        Assert.StartsWith("HTTP/1.1 401 ", await OpenAsync(node, $"/?access_token={Token(forged, SecurityAlgorithms.HmacSha256)}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\ufeff{0}")]
    [InlineData("# our keys\r\n{0}\r\n")]
    public async Task A_key_file_loads_with_a_byte_order_mark_comments_or_CRLF(string form)
    {
        await using var node = await StartAsync(string.Format(null, form, Pem().ReplaceLineEndings("\r\n")));

        Assert.StartsWith("HTTP/1.1 101 ", await OpenAsync(node, $"/?access_token={Token()}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_JSON_Web_Key_Set_verifies_tokens()
    {
        var jwk = JsonWebKeyConverter.ConvertFromECDsaSecurityKey(new ECDsaSecurityKey(ECDsa.Create(_key.ExportParameters(includePrivateParameters: false))));
        await using var node = await StartAsync(JsonSerializer.Serialize(new { keys = new[] { new { kty = jwk.Kty, crv = jwk.Crv, x = jwk.X, y = jwk.Y, use = "sig" } } }));

        Assert.StartsWith("HTTP/1.1 101 ", await OpenAsync(node, $"/?access_token={Token()}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "there is no key in it")]
    [InlineData("{ \"keys\": [", "it cannot be read")]
    [InlineData("-----BEGIN PRIVATE KEY-----\nMIGH\n-----END PRIVATE KEY-----\n", "it holds PRIVATE KEY; only public keys and certificates are wanted here")]
    public async Task A_file_without_keys_stops_the_start(string content, string reason)
    {
        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(content));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    private static async Task<string> OpenAsync(TestNode node, string target, string headers = "")
    {
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.Tcp.SendAsync(Wire.Ascii(Encoding.ASCII.GetString(Wire.Upgrade(target)).Replace("\r\n\r\n", $"\r\n{headers}\r\n", StringComparison.Ordinal)));
        var head = await client.ReadHeadAsync();
        return head.StartsWith("HTTP/1.1 101 ", StringComparison.Ordinal) ? head : head + await client.ReadToEndAsync();
    }

    private string Pem() => _key.ExportSubjectPublicKeyInfoPem() + "\n";

    private Task<TestNode> StartAsync(string keys, string more = "") =>
        TestNode.StartAsync($"clustersSwitch = 0, tokens {{ keys = \"{_files.Write("keys", keys)}\", audience = chat, cookie = session, {more} }}");

    private string Token(ECDsa? key = null, TimeSpan? lives = null, string issuer = "https://login.example.com", string audience = "chat") =>
        Token(new ECDsaSecurityKey(key ?? _key), SecurityAlgorithms.EcdsaSha256, lives, issuer, audience);

    private static string Token(SecurityKey key, string algorithm, TimeSpan? lives = null, string issuer = "https://login.example.com", string audience = "chat")
    {
        var end = DateTime.UtcNow + (lives ?? TimeSpan.FromHours(1));
        return new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
        {
            Subject = new System.Security.Claims.ClaimsIdentity([new("sub", "ann")]),
            Issuer = issuer,
            Audience = audience,
            NotBefore = end.AddHours(-2),
            Expires = end,
            SigningCredentials = new SigningCredentials(key, algorithm),
        });
    }
}
