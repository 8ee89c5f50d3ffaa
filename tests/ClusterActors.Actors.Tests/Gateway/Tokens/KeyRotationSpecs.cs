using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway.Tokens;
using Microsoft.Extensions.Time.Testing;
using static ClusterActors.Actors.Tests.Gateway.Tokens.TokenIssuer;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>Keys that change while the node runs, in a file or at an identity provider.</summary>
public sealed class KeyRotationSpecs : IDisposable
{
    private const string Checks = "issuer = ours, audience = shop";
    private const string Claims = "\"iss\":\"ours\",\"aud\":\"shop\"";

    private readonly TemporaryFiles _files = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly TokenIssuer _old = new("old");
    private readonly TokenIssuer _new = new("new");
    private readonly MockProvider _provider;

    public KeyRotationSpecs() => _provider = new MockProvider(KeySet(_old.WebKey));

    public void Dispose()
    {
        _provider.Dispose();
        _old.Dispose();
        _new.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task A_key_file_is_reloaded_when_a_nested_symlink_is_swapped()
    {
        var (link, data) = (Path.Combine(_files.Root, "keys.pem"), Path.Combine(_files.Root, "..data"));
        var written = File.GetLastWriteTimeUtc(_files.Write("first/keys.pem", _old.Pem));
        File.SetLastWriteTimeUtc(_files.Write("second/keys.pem", _new.Pem), written);
        Directory.CreateSymbolicLink(data, "first");
        File.CreateSymbolicLink(link, "..data/keys.pem");
        await using var node = await StartAsync(link);
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));

        Directory.Delete(data);
        Directory.CreateSymbolicLink(data, "second");
        await PollUntilLoggedAsync(node, "Loaded 1 token keys");

