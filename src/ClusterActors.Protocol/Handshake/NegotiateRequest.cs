using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Handshake;

/// <summary>The request with which a SignalR client asks how to connect, or its CORS preflight (PROTOCOL.md section 7.4).</summary>
/// <param name="HubPath">The path of the hub as it was sent, without <c>/negotiate</c>.</param>
/// <param name="Query">The query as it was sent.</param>
/// <param name="Lease">Query parameter <c>lease</c>. A client has it after a manager has redirected it.</param>
/// <param name="Page">The page that makes the request; <see langword="null"/> for a program.</param>
[EditorBrowsable(Never)]
public sealed record NegotiateRequest(string HubPath, string Query, string? Lease, PageOrigin? Page)
{
    private const string Suffix = "/negotiate";
    private const int KeyBytes = 16;

    // The client adds the first two itself, and the lease is replaced.
    private static readonly string[] NotRedirected = ["negotiateVersion", "useStatefulReconnect", "lease"];

    /// <summary>The headers that a preflight asks to use; <see langword="null"/> if this is the request itself.</summary>
    public string? PreflightHeaders { get; init; }

    /// <summary>Whether a proxy has received the request over HTTPS.</summary>
    public bool IsForwardedHttps { get; init; }

    /// <summary>The response headers that let the page read a response, as <c>Name: value</c>.</summary>
    public IReadOnlyList<string> CorsHeaders => Page is null
        ? []
        : [$"Access-Control-Allow-Origin: {Page.Origin}", "Access-Control-Allow-Credentials: true", "Vary: Origin"];

    /// <summary>Creates the secret that a client presents as the query parameter <c>id</c> when it connects.</summary>
    public static string CreateToken() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(KeyBytes));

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
        var address = (worker.Url ?? FormattableString.Invariant($"ws://{host}:{worker.Port}")).Split('?', 2);
        var own = Query.Split('&', StringSplitOptions.RemoveEmptyEntries).Where(pair => !NotRedirected.Contains(pair.Split('=', 2)[0]));
        return $"http{address[0]["ws".Length..].TrimEnd('/')}{HubPath}?{string.Join('&', [.. address[1..], $"lease={worker.Lease}", .. own])}";
    }

    /// <summary>Writes the response to a preflight. Close the connection afterwards.</summary>
    public void WritePreflight(IBufferWriter<byte> output)
    {
        WriteHead(output, "204 No Content");
        output.WriteUtf8($"Access-Control-Allow-Methods: POST\r\nAccess-Control-Allow-Headers: {PreflightHeaders}\r\nAccess-Control-Max-Age: 600\r\n\r\n");
    }

    /// <summary>Writes the response that sends the client to a worker. Close the connection afterwards.</summary>
    public void WriteRedirect(IBufferWriter<byte> output, AllocationReply worker) => WriteJson(output, json => json.WriteString("url"u8, UrlAt(worker)));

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
        if (!RequestTarget.TryFindLease(query, out var lease, out var reason))
            return HttpRefusal.Malformed(reason!);
        var page = headers.Origin is null ? null : new PageOrigin(headers.Origin, authority ?? headers.Host ?? "", headers.IsForwarded);
        var request = new NegotiateRequest(path.Length == Suffix.Length ? "/" : path[..^Suffix.Length], Encoding.UTF8.GetString(query), lease, page)
        {
            PreflightHeaders = isPreflight ? headers.PreflightHeaders ?? "" : null,
            IsForwardedHttps = headers.IsForwardedHttps
                ?? (page is { IsForwarded: true } && page.Origin.StartsWith("https://", StringComparison.OrdinalIgnoreCase)),
        };
        return HttpRefusal.MethodNotAllowed(Encoding.ASCII.GetString(method)) with { Negotiate = request };
    }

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
