using System.Net;
using System.Text.Json;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Http;

/// <summary>Who gets what over http, asked of real nodes.</summary>
public sealed class GuardSpecs
{
    private const string Secret = "a-secret-for-this-test";

    private static IEnumerable<string> WithSecret(TemporaryFiles files) => [$"security.secretFile=\"{files.Write("secret", Secret + "\n")}\""];

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Without_secrets_local_requests_are_allowed_and_cross_site_requests_are_refused()
    {
        await using var node = await WebNode.StartAsync();
        var own = node.Client.BaseAddress!.Authority;

        using var fleet = await node.SendAsync("GET", "/api/v1/fleet");
        Assert.Equal(HttpStatusCode.OK, fleet.StatusCode);
        Assert.Contains("frame-ancestors 'none'", Assert.Single(fleet.Headers.GetValues("Content-Security-Policy")), StringComparison.Ordinal);

        Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync("GET", "/api/v1/fleet", null, "Host: evil.example")); // DNS rebinding
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync("GET", "/api/v1/fleet", null, "Host: evil.example", "Authorization: Bearer anything"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("GET", "/livez", null, "Host: evil.example"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("GET", "/api/v1/fleet", null, "Host: localhost:1"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("GET", "/api/v1/fleet", null, "Sec-Fetch-Site: cross-site"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("GET", "/api/v1/fleet", null, "Sec-Fetch-Site: same-site")); // another port
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("POST", "/api/v1/session", "{}", "Origin: http://evil.example"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("POST", "/api/v1/session", "{}", "Origin: null"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync("POST", "/api/v1/session", "{}", $"Origin: http://{own}"));
        using var form = new FormUrlEncodedContent([]);
        using var posted = await node.Client.PostAsync(new Uri("/api/v1/session", UriKind.Relative), form);
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, posted.StatusCode);

        async Task<HttpStatusCode> StatusAsync(string method, string path, string? json, params string[] headers)
        {
            using var response = await node.SendAsync(method, path, json, headers);
            return response.StatusCode;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_secret_authenticates_as_a_bearer_token_or_through_a_session_cookie()
    {
        using var browser = new SocketsHttpHandler();
        await using var node = await WebNode.StartAsync(WithSecret, [], browser);

        Assert.Equal("""{"signedIn":false,"maySee":false,"maySteer":false}""", await node.Client.GetStringAsync(new Uri("/api/v1/session", UriKind.Relative)));
        using (var refused = await node.SendAsync("GET", "/api/v1/fleet"))
        {
            Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
            Assert.Equal("application/problem+json", refused.Content.Headers.ContentType!.MediaType);
            Assert.Equal("not-authorized", JsonElement.Parse(await refused.Content.ReadAsStringAsync()).GetProperty("code").GetString());
        }

        using (var token = await node.SendAsync("GET", "/api/v1/fleet", null, $"Authorization: Bearer {Secret}", "Host: any.example"))
            Assert.Equal(HttpStatusCode.OK, token.StatusCode);
        using (var wrong = await node.SendAsync("GET", "/api/v1/fleet", null, "Authorization: Bearer wrong-wrong-wrong-wrong"))
            Assert.Equal(HttpStatusCode.Unauthorized, wrong.StatusCode);
        using (var wrong = await node.SendAsync("POST", "/api/v1/session", """{"secret":"wrong-wrong-wrong-wrong"}"""))
            Assert.Equal(HttpStatusCode.Unauthorized, wrong.StatusCode);

        using (var signedIn = await node.SendAsync("POST", "/api/v1/session", $$"""{"secret":"{{Secret}}","name":"bo"}"""))
        {
            Assert.StartsWith("""{"signedIn":true,"maySee":true,"maySteer":true,"node":"node-1",""", await signedIn.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            var cookie = Assert.Single(signedIn.Headers.GetValues("Set-Cookie"));
            Assert.Contains("samesite=strict; httponly", cookie, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain(Secret, cookie, StringComparison.Ordinal);
        }

        using (var fleet = await node.SendAsync("GET", "/api/v1/fleet"))
            Assert.Equal(HttpStatusCode.OK, fleet.StatusCode);
        var kept = browser.CookieContainer.GetCookieHeader(node.Client.BaseAddress!);
        using (var signedOut = await node.SendAsync("DELETE", "/api/v1/session"))
            Assert.Equal(HttpStatusCode.NoContent, signedOut.StatusCode);
        using (var fleet = await node.SendAsync("GET", "/api/v1/fleet", null, $"Cookie: {kept}"))
            Assert.Equal(HttpStatusCode.Unauthorized, fleet.StatusCode);
    }

    [Fact]
    public async Task The_HTTP_port_serves_HTTPS_when_a_certificate_is_configured()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = new() { TrustMode = System.Security.Cryptography.X509Certificates.X509ChainTrustMode.CustomRootTrust, DisableCertificateDownloads = true, RevocationMode = System.Security.Cryptography.X509Certificates.X509RevocationMode.NoCheck };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.Add(authority.Certificate);
        await using var node = await WebNode.StartAsync(
            files => [$"http.certificate=\"{files.Write("own.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate))}\""], [], handler);

        Assert.Equal("https", node.Client.BaseAddress!.Scheme);
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
    }
}
