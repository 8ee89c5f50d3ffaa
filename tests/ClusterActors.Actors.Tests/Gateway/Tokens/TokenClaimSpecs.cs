using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Json;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using static ClusterActors.Actors.Tests.Gateway.Tokens.TokenIssuer;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>Which tokens are accepted, and what a handler sees of their claims.</summary>
public sealed class TokenClaimSpecs : IDisposable
{
    private sealed class Recorder(Func<ClientRequest, ClientAdmission> admit) : IBusinessHandler, IClientGate
    {
        public TaskCompletionSource<ClientAdmission> Seen { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => ValueTask.FromResult(admit(request));

        public void OnMessage(IClient client, in ClientMessage message) => Seen.SetResult(client.Admission);
    }

    private readonly TemporaryFiles _files = new();
    private readonly TokenIssuer _issuer = new("k");

    public void Dispose()
    {
        _issuer.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task Arrays_and_objects_arrive_as_JSON_and_strings_unchanged()
    {
        var admission = await AdmitAsync("""
            "roles":["admin","buyer"],"groups":["staff"],"none":[],"aud":["shop","account"],"realm_access":{"roles":["x"]},
            "born":"2001-02-03T04:05:06Z","name":"Zo\u00eb","verified":true,"level":3,"nothing":null,"odd":["\ud800"]
            """);

        Assert.Equal(
            new Dictionary<string, string>
            {
                ["sub"] = "ann",
                ["exp"] = "4102444800",
                ["roles"] = """["admin","buyer"]""",
                ["groups"] = """["staff"]""",
                ["none"] = "[]",
                ["aud"] = """["shop","account"]""",
                ["realm_access"] = """{"roles":["x"]}""",
                ["born"] = "2001-02-03T04:05:06Z",
                ["name"] = "Zoë",
                ["verified"] = "True",
                ["level"] = "3",
                ["nothing"] = "",
                ["odd"] = """["\ud800"]""",
            }.OrderBy(claim => claim.Key, StringComparer.Ordinal),
            admission.Properties.OrderBy(claim => claim.Key, StringComparer.Ordinal));
        Assert.Equal(["shop", "account"], admission.Principal.FindAll("aud").Select(claim => claim.Value));
        Assert.Contains("\"User\":\"ann\"", JsonSerializer.Serialize(admission), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "\"roles\":[\"buyer\",\"admin\"]", true)] // Entra
    [InlineData("", "\"role\":\"admin\"", true)]
    [InlineData("", "\"groups\":[\"admin\"]", false)]
    [InlineData("roleClaims = [\"realm_access.roles\"]", "\"realm_access\":{\"roles\":[\"admin\"]}", true)] // Keycloak
    [InlineData("roleClaims = [\"realm_access.roles\"]", "\"realm_access\":7,\"roles\":[\"admin\"]", false)]
    [InlineData("roleClaims = [\"https://shop.example.com/roles\"]", "\"https://shop.example.com/roles\":[\"admin\"]", true)] // Auth0
    public async Task The_principal_has_the_user_and_the_roles(string settings, string claims, bool isAdmin)
    {
        var principal = (await AdmitAsync(claims, settings)).Principal;

        Assert.Equal((true, "ann", "ann"), (principal.Identity!.IsAuthenticated, principal.Identity.Name, principal.FindFirst(ClaimTypes.NameIdentifier)?.Value));
        Assert.Equal(isAdmin, principal.IsInRole("admin"));
    }

    [Fact]
    public async Task A_gate_may_replace_the_principal()
    {
        var own = new ClaimsPrincipal(new ClaimsIdentity("own"));

        Assert.Same(own, (await AdmitAsync("", admit: request => request.Proven with { Principal = own })).Principal);
    }

    [Fact]
    public void Clients_without_a_token_share_no_principal()
    {
        ClientAdmission.Anonymous.Principal.AddIdentity(new ClaimsIdentity([new Claim(ClaimTypes.Role, "admin")], "leak"));

        Assert.False(ClientAdmission.Anonymous.Principal.IsInRole("admin"));
        Assert.False(ClientAdmission.Anonymous.Principal.Identity!.IsAuthenticated);
        Assert.Equal("bo", ClientAdmission.Accept("bo").Principal.Identity!.Name);
    }

    [Fact]
    public async Task Any_listed_audience_is_accepted_and_client_id_is_used_when_aud_is_missing() => await AssertStatusesAsync(
        "audience = [shop, \"api://chat\"]",
        ("\"aud\":\"shop\"", 101),
        ("\"aud\":[\"other\",\"api://chat/\"]", 101),
        ("\"aud\":\"other\"", 401),
        ("\"client_id\":\"shop\"", 101), // Cognito
        ("\"client_id\":\"other\"", 401),
        ("\"client_id\":[\"shop\"]", 401),
        ("\"aud\":\"other\",\"client_id\":\"shop\"", 401), // our client's token for another API
        ("\"client_id\":null", 401));

    [Fact]
    public async Task Extreme_dates_are_accepted_or_refused_but_never_fail() => await AssertStatusesAsync(
        "",
        ("\"exp\":253402300799", 101), // the last second of 9999
        ("\"exp\":1900000000000", 101), // milliseconds instead of seconds
        ("\"exp\":9223372036854775807", 101),
        ("\"exp\":4102444800.5", 101),
        ("\"exp\":1e300", 401),
        ("\"exp\":0", 401),
        ("\"exp\":-9223372036854775808", 401),
        ("\"exp\":\"never\"", 401),
        ("\"exp\":null", 401),
        ("\"nbf\":9223372036854775807", 401),
        ("\"nbf\":-9223372036854775808,\"iat\":9223372036854775807", 101));

    [Fact]
    public async Task A_client_whose_token_never_expires_is_served() =>
        Assert.Equal(DateTimeOffset.MaxValue, (await AdmitAsync("\"exp\":9223372036854775807")).Until);

    [Fact]
    public async Task A_critical_header_is_refused()
    {
        await using var node = await StartAsync(_issuer.Pem);

        foreach (var header in new[] { "\"crit\":[\"x\"],\"x\":1", "\"crit\":[\"b64\"],\"b64\":true", "\"crit\":[]", "\"crit\":\"x\"", "\"crit\":null" })
            Assert.Equal((header, 401), (header, await StatusAsync(node, _issuer.Token(header: header))));
        Assert.Equal(101, await StatusAsync(node, _issuer.Token(header: "\"x\":1")));
        await node.HasLoggedAsync("(crit)");
    }

    [Theory]
    [InlineData("certificates")]
    [InlineData("x5c")]
    [InlineData("web keys")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task RSA_and_all_curves_verify_in_every_form(string form)
    {
        using var authority = new TestAuthority();

        // The keys share one id, which RFC 7517 allows for keys of different types.
        TokenIssuer[] issuers = [_issuer, new("k", ECDsa.Create(ECCurve.NamedCurves.nistP384)), new("k", ECDsa.Create(ECCurve.NamedCurves.nistP521)), new("k", RSA.Create(2048))];
        await using var node = await StartAsync(form switch
        {
            "certificates" => string.Join('\n', issuers.Select(each => authority.Issue(key: each.Key).ExportCertificatePem())),
            "x5c" => KeySet([.. issuers.Select(each => (each.Key is RSA ? """{"kty":"RSA","kid":"k" """ : each.WebKey.TrimEnd('}'))
                + $$""","x5c":["{{Convert.ToBase64String(authority.Issue(key: each.Key).RawData)}}"]}""")]),
            _ => KeySet([.. issuers.Select(each => each.WebKey)]),
        });

        foreach (var issuer in issuers)
            Assert.Equal(101, await StatusAsync(node, issuer.Token()));
    }

    private async Task AssertStatusesAsync(string settings, params (string Claims, int Status)[] cases)
    {
        await using var node = await StartAsync(_issuer.Pem, settings);
        foreach (var each in cases)
            Assert.Equal(each, (each.Claims, await StatusAsync(node, _issuer.Token(each.Claims))));
    }

    private async Task<ClientAdmission> AdmitAsync(string claims, string settings = "", Func<ClientRequest, ClientAdmission>? admit = null)
    {
        var recorder = new Recorder(admit ?? (_ => ClientAdmission.Accept()));
        await using var node = await StartAsync(_issuer.Pem, settings, recorder);
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort, $"/?access_token={_issuer.Token(claims)}");
        await client.SendAsync(Wire.Masked("hello"));
        return await recorder.Seen.Task.WaitAsync(Eventually.Limit);
    }

    private Task<TestNode> StartAsync(string keys, string settings = "", IBusinessHandler? handler = null) =>
        TestNode.StartAsync($"clustersSwitch = 0, tokens {{ keys = \"{_files.Write("keys", keys)}\", audience = shop, {settings} }}", handler);
}
