using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ClusterActors.Protocol;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Api;

/// <summary>Reads the body of a request.</summary>
internal static class JsonBody
{
    /// <exception cref="ArgumentException">The body is not a valid JSON object.</exception>
    /// <exception cref="BadHttpRequestException">The body is too large, too slow, truncated or wrongly chunked.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        if (Parse(body.ToArray()) is not { ValueKind: JsonValueKind.Object } json)
            throw new ArgumentException("The body must be a JSON object, such as {\"command\":\"drain\"}.");
        var type = ApiJson.Of<T>();
        if (type.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow)
            RefuseUnknownFields(json, [.. type.Properties.Select(property => property.Name)]);
        return json.Deserialize(type)!;
    }

    private static void RefuseUnknownFields(JsonElement json, string[] known)
    {
        if (json.EnumerateObject().Select(field => field.Name).FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal)) is { } unknown)
            throw new ArgumentException($"The body has the unknown field {Wording.Quote(unknown)}. The fields are {string.Join(", ", known)}.");
    }

    private static JsonElement Parse(ReadOnlySpan<byte> body)
    {
        body = body.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        if (!Utf8.IsValid(body))
            throw new ArgumentException("The body is not valid UTF-8. Encode it as UTF-8, or write other characters than ASCII as \\u escapes.");
        var reader = new Utf8JsonReader(body);
        try
        {
            // The parser checks escapes only when a string is decoded.
            while (reader.Read())
                _ = reader.ValueIsEscaped ? reader.GetString() : null;
            return JsonElement.Parse(body);
        }
        catch (JsonException failure)
        {
            throw new ArgumentException($"The body is not valid JSON: {failure.Message}");
        }
        catch (InvalidOperationException)
        {
            throw new ArgumentException($"The string at byte {reader.TokenStartIndex} has a \\u escape that is only half of a surrogate pair.");
        }
    }
}
