using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ClusterActors.Web.Api;

/// <summary>
/// A field of a request body. A value of the wrong type is an error only when it is read, so a command ignores the fields
/// that it does not use, and the error can state the allowed range.
/// </summary>
internal readonly record struct Input<T>(T? Value, bool IsInvalid);

internal sealed class InputConverter<T> : JsonConverter<Input<T>>
{
    public override Input<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return new(JsonElement.ParseValue(ref reader).Deserialize(ApiJson.Of<T>()), IsInvalid: false);
        }
        catch (JsonException)
        {
            return new(default, IsInvalid: true);
        }
    }

    public override void Write(Utf8JsonWriter writer, Input<T> value, JsonSerializerOptions options) =>
        throw new NotSupportedException("Requests are only read.");
}

/// <summary>Validates fields. An invalid field throws an <see cref="ArgumentException"/>, which becomes status 400.</summary>
internal static class Input
{
    public static string Required(this Input<string> input, [CallerArgumentExpression(nameof(input))] string name = "") =>
        input.Value ?? throw Invalid(name, "a text");

    public static string? Optional(this Input<string> input, [CallerArgumentExpression(nameof(input))] string name = "") =>
        input.IsInvalid ? throw Invalid(name, "a text") : input.Value;

    public static long Required(this Input<long?> input, long min, long max, [CallerArgumentExpression(nameof(input))] string name = "") =>
        input.Value is { } number && number >= min && number <= max ? number : throw Invalid(name, $"a whole number from {min} to {max}");

    public static long? Optional(this Input<long?> input, long min, long max, [CallerArgumentExpression(nameof(input))] string name = "") =>
        input == default ? null : input.Required(min, max, name);

    public static bool IsSet(this Input<bool?> input, [CallerArgumentExpression(nameof(input))] string name = "") =>
        input.IsInvalid ? throw Invalid(name, "true or false") : input.Value ?? false;

    /// <summary>Creates the error for a field. The name may be an expression such as <c>body.Node</c>.</summary>
    public static ArgumentException Invalid(string name, string allowed) =>
        new($"{JsonNamingPolicy.CamelCase.ConvertName(name.Split('.')[^1])} must be {allowed}.");
}

/// <summary>Lists the values of a field for the OpenAPI document, in the form of error messages: "a, b or c".</summary>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class OneOfAttribute(string words) : Attribute
{
    public string[] Values => words.Split([", ", " or "], StringSplitOptions.None);
}
