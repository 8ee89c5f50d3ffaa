using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.FleetTests.Page;

/// <summary>An OpenID provider on loopback for the code flow. Its page has a button for each of the users ann and bo.</summary>
internal sealed class MockOpenIdProvider : IAsyncDisposable
{
    public const string ClientId = "dashboard";

    private readonly RSA _key = RSA.Create(2048);
    private readonly WebApplication _app;

    private MockOpenIdProvider()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.MapGet("/.well-known/openid-configuration", () => new
        {
            issuer = Address,
            authorization_endpoint = $"{Address}/authorize",
            token_endpoint = $"{Address}/token",
            jwks_uri = $"{Address}/keys",
        });
        _app.MapGet("/keys", () =>
        {
            var key = _key.ExportParameters(includePrivateParameters: false);
            return new { keys = new[] { new { kty = "RSA", kid = "1", n = Base64UrlEncoder.Encode(key.Modulus), e = Base64UrlEncoder.Encode(key.Exponent) } } };
        });
        _app.MapGet("/authorize", (HttpRequest request) => Results.Content(PageFor(request.Query), "text/html"));
        _app.MapPost("/token", async (HttpRequest request) => new
        {
            token_type = "Bearer",
            access_token = "unused",
            id_token = TokenFor((await request.ReadFormAsync())["code"].ToString().Split(' ')),
        });
    }

    public string Address => _app.Urls.Single();

    public static async Task<MockOpenIdProvider> StartAsync()
    {
        var provider = new MockOpenIdProvider();
        await provider._app.StartAsync();
        return provider;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _key.Dispose();
    }

    // The code carries the user and the nonce, so that the provider needs no state.
    private static string PageFor(IQueryCollection query) => $"""
        <form method="post" action="{WebUtility.HtmlEncode(query["redirect_uri"])}">
          <input type="hidden" name="state" value="{WebUtility.HtmlEncode(query["state"])}">
          <button id="ann" name="code" value="ann {WebUtility.HtmlEncode(query["nonce"])}">ann</button>
          <button id="bo" name="code" value="bo {WebUtility.HtmlEncode(query["nonce"])}">bo</button>
        </form>
        """;

    private string TokenFor(string[] code) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Issuer = Address,
        Audience = ClientId,
        Claims = new Dictionary<string, object> { ["sub"] = code[0], ["name"] = code[0], ["nonce"] = code[1] },
        SigningCredentials = new(new RsaSecurityKey(_key) { KeyId = "1" }, SecurityAlgorithms.RsaSha256),
    });
}
