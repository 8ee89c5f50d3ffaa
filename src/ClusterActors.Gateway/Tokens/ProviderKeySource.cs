using System.Text.Json;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Configuration;
using Microsoft.IdentityModel.Protocols;

namespace ClusterActors.Gateway.Tokens;

/// <summary>
/// Fetches keys from an identity provider, by a JWKS URL or by discovery. <see cref="ConfigurationManager{T}"/> decides
/// when the keys are due for a refresh, and runs one refresh at a time in the background.
/// </summary>
/// <remarks>
/// The manager has no pause between failed fetches. Therefore only <see cref="TokenKeyActor"/> calls this class, and
/// clients never do.
/// </remarks>
internal sealed class ProviderKeySource : ITokenKeySource, IConfigurationRetriever<TokenKeySet>
{
    /// <summary>The time limit of one fetch, including discovery. It ends before the next poll.</summary>
    public static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(8);

    private readonly TokenSettings _settings;
    private readonly TimeProvider _time;
    private readonly Action<TokenKeySet> _report;
    private readonly HttpClient _http;
    private readonly ConfigurationManager<TokenKeySet> _manager;

    // Until the first success the manager queues its callers, and each of them would fetch.
    private volatile bool _isFetching;
    private volatile bool _hasKeys;

    /// <param name="settings">Section <c>tokens</c>, with a valid URL in <c>keys</c>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="report">Receives the result of every fetch, on any thread.</param>
    public ProviderKeySource(TokenSettings settings, TimeProvider time, Action<TokenKeySet> report)
    {
        (_settings, _time, _report) = (settings, time, report);
        HomeDirectory.Ensure();
        var handler = new SocketsHttpHandler
        {
            // Fetches are minutes apart. A new connection each time also follows changes in DNS.
            PooledConnectionLifetime = TimeSpan.Zero,
            MaxAutomaticRedirections = 3,
            UseCookies = false,
            UseProxy = !new Uri(settings.Keys).IsLoopback,
        };
        _http = new HttpClient(handler) { MaxResponseContentBufferSize = KeyFiles.MaxBytes };
        _http.DefaultRequestHeaders.Accept.ParseAdd("application/json, application/jwk-set+json, */*;q=0.1");
        _http.DefaultRequestHeaders.UserAgent.ParseAdd("ClusterActors");
        _manager = new ConfigurationManager<TokenKeySet>(settings.Keys, this, _http)
        {
            AutomaticRefreshInterval = settings.RefreshInterval,
            RefreshInterval = ConfigurationManager<TokenKeySet>.MinimumRefreshInterval,
        };
    }

    /// <inheritdoc/>
    public void Poll()
    {
        if (!_isFetching)
            _ = PollAsync();
    }

    /// <inheritdoc/>
    public void Refresh()
    {
        if (_hasKeys)
            _manager.RequestRefresh();
        Poll();
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    // The library's document retriever is not used, because its errors hide the cause and it decodes by the charset header.
    async Task<TokenKeySet> IConfigurationRetriever<TokenKeySet>.GetConfigurationAsync(string address, IDocumentRetriever retriever, CancellationToken cancel)
    {
        _isFetching = true;
        var keys = await FetchAsync(new Uri(address)).ConfigureAwait(false);
        _hasKeys |= !keys.Keys.IsEmpty;
        _isFetching = false;
        _report(keys);
        return keys.Keys.IsEmpty ? throw new IOException(string.Join("; ", keys.Problems)) : keys;
    }

    // The failure has been reported, so the manager's exception adds nothing.
    private async Task PollAsync() => await ((Task)_manager.GetConfigurationAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<TokenKeySet> FetchAsync(Uri url)
    {
        using var timeout = new CancellationTokenSource(FetchTimeout, _time);
        try
        {
            var document = await GetAsync(url, timeout.Token).ConfigureAwait(false);
            if (!KeyLocation.IsDiscovery(url))
                return TokenKeyReader.Read(document);
            var (keysUrl, issuer) = ReadDiscovery(document);
            var keys = TokenKeyReader.Read(await GetAsync(keysUrl, timeout.Token).ConfigureAwait(false));

            // Not an error: Entra's shared endpoints and providers with an internal name report another issuer.
            return issuer == _settings.Issuer
                ? keys
                : keys with
                {
                    Problems = keys.Problems.Add(
                        $"the provider calls itself \"{issuer}\", but tokens.issuer is \"{_settings.Issuer}\"; tokens must match tokens.issuer exactly"),
                };
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return TokenKeySet.Failed($"the provider did not reply within {SettingText.Of(FetchTimeout)}");
        }
        catch (Exception failure)
        {
            // Every failure must be reported, because the manager swallows exceptions.
            var cause = failure.GetBaseException().Message;
            return TokenKeySet.Failed((failure.Message.Contains(cause, StringComparison.Ordinal) ? failure.Message : cause).TrimEnd('.'));
        }
    }

    private async Task<byte[]> GetAsync(Uri url, CancellationToken cancellation)
    {
        using var response = await _http.GetAsync(url, cancellation).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode)
            throw new IOException($"{KeyLocation.Display(url.AbsoluteUri)} replied with HTTP status {(int)response.StatusCode}");
        return await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
    }

    private (Uri Keys, string Issuer) ReadDiscovery(byte[] document)
    {
        JsonElement root;
        try
        {
            root = JsonElement.Parse(KeyFiles.TextOf(document));
        }
        catch (JsonException)
        {
            throw new IOException("the discovery document is not JSON");
        }

        if (!Uri.TryCreate(Member("jwks_uri"), UriKind.Absolute, out var keys))
            throw new IOException("the discovery document has no URL in jwks_uri");

        // A remote provider must not direct this node to a plain port on loopback.
        var isAllowed = keys.Scheme == Uri.UriSchemeHttps
            || (KeyLocation.IsAllowed(keys, _settings.AllowHttp) && (_settings.AllowHttp || new Uri(_settings.Keys).IsLoopback));
        return isAllowed
            ? (keys, Member("issuer"))
            : throw new IOException($"jwks_uri in the discovery document is {KeyLocation.Display(keys.AbsoluteUri)}, which is not https; see tokens.allowHttp");

        string Member(string name) => root.ValueKind == JsonValueKind.Object && root.TryGetProperty(name, out var value) ? value.ToString() : "";
    }
}
