namespace ClusterActors.Core.Configuration;

/// <summary>
/// Reads the value of an environment variable as a shell or Docker Compose would read its line in an env file.
/// <c>docker run --env-file</c> and <c>kubectl --from-env-file</c> pass that line literally, with its quotes, its comment, and the
/// spaces or the carriage return at its end.
/// </summary>
internal static class EnvironmentValue
{
    /// <summary>Removes the white space and the quotes around a value, and the comment after it.</summary>
    public static string Read(string value)
    {
        var text = value[..LengthWithoutComment(value)].Trim();
        return text is ['"' or '\'', .. var quoted, _] && text[0] == text[^1] ? quoted : text;
    }

    // A comment starts with a hash sign that follows white space and is outside quotes.
    private static int LengthWithoutComment(string value)
    {
        for (var at = 0; at < value.Length; at++)
        {
            if (value[at] is '"' or '\'')
                at = Math.Max(at, value.IndexOf(value[at], at + 1));
            else if (value[at] == '#' && at > 0 && char.IsWhiteSpace(value[at - 1]))
                return at;
        }

        return value.Length;
    }
}
