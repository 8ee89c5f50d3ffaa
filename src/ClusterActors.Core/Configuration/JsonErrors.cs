using System.Text.Json;

namespace ClusterActors.Core.Configuration;

/// <summary>Words the errors of JSON files that people edit.</summary>
internal static class JsonErrors
{
    /// <summary>Returns the cause of a failure, with its line if the parser knows it. The parser's own message counts lines from 0.</summary>
    public static string Describe(Exception failure) => failure is JsonException { LineNumber: { } line }
        ? $"line {line + 1}: it cannot be read as JSON: {failure.Message.Split(" LineNumber:")[0].TrimEnd('.')}"
        : $"it cannot be read as JSON: {failure.Message.TrimEnd('.')}";
}
