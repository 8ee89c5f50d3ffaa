using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Client;

/// <summary>
/// An <see cref="IFleetPublisher"/> that uses the HTTP API. It repeats a request only if that had no effect, so no client gets a
/// message twice. Use one publisher for the whole program.
/// </summary>
public sealed class FleetPublisher : IFleetPublisher, IDisposable
{
    private const string Api = "api/v1/push/";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    private readonly FleetPublisherOptions _options;
    private readonly Uri[] _urls;
    private readonly HttpClient _http;
    private readonly PublisherSecret _secret;
    private volatile int _current;

    /// <summary>Creates a publisher. It connects on first use.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public FleetPublisher(FleetPublisherOptions options)
    {
        Validate(options);
        _options = options;
        _urls = [.. options.Urls.Select(url => new Uri($"{url.GetLeftPart(UriPartial.Path).TrimEnd('/')}/"))];

        // A node holds 1,000 HTTP connections for all its callers. The lifetime lets DNS changes take effect.
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = ConnectTimeout,
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxConnectionsPerServer = 64,
            PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        };
        options.ConfigureHttp?.Invoke(handler);
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        _secret = new PublisherSecret(options.Secret, options.SecretFile);
    }

    /// <inheritdoc/>
    public Task<PushResult> SendAsync(PushTarget target, string text, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(text);
        return PostAsync("messages", target, json => json.WriteString("text", text), cancellation);
    }

    /// <inheritdoc/>
    public Task<PushResult> SendAsync(PushTarget target, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        PostAsync("messages", target, json => json.WriteBase64String("base64", payload.Span), cancellation);

    /// <inheritdoc/>
    public Task<PushResult> SendJsonAsync<T>(PushTarget target, T value, CancellationToken cancellation = default) =>
        SendAsync(target, JsonSerializer.Serialize(value, _options.Json), cancellation);

    /// <inheritdoc/>
    public Task<PushResult> SendToHubAsync(
        string hub, PushTarget target, string method, IReadOnlyList<object?> arguments, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(hub);
        ArgumentNullException.ThrowIfNull(method);
        ArgumentNullException.ThrowIfNull(arguments);
        return PostAsync("messages", target, json =>
        {
            json.WriteString("hub", hub);
            json.WriteString("method", method);
            json.WritePropertyName("arguments");
            JsonSerializer.Serialize(json, arguments, _options.Json);
        }, cancellation);
    }

    /// <inheritdoc/>
    public Task<Presence> WhoIsOnlineAsync(PushTarget target, string? hub = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        var query = $"{target.Field}={Uri.EscapeDataString(target.Name ?? "true")}{(hub is null ? "" : $"&hub={Uri.EscapeDataString(hub)}")}";
        return RequestAsync<Presence>($"presence?{query}", null, cancellation);
    }

    /// <inheritdoc/>
    public Task<PushResult> DisconnectAsync(PushTarget target, string? reason = null, CancellationToken cancellation = default) =>
        PostAsync("disconnect", target, json => json.WriteString("reason", reason), cancellation);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    internal static ArgumentException InvalidUrl(string url) =>
        new($"{Wording.Quote(url)} is not the URL of a node's HTTP port, such as http://manager-1:9280.");

    internal static void Validate(FleetPublisherOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Urls is not { Count: > 0 })
            throw new ArgumentException("Specify the URL of at least one node's HTTP port, such as http://manager-1:9280.", nameof(options));
        if (options.Urls.FirstOrDefault(url => url is not { IsAbsoluteUri: true, Scheme: "http" or "https", UserInfo: "" }) is { } invalid)
            throw InvalidUrl(invalid.OriginalString);
        if (options.Secret is { } secret && !PublisherSecret.IsUsable(secret))
            throw new ArgumentException(
                "The push secret must be one line of ASCII, such as the output of 'head -c 32 /dev/urandom | base64'.", nameof(options));
    }

    private static PushException Failure(Uri url, HttpStatusCode status, byte[] body)
    {
        try
        {
            if (JsonElement.Parse(body) is { ValueKind: JsonValueKind.Object } problem
                && problem.TryGetProperty("code", out var code) && problem.TryGetProperty("detail", out var detail))
            {
                return new PushException(code.ToString(), $"{url} replied: {detail}");
            }
        }
        catch (JsonException)
        {
            // A proxy or another program has replied.
        }

        return (int)status is >= 300 and < 500
            ? new PushException(FailureCode.UnknownAction, $"{url} replied with status {(int)status}. Is it the HTTP port of a node (http.port)?")
            : new PushException(FailureCode.Timeout, $"{url} replied with status {(int)status} and no result. The request may have been executed.");
    }

    private Task<PushResult> PostAsync(string route, PushTarget target, Action<Utf8JsonWriter> writeFields, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(target);
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body, new JsonWriterOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            if (target.Name is null)
                json.WriteBoolean(target.Field, true);
            else
                json.WriteString(target.Field, target.Name);
            if (target.Except.Count > 0)
                json.WriteTexts("except"u8, target.Except);
            if (target.KeepAs is { } id)
                json.WriteString("keepAs", id);
            writeFields(json);
            json.WriteEndObject();
        }

        return RequestAsync<PushResult>(route, body.WrittenMemory, cancellation);
    }

    private async Task<T> RequestAsync<T>(string route, ReadOnlyMemory<byte>? body, CancellationToken cancellation)
        where T : class
    {
        var (start, first) = (TimeProvider.System.GetTimestamp(), _current);
        for (var round = 0; ; round++)
        {
            // The failure that is reported: a temporary one outranks the refusal of a node that is not upgraded yet.
            PushException? temporary = null, refusal = null;
            for (var offset = 0; offset < _urls.Length; offset++)
            {
                var index = (first + offset) % _urls.Length;
                try
                {
                    var result = await RequestAsync<T>(_urls[index], route, body, cancellation).ConfigureAwait(false);
                    _current = index;
                    return result;
                }
                catch (PushException failure)
                    when (failure.Code is FailureCode.Unreachable or FailureCode.NoCapacity || (body is null && failure.Code == FailureCode.Timeout))
                {
                    temporary = failure;
                }
                catch (PushException failure) when (failure.Code is FailureCode.UnknownAction or FailureCode.NotAuthorized)
                {
                    refusal ??= failure;
                }
                catch (PushException failure) when (failure.Code == FailureCode.Timeout)
                {
                    _current = (index + 1) % _urls.Length;
                    throw;
                }
            }

            if (temporary is null || TimeProvider.System.GetElapsedTime(start) >= _options.RetryTimeout)
                throw temporary is null || refusal is null
                    ? temporary ?? refusal!
                    : new PushException(temporary.Code, $"{temporary.Message} {refusal.Message}");
            await Task.Delay(Backoff.WithJitter(FirstPause, MaxPause, round, Random.Shared.NextDouble()), cancellation).ConfigureAwait(false);
        }
    }

    private async Task<T> RequestAsync<T>(Uri url, string route, ReadOnlyMemory<byte>? body, CancellationToken cancellation)
        where T : class
    {
        var secret = _secret.Current;
        try
        {
            return await RequestAsync<T>(url, route, body, secret, cancellation).ConfigureAwait(false);
        }
        catch (PushException failure) when (failure.Code == FailureCode.NotAuthorized && _secret.ReadAgain() != secret)
        {
            return await RequestAsync<T>(url, route, body, _secret.Current, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<T> RequestAsync<T>(Uri url, string route, ReadOnlyMemory<byte>? body, string? secret, CancellationToken cancellation)
        where T : class
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, new Uri(url, Api + route));
        if (secret is not null)
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {secret}");
        if (body is { } json)
            request.Content = new ReadOnlyMemoryContent(json) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ReplyTimeout);
        try
        {
            using var response = await _http.SendAsync(request, limit.Token).ConfigureAwait(false);
            var reply = await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false);
            return (response.IsSuccessStatusCode ? PushJson.Read<T>(reply) : null) ?? throw Failure(url, response.StatusCode, reply);
        }
        catch (HttpRequestException failure)
            when (failure.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError)
        {
            throw new PushException(FailureCode.Unreachable, $"Cannot connect to {url}: {failure.GetBaseException().Message.TrimEnd('.')}. Nothing was done.");
        }
        catch (OperationCanceledException failure) when (!limit.IsCancellationRequested && failure.InnerException is TimeoutException)
        {
            throw new PushException(FailureCode.Unreachable, $"{url} did not accept a connection in time. Nothing was done.");
        }
        catch (Exception failure) when (failure is HttpRequestException || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new PushException(
                FailureCode.Timeout, $"{url} did not reply: {failure.GetBaseException().Message.TrimEnd('.')}. The request may have been executed.");
        }
    }
}
