using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Handshake;

/// <summary>The request with which a SignalR client asks how to connect, or its CORS preflight (PROTOCOL.md section 7.4).</summary>
/// <param name="HubPath">The path of the hub as it was sent, without <c>/negotiate</c>.</param>
/// <param name="Query">The query as it was sent.</param>
/// <param name="Lease">The lease in the query. A client has it after a manager has redirected it.</param>
/// <param name="Page">The page that makes the request; <see langword="null"/> for a program.</param>
internal sealed record NegotiateRequest(string HubPath, string Query, string? Lease, PageOrigin? Page)
{
    private const string Suffix = "/negotiate";
    private const string Bearer = "Bearer ";
    private const int KeyBytes = 16;
    private const int TokenLength = 22;
    private const char BeforeLease = '.';

    // Version 0.17 sends and reads both names. The second is for applications that use the first themselves.
    private const string LeaseName = "lease";
    private const string OtherLeaseName = "clusteractors-lease";

    // The client adds the first two itself, and the lease is replaced.
    private static readonly string[] NotRedirected = ["negotiateVersion", "useStatefulReconnect", OtherLeaseName];

    /// <summary>The headers that a preflight asks to use; <see langword="null"/> if this is the request itself.</summary>
    public string? PreflightHeaders { get; init; }

    /// <summary>Whether a proxy has received the request over HTTPS.</summary>
    public bool IsForwardedHttps { get; init; }

    /// <summary>Whether a proxy has forwarded the request without reporting its scheme, so that the client may have used HTTPS.</summary>
    public bool IsSchemeUnknown { get; init; }

    /// <summary>The <c>accessToken</c> of a redirect; <see langword="null"/> for none.</summary>
    private string? AccessToken { get; init; }

    /// <summary>The response headers that let the page read a response, as <c>Name: value</c>.</summary>
    public IReadOnlyList<string> CorsHeaders => Page is null
        ? []
        : [$"Access-Control-Allow-Origin: {Page.Origin}", "Access-Control-Allow-Credentials: true", "Vary: Origin"];

    /// <summary>Creates the secret that a client presents as the query parameter <c>id</c> when it connects.</summary>
    public static string CreateToken() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>Creates a token that also carries a lease, for a client that was allocated without a redirect.</summary>
    public static string CreateToken(string lease) => $"{CreateToken()}{BeforeLease}{lease}";

    /// <summary>Returns whether a value of the query parameter <c>id</c> is a token, and not a value of the application.</summary>
    public static bool IsToken(ReadOnlySpan<char> id) => id.Length >= TokenLength
        && Base64Url.IsValid(id[..TokenLength], out var bytes) && bytes == KeyBytes
        && (id.Length == TokenLength || (id[TokenLength] == BeforeLease && LeaseToken.IsValid(id[(TokenLength + 1)..])));

