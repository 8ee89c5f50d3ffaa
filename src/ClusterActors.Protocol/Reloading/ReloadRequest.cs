using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Reloading;

/// <summary>
/// Action 100: the receiving server reads its configuration again (PROTOCOL.md section 4.18). The reply is
/// <see cref="ReloadResult"/>.
/// </summary>
internal sealed record ReloadRequest : Message
{
    internal const int Action = 100;

    /// <summary>Parameter <c>dryRun</c>: only report what would change.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Parameter <c>by</c>: the caller's name for the audit log.</summary>
    public string? By { get; init; }

    /// <summary>Writes the parameters after action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        if (IsDryRun)
            parameters.Add("dryRun"u8, "1");
        parameters.AddIfAny("by"u8, By);
    }
}

/// <summary>The outcome of a reload on one server: parameter <c>result</c> of the reply to action 100.</summary>
/// <param name="Node">The node id.</param>
/// <param name="Applied">The changes that took effect, or would in a dry run.</param>
/// <param name="NeedRestart">The changes that take effect only after a restart.</param>
/// <param name="Errors">The errors in the configuration. If there are any, nothing has changed.</param>
/// <param name="Secrets">The fingerprints of the secrets that the server accepts now, by setting.</param>
internal sealed record ReloadResult(
    string Node,
    IReadOnlyList<SettingChange> Applied,
    IReadOnlyList<SettingChange> NeedRestart,
    IReadOnlyList<string> Errors,
    IReadOnlyDictionary<string, string> Secrets)
{
    /// <summary>Reads the result from a reply; <see langword="null"/> if it is missing or malformed.</summary>
    public static ReloadResult? Read(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        try
        {
            var result = reply.Find("result") is { } json ? JsonSerializer.Deserialize(json, ReloadJsonContext.Default.ReloadResult) : null;
            return result is null || result.Applied.Concat<object?>(result.NeedRestart).Concat(result.Errors).Contains(null) ? null : result;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the result as one line of JSON.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, ReloadJsonContext.Default.ReloadResult);

    /// <summary>Returns the reply that carries this result.</summary>
    public Reply ToReply() => Reply.Done(new Parameter("result", ToJson()));
}

/// <summary>A setting whose value in the configuration differs from the value in use.</summary>
/// <param name="Key">The key, relative to <c>clusterActors</c> unless it starts with <c>akka.</c>.</param>
/// <param name="Before">The value in use.</param>
/// <param name="After">The value in the configuration.</param>
internal sealed record SettingChange(string Key, string Before, string After)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Key}: {Before} -> {After}";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ReloadResult))]
internal sealed partial class ReloadJsonContext : JsonSerializerContext;