        Assert.Equal(401, await StatusAsync(node, _old.Token(Claims)));
        Assert.Equal(101, await StatusAsync(node, _new.Token(Claims)));
    }

    [Fact]
    public async Task A_damaged_file_keeps_the_previous_keys()
    {
        await using var node = await StartAsync(_files.Write("keys.pem", _old.Pem));

        _files.Write("keys.pem", "\n" + _new.Pem[..60]);
        await PollUntilLoggedAsync(node, "the previous keys stay in use: line 2: the PEM block is damaged or cut off");

        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));
        Assert.Equal(401, await StatusAsync(node, _new.Token(Claims)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_first_token_of_a_new_key_is_accepted_and_the_withdrawn_key_is_not(bool byDiscovery)
    {
        var claims = $"\"iss\":\"{_provider.Issuer}\",\"aud\":\"shop\"";
        await using var node = await StartAsync(byDiscovery ? _provider.DiscoveryUrl : _provider.KeysUrl, $"issuer = \"{_provider.Issuer}\", audience = shop");
        Assert.Equal(101, await StatusAsync(node, _old.Token(claims)));
        Assert.Equal(1, _provider.KeyRequests);

        _provider.Keys = KeySet(_new.WebKey);

        Assert.Equal(101, await StatusAsync(node, _new.Token(claims)));
        Assert.Equal(401, await StatusAsync(node, _old.Token(claims)));
        Assert.DoesNotContain(node.Log, line => line.Contains("WARNING", StringComparison.Ordinal) && line.Contains("token", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Unknown_key_ids_cause_one_fetch_per_pause()
    {
        await using var node = await StartAsync(_provider.KeysUrl);
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));

        for (var round = 0; round < 3; round++)
            Assert.All(await Task.WhenAll(UnknownKeys(node)), status => Assert.Equal(401, status));

        Assert.Equal(2, _provider.KeyRequests);
    }

    // The library's manager measures the interval with the system clock, so this test takes more than five minutes.
    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_withdrawn_key_stops_working_after_the_refresh_interval()
    {
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, tokens {{ keys = \"{_provider.KeysUrl}\", {Checks} }}");
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));
        _provider.Keys = KeySet(_new.WebKey, _new.WebKey);

        await Task.Delay(node.Settings.Tokens.RefreshInterval);
        await node.HasLoggedAsync("Loaded 2 token keys");

        Assert.Equal(2, _provider.KeyRequests);
        Assert.Equal(401, await StatusAsync(node, _old.Token(Claims)));
    }

    [Fact]
    public async Task A_node_starts_while_the_provider_is_down_and_recovers_without_clients()
    {
        _provider.Status = 500;
        await using var node = await StartAsync(_provider.KeysUrl + "?secret=hidden");
        await node.HasLoggedAsync($"clients are refused until a retry succeeds: {_provider.KeysUrl} replied with HTTP status 500");

        Assert.All(await Task.WhenAll(UnknownKeys(node)), status => Assert.Equal(503, status));
        Assert.Equal(2, _provider.KeyRequests);
        Assert.True(node.System.IsImpaired("token keys"));

        _provider.Status = 200;
        _time.Advance(TokenKeyActor.PollInterval);
        await node.HasLoggedAsync("Loaded 1 token keys");
        Assert.False(node.System.IsImpaired("token keys"));
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));
        Assert.DoesNotContain(node.Log, line => line.Contains("hidden", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(503, "", "replied with HTTP status 503")]
    [InlineData(200, "<html>Sign in</html>", "it is neither a PEM file nor a JSON Web Key Set")]
    [InlineData(200, "{\"keys\":[]}", "there is no key in it")]
    public async Task A_failed_refresh_keeps_the_previous_keys_and_asks_other_clients_to_retry(int status, string body, string cause)
    {
        await using var node = await StartAsync(_provider.KeysUrl);
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));

        (_provider.Status, _provider.Keys) = (status, body);

        Assert.Equal(503, await StatusAsync(node, _new.Token(Claims)));
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));
        await node.HasLoggedAsync(cause);
    }

    [Fact]
    public async Task A_provider_that_hangs_delays_only_clients_with_unknown_keys()
    {
        await using var node = await StartAsync(_provider.KeysUrl);
        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));
        _provider.Delay = new TaskCompletionSource().Task;

        var waiting = StatusAsync(node, _new.Token(Claims));
        await Eventually.EqualsAsync(2, () => _provider.KeyRequests, "requests for keys");

        Assert.Equal(101, await StatusAsync(node, _old.Token(Claims)));
        Assert.False(waiting.IsCompleted);
        _time.Advance(ProviderKeySource.FetchTimeout);
        await node.HasLoggedAsync("the provider did not reply within 8s");
        Assert.Equal(503, await waiting);
    }

    [Theory]
    [InlineData("<html>", "the discovery document is not JSON")]
    [InlineData("[]", "the discovery document has no URL in jwks_uri")]
    [InlineData("{\"jwks_uri\":\"ftp://127.0.0.1/keys\"}", "is ftp://127.0.0.1/keys, which is not https")]
    [InlineData("{\"issuer\":\"other\",\"jwks_uri\":\"KEYS\"}", "the provider calls itself \"other\", but tokens.issuer is \"ours\"")]
    public async Task A_wrong_discovery_document_is_explained(string document, string cause)
    {
        _provider.Discovery = document.Replace("KEYS", _provider.KeysUrl, StringComparison.Ordinal);

        await using var node = await StartAsync(_provider.DiscoveryUrl);

        await node.HasLoggedAsync(cause);
    }

    private IEnumerable<Task<int>> UnknownKeys(TestNode node) =>
        Enumerable.Range(0, 10).Select(number => StatusAsync(node, _new.Token(Claims, header: $"\"kid\":\"unknown-{number}\"")));

    private Task PollUntilLoggedAsync(TestNode node, string text) => Eventually.HoldsAsync(
        () =>
        {
            _time.Advance(TokenKeyActor.PollInterval);
            return node.Log.Any(line => line.Contains(text, StringComparison.Ordinal));
        },
        $"a log line with: {text}");

    private Task<TestNode> StartAsync(string keys, string more = Checks) =>
        TestNode.StartAsync($"clustersSwitch = 0, connection.handshakeTimeout = 5m, tokens {{ keys = \"{keys}\", {more} }}", time: _time);
}
