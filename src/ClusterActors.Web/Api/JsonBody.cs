using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Api;

/// <summary>The JSON object of a request. A member that is not what it must be is answered, once, and then the request is done with.</summary>
/// <param name="members">The object.</param>
internal sealed class JsonBody(JsonElement members)
{
    /// <summary>The first thing that is wrong with it, in a sentence.</summary>
    public string? Mistake { get; private set; }

    /// <summary>Reads the body. If it is not a valid JSON object, replies with the error and returns <see langword="null"/>.</summary>
    public static async Task<JsonBody?> ReadAsync(HttpContext context)
    {
        try
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            if (Parse(body.ToArray(), out var members) is not { } error)
                return new JsonBody(members);
            await RefuseAsync(context, error);
        }
        catch (BadHttpRequestException failure)
        {
            // The body is too large, too slow, cut short or wrongly chunked.
            await Problem.WriteAsync(context, failure.StatusCode, FailureCode.BadRequest, failure.Message);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The connection is lost, so no reply can be sent.
            context.Abort();
        }

        return null;
    }

    /// <summary>Answers a request that is not well formed.</summary>
    public static Task RefuseAsync(HttpContext context, string sentence) => Problem.WriteAsync(context, StatusCodes.Status400BadRequest, FailureCode.BadRequest, sentence);

    /// <summary>A text that must be there.</summary>
    public string Text(string name) => TextIfAny(name) ?? Refuse(name, "a text", "");

    /// <summary>A text; <see langword="null"/> when there is none.</summary>
    public string? TextIfAny(string name) => Member(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => text.GetString(),
        _ => Refuse(name, "a text", ""),
    };

    /// <summary>A whole number that must be there.</summary>
    public int Whole(string name, int min, int max) => (int)(WholeIfAny(name, min, max) ?? Refuse(name, $"a whole number from {min} to {max}", min));

    /// <summary>A whole number; <see langword="null"/> when there is none.</summary>
    public long? WholeIfAny(string name, long min, long max) => Member(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value when value.TryGetInt64(out var number) && number >= min && number <= max => number,
        _ => Refuse(name, $"a whole number from {min} to {max}", min),
    };

    /// <summary>Whether something is wanted; not when nothing is said.</summary>
    public bool Flag(string name) => Member(name)?.ValueKind switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => Refuse(name, "true or false", false),
    };

    /// <summary>Notes that a member is not what it must be.</summary>
    /// <param name="name">The member.</param>
    /// <param name="allowed">What it must be.</param>
    /// <param name="otherwise">Taken for it until somebody asks for <see cref="Mistake"/>.</param>
    public T Refuse<T>(string name, string allowed, T otherwise)
    {
        Note($"{name} must be {allowed}.");
        return otherwise;
    }

    /// <summary>Notes that something is wrong, in a sentence.</summary>
    public void Note(string mistake) => Mistake ??= mistake;

    /// <summary>Ends the request when something is wrong with it.</summary>
    /// <exception cref="ArgumentException">Something is; says what.</exception>
    public void ThrowIfMistaken()
    {
        if (Mistake is { } mistake)
            throw new ArgumentException(mistake);
    }

    /// <returns>The error, or <see langword="null"/> if the body is a JSON object whose strings can all be decoded.</returns>
    private static string? Parse(ReadOnlySpan<byte> body, out JsonElement members)
    {
        members = default;
        body = body.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        if (!Utf8.IsValid(body))
            return "The body is not valid UTF-8. Encode it as UTF-8, or write other characters than ASCII as \\u escapes.";
        var reader = new Utf8JsonReader(body);
        try
        {
            // The parser checks escapes only when a string is decoded.
            while (reader.Read())
                _ = reader.ValueIsEscaped ? reader.GetString() : null;
        }
        catch (JsonException failure)
        {
            return $"What was sent is no JSON: {failure.Message}";
        }
        catch (InvalidOperationException)
        {
            return $"The string at byte {reader.TokenStartIndex} has a \\u escape that is only half of a surrogate pair.";
        }

        members = JsonElement.Parse(body);
        return members.ValueKind == JsonValueKind.Object ? null : "What was sent is no JSON object, as {\"command\":\"drain\"} is one.";
    }

    private JsonElement? Member(string name) => members.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
