using System.Runtime.CompilerServices;

namespace ClusterActors.Rooms.Primitives;

/// <summary>An argument that often comes from a client, and that was rejected before anything was sent. Hubs and endpoints pass it on as a refusal.</summary>
/// <remarks>The mark is in <see cref="Exception.Data"/>, so that the exception keeps the exact type that programs catch.</remarks>
/// <param name="Code">The code of the refusal.</param>
/// <param name="Problem">The text for the client.</param>
internal sealed record InvalidInput(string Code, string Problem)
{
    public const string Key = "invalid-key";
    public const string Id = "invalid-id";
    public const string User = "invalid-user";
    public const string Viewer = "invalid-viewer";
    public const string Range = "out-of-range";
    public const string TooLarge = "too-large";

    private static readonly string[] Codes = [Key, Id, User, Viewer, Range, TooLarge];

    /// <summary>Returns the input that an exception rejects; <see langword="null"/> for any other exception.</summary>
    public static InvalidInput? Of(Exception failure) =>
        Array.Find(Codes, failure.Data.Contains) is { } code && failure.Data[code] is string problem ? new InvalidInput(code, problem) : null;

    /// <exception cref="ArgumentOutOfRangeException">The value is outside the range, which includes both ends.</exception>
    public static void CheckRange(long value, long min, long max = long.MaxValue, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        if (value >= min && value <= max)
            return;
        var problem = max == long.MaxValue
            ? FormattableString.Invariant($"The argument {name} is {value}, and must be at least {min}.")
            : FormattableString.Invariant($"The argument {name} is {value}, and must be from {min} to {max}.");
        throw new InvalidInput(Range, problem).Mark(new ArgumentOutOfRangeException(name, value, problem));
    }

    /// <summary>Returns the exception for a text that a parameter rejects.</summary>
    public ArgumentException For(string? text, string parameter) =>
        Mark(text is null ? new ArgumentNullException(parameter, Problem) : new ArgumentException(Problem, parameter));

    public TException Mark<TException>(TException failure)
        where TException : Exception
    {
        failure.Data[Code] = Problem;
        return failure;
    }
}
