using System.Text;

namespace ClusterActors.Protocol.Handshake;

/// <summary>The path, query and headers of an HTTP request, for decisions that need more than the upgrade headers.</summary>
internal sealed class RequestHead
{
    private RequestHead(string path, string query, IReadOnlyDictionary<string, string> headers) => (Path, Query, Headers) = (path, query, headers);

    /// <summary>Path of the target, as it was sent.</summary>
    public string Path { get; }

    /// <summary>The query string after the question mark, as it was sent.</summary>
    public string Query { get; }

    /// <summary>
    /// The headers, by case-insensitive name. Repeated headers are joined with commas, cookies with semicolons (RFC 9113
    /// section 8.2.3).
    /// </summary>
    public IReadOnlyDictionary<string, string> Headers { get; }

    /// <summary>Reads a head that <see cref="WebSocketUpgradeReader"/> has validated.</summary>
    /// <param name="head">From its first line to its blank line.</param>
    public static RequestHead Read(ReadOnlySpan<byte> head)
    {
        var reader = new HttpHeadReader(head[OpeningDetector.BlankLinesOf(head)..]);
        _ = reader.TryReadRequestLine(out _, out var target, out _);
        _ = RequestTarget.TrySplit(target, out _, out var path, out var query);
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while (reader.TryReadHeader(out var name, out var value, out _))
        {
            var (key, text) = (Encoding.ASCII.GetString(name), Encoding.UTF8.GetString(value));
            var between = key.Equals("Cookie", StringComparison.OrdinalIgnoreCase) ? "; " : ", ";
            headers[key] = headers.TryGetValue(key, out var earlier) ? earlier + between + text : text;
        }

        return new RequestHead(path, Encoding.UTF8.GetString(query), headers);
    }

    /// <summary>Decodes the query. For a repeated name, the first value wins.</summary>
    public IReadOnlyDictionary<string, string> ReadQuery() => Pairs(Query, '&', text => Uri.UnescapeDataString(text.Replace('+', ' ')));

    /// <summary>Parses the cookies (RFC 6265 section 4.2.1). For a repeated name, the first value wins.</summary>
    public IReadOnlyDictionary<string, string> ReadCookies() => Pairs(Headers.GetValueOrDefault("Cookie") ?? "", ';', text => text.Trim().Trim('"'));

    private static Dictionary<string, string> Pairs(string text, char separator, Func<string, string> decode)
    {
        var pairs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in text.Split(separator, StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = pair.IndexOf('=', StringComparison.Ordinal);
            _ = pairs.TryAdd(decode(equals < 0 ? pair : pair[..equals]), equals < 0 ? "" : decode(pair[(equals + 1)..]));
        }

        return pairs;
    }
}
