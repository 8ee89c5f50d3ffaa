using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;

namespace ClusterActors.Node.Operator;

/// <summary>An option whose value is a duration such as <c>60s</c>, <c>5m</c> or <c>1h</c>.</summary>
internal static class DurationOption
{
    private const double MaxSeconds = 7 * 24 * 3600;

    public static Option<TimeSpan?> Create(string name, string description) =>
        new(name) { Description = description, HelpName = "duration", CustomParser = result => Parse(result, name) };

    private static TimeSpan? Parse(ArgumentResult result, string name)
    {
        var text = result.Tokens[0].Value;
        var (digits, unit) = text switch
        {
            [.. var front, 's'] => (front, 1),
            [.. var front, 'm'] => (front, 60),
            [.. var front, 'h'] => (front, 3600),
            _ => (text, 1),
        };
        if (double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) && number * unit is > 0 and <= MaxSeconds)
            return TimeSpan.FromSeconds(number * unit);
        result.AddError($"{name} '{text}' must be a duration above 0 and at most 168h, such as 60s, 5m, 1h or 60 (seconds).");
        return null;
    }
}

/// <summary>Parses the value of an option or argument that is a whole number.</summary>
internal static class WholeNumber
{
    /// <summary>Parses a number in a range, or adds an error to the result.</summary>
    public static T Parse<T>(ArgumentResult result, string name, T min, T max)
        where T : struct, IBinaryInteger<T>
    {
        var text = result.Tokens[0].Value;
        if (!T.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < min || number > max)
            result.AddError($"{name} '{text}' must be a whole number from {min} to {max}.");
        return number;
    }
}
