using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace ClusterActors.Node.Operator;

/// <summary>How fast clients are moved: over a fixed time, or at a rate.</summary>
/// <param name="Over">The time for all clients; null to use the rate.</param>
/// <param name="Rate">Clients per second.</param>
internal sealed record MovePace(TimeSpan? Over, double Rate = MovePace.DefaultRate)
{
    public const double DefaultRate = 200;

    /// <summary>Returns the duration of a move, as the wire has it.</summary>
    public int MillisecondsFor(long clients) => (int)Math.Min(Over?.TotalMilliseconds ?? (1000 * clients / Rate), int.MaxValue);
}

/// <summary>The options <c>--over</c> and <c>--rate</c>.</summary>
/// <param name="what">What they apply to, such as "the worker's clients".</param>
/// <param name="hasDefault">Whether the command also moves clients without these options.</param>
internal sealed class MoveOptions(string what, bool hasDefault)
{
    private const double MaxRate = 100_000;

    private readonly Option<TimeSpan?> _over = DurationOption.Create("--over", $"Move {what} evenly over this time, such as 30s or 2m.");
    private readonly Option<double?> _rate = new("--rate")
    {
        Description = $"Move {what} at this many per second.{(hasDefault ? $" Default: {MovePace.DefaultRate}." : "")}",
        HelpName = "N",
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (!double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var rate) || rate is not (>= 0.01 and <= MaxRate))
                result.AddError($"--rate '{text}' must be a number of clients per second from 0.01 to {MaxRate}.");
            return rate;
        },
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_over);
        command.Options.Add(_rate);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_over) is not null && result.GetResult(_rate) is not null)
                result.AddError("Specify --over or --rate, not both.");
        });
    }

    /// <summary>Whether one of the options is on the command line.</summary>
    public bool IsGiven(CommandResult result) => result.GetResult(_over) is not null || result.GetResult(_rate) is not null;

    public MovePace Read(ParseResult parsed) => new(parsed.GetValue(_over), parsed.GetValue(_rate) ?? MovePace.DefaultRate);
}