    /// <summary>
    /// Derives the unique part of a connection id from a token. A worker therefore keeps no state between the two requests,
    /// and a client that learns the id of another one cannot connect under it.
    /// </summary>
    public static string KeyOf(string token) => Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(token)).AsSpan(0, KeyBytes));

    /// <summary>Returns the URL of this hub on an allocated worker, with the lease and the client's own parameters.</summary>
    public string UrlAt(AllocationReply worker)
    {
        ArgumentNullException.ThrowIfNull(worker);
        var host = worker.Ip.Contains(':', StringComparison.Ordinal) && !worker.Ip.StartsWith('[') ? $"[{worker.Ip}]" : worker.Ip;

        // A browser sends the cookies of localhost to no other name of that machine.
        if (host == "127.0.0.1" && Page is { HostName: "localhost", IsForwarded: false })
            host = Page.HostName;
        var address = (worker.Url ?? FormattableString.Invariant($"ws://{host}:{worker.Port}")).Split('?', 2);
        var own = Query.Split('&', StringSplitOptions.RemoveEmptyEntries).Where(pair => !NotRedirected.Contains(NameOf(pair))).ToList();
        var lease = own.Exists(pair => NameOf(pair).Equals(LeaseName, StringComparison.OrdinalIgnoreCase)) ? OtherLeaseName : LeaseName;
        return $"http{address[0]["ws".Length..].TrimEnd('/')}{HubPath}?{string.Join('&', [.. address[1..], $"{lease}={worker.Lease}", .. own])}";

        static string NameOf(string pair) => pair.Split('=', 2)[0];
    }

    /// <summary>Writes the response to a preflight. Close the connection afterwards.</summary>
    public void WritePreflight(IBufferWriter<byte> output)
    {
        WriteHead(output, "204 No Content");
        output.WriteUtf8($"Access-Control-Allow-Methods: POST\r\nAccess-Control-Allow-Headers: {PreflightHeaders}\r\nAccess-Control-Max-Age: 600\r\n\r\n");
    }

    /// <summary>Writes the response that sends the client to a worker. Close the connection afterwards.</summary>
    public void WriteRedirect(IBufferWriter<byte> output, AllocationReply worker) => WriteJson(output, json =>
    {
        json.WriteString("url"u8, UrlAt(worker));
        if (AccessToken is not null)
            json.WriteString("accessToken"u8, AccessToken);
    });

    /// <summary>Writes the response that tells the client to open a WebSocket here. Close the connection afterwards.</summary>
    public void WriteTransports(IBufferWriter<byte> output, string connectionId, string token) => WriteJson(output, json =>
    {
        json.WriteNumber("negotiateVersion"u8, 1);
        json.WriteString("connectionId"u8, connectionId);
        json.WriteString("connectionToken"u8, token);
        json.WritePropertyName("availableTransports"u8);
        json.WriteRawValue("""[{"transport":"WebSockets","transferFormats":["Text","Binary"]}]"""u8);
    });

    /// <summary>Recognizes the request in a valid head.</summary>
    /// <returns>The refusal of a request that is not an upgrade, with the request attached; null for any other request.</returns>
    internal static HttpRefusal? Find(ReadOnlySpan<byte> method, ReadOnlySpan<byte> target, UpgradeHeaders headers)
    {
        var isPreflight = method.SequenceEqual("OPTIONS"u8) && headers is { IsPreflight: true, Origin: not null };
        if (!(isPreflight || method.SequenceEqual("POST"u8))
            || !RequestTarget.TrySplit(target, out var authority, out var path, out var query)
            || !path.EndsWith(Suffix, StringComparison.OrdinalIgnoreCase))
            return null;

        // Both are copied into the response.
        if (headers.Origin.AsSpan().ContainsAnyExceptInRange('!', '~') || headers.PreflightHeaders.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            return HttpRefusal.Malformed("The headers Origin and Access-Control-Request-Headers must be plain ASCII.");

        // An invalid lease is a parameter of the application.
        _ = RequestTarget.TryFindLease(query, out var lease, out _);
        var page = headers.Origin is null ? null : new PageOrigin(headers.Origin, authority ?? headers.Host ?? "", headers.IsForwarded);
        var request = new NegotiateRequest(path.Length == Suffix.Length ? "/" : path[..^Suffix.Length], Encoding.UTF8.GetString(query), lease, page)
        {
            PreflightHeaders = isPreflight ? headers.PreflightHeaders ?? "" : null,
            IsForwardedHttps = headers.IsForwardedHttps ?? page is { RequiresTls: true },
            IsSchemeUnknown = headers is { IsForwarded: true, IsForwardedHttps: null },
            AccessToken = AccessTokenOf(headers),
        };
        return HttpRefusal.MethodNotAllowed(Encoding.ASCII.GetString(method)) with { Negotiate = request };
    }

    /// <summary>Finds a lease that a negotiate response has put elsewhere than in the parameter <c>lease</c>.</summary>
    /// <param name="query">The query of a request.</param>
    /// <param name="hasToken">Whether the query has a token, so that the request comes from a SignalR client.</param>
    internal static string? FindLease(ReadOnlySpan<byte> query, out bool hasToken)
    {
        string? lease = null;
        hasToken = false;
        foreach (var range in query.Split((byte)'&'))
        {
            var pair = query[range];
            var equals = pair.IndexOf((byte)'=');
            var name = pair[..Math.Max(0, equals)];
            var value = pair[(equals + 1)..];
            if (Ascii.Equals(name, OtherLeaseName) && LeaseToken.IsValid(value))
                lease = Encoding.ASCII.GetString(value);
            else if (name.SequenceEqual("id"u8) && Encoding.ASCII.GetString(value) is var id && IsToken(id))
                (hasToken, lease) = (true, id.Length > TokenLength ? id[(TokenLength + 1)..] : lease);
        }

        return lease;
    }

    // The Python and Swift clients follow only a redirect that has this member, so it is empty for a client without a token.
    // It would replace credentials of another kind. A page must not learn a token that a proxy has added.
    private static string? AccessTokenOf(UpgradeHeaders headers) => headers switch
    {
        { Authorization: null } => "",
        { Origin: null, Authorization: var given } when $"{given} ".StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) =>
            $"{given} "[Bearer.Length..].Trim(),
        _ => null,
    };

    private void WriteJson(IBufferWriter<byte> output, Action<Utf8JsonWriter> writeMembers)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body))
        {
            json.WriteStartObject();
            writeMembers(json);
            json.WriteEndObject();
        }

        WriteHead(output, "200 OK");
        output.Write("Cache-Control: no-store\r\nContent-Type: application/json\r\nContent-Length: "u8);
        output.WriteNumber(body.WrittenCount);
        output.Write("\r\n\r\n"u8);
        output.Write(body.WrittenSpan);
    }

    private void WriteHead(IBufferWriter<byte> output, string status)
    {
        ArgumentNullException.ThrowIfNull(output);
        output.WriteUtf8($"HTTP/1.1 {status}\r\nConnection: close\r\n");
        foreach (var header in CorsHeaders)
            output.WriteUtf8($"{header}\r\n");
    }
}
