using ClusterActors.Actors.Tests.Gateway.Tokens;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Actors.Tests.Configuration;

public sealed class TokenSettingsSpecs
{
    private const string Discovery = "https://login.example.com/.well-known/openid-configuration";
    private const string KeySet = "https://login.example.com/keys";

    [Theory]
    [InlineData("shop", new[] { "shop" })]
    [InlineData("\"CN=shop, O=example\"", new[] { "CN=shop, O=example" })]
    [InlineData("[shop, \"a,b\"]", new[] { "shop", "a,b" })]
    [InlineData("\"[shop, chat]\"", new[] { "shop", "chat" })] // from an environment variable
    [InlineData("{ 0 = shop, 1 = chat }", new[] { "shop", "chat" })] // from appsettings.json
    [InlineData("[]", new string[0])]
    public void The_audience_is_one_text_or_a_list(string written, string[] audiences) =>
        Assert.Equal(audiences, Loading.Text($"clusterActors {{ clustersRole = 2, tokens.audience = {written} }}").Settings.Tokens.Audiences);

    [Theory]
    [InlineData($"keys = \"{Discovery}\", audience = shop", "tokens.issuer = \"\": it must be set when keys come from a URL")]
    [InlineData($"keys = \"{Discovery}?p=policy\", issuer = us", "tokens.audience = \"\": it must be set when keys come from a URL")]
    [InlineData($"keys = \"{KeySet}\", audience = shop", "tokens.issuer = \"\": it must be set when keys come from a URL")]
    [InlineData($"keys = \"{KeySet}\", issuer = us", "tokens.audience = \"\": it must be set when keys come from a URL")]
    [InlineData("issuer = us", "tokens.keys = \"\": no token is checked without keys")]
    [InlineData("audience = shop, keys = \"\"", "tokens.keys = \"\": no token is checked without keys")]
    [InlineData("keys = \"http://login.example.com/keys\", issuer = us, audience = shop", "anyone on the network path could replace the keys")]
    [InlineData("keys = \"https://\"", "it is not a valid URL")]
    [InlineData("audience = [\"\"]", "an element is empty")]
    [InlineData("refreshInterval = 1m", "a duration from 5m to 1d")]
    public void An_unsafe_or_invalid_setting_stops_the_start(string hocon, string error) =>
        Assert.Contains(error, Assert.Single(Loading.Errors(() => Read(hocon))).Sentence, StringComparison.Ordinal);

    [Theory]
    [InlineData("keys = \"https://login.example.com/keys\", issuer = us, audience = \"a,b\"", "tokens.audience is the single audience")]
    [InlineData("keys = \"http://keycloak/keys\", issuer = us, audience = shop, allowHttp = on", "fetched without TLS")]
    public void A_doubtful_setting_is_warned_about(string hocon, string warning) =>
        Assert.Contains(warning, Assert.Single(ConfigurationSummary.Describe(Read(hocon)), line => line.StartsWith("Warning: ", StringComparison.Ordinal)), StringComparison.Ordinal);

    [Fact]
    public async Task A_node_logs_unusable_keys_and_missing_checks_at_start()
    {
        using var files = new TemporaryFiles();
        using var issuer = new TokenIssuer("good");
        var path = files.Write("jwks.json", TokenIssuer.KeySet(issuer.WebKey, """{"kty":"oct","kid":"shared"}"""));

        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, tokens {{ keys = \"{path}\", audience = shop }}");

        await node.HasLoggedAsync("is not used: key \"shared\" is damaged, incomplete, or neither an RSA key");
        await node.HasLoggedAsync("tokens.issuer is not set");
    }

    [Fact]
    public void A_worker_with_a_key_file_needs_an_audience()
    {
        using var files = new TemporaryFiles();
        using var issuer = new TokenIssuer("good");
        var keys = $"tokens.keys={files.Write("keys.pem", issuer.Pem)}";

        Assert.Equal("clusterActors.tokens.audience", Assert.Single(Loading.Errors(() => Loading.Sets(keys))).Key);
        Assert.Empty(Loading.Sets(keys, "clustersRole=2").Tokens.Audiences);
    }

    private static NodeSettings Read(string hocon) => Loading.Text($"clusterActors {{ clustersSwitch = 0, tokens {{ {hocon} }} }}").Settings;
}
