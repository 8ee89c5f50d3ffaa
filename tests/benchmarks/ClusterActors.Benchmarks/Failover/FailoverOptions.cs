using System.Globalization;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>The options of <see cref="FailoverScenario"/>.</summary>
internal sealed record FailoverOptions
{
    private static readonly string[] Faults = ["kill-leader", "kill-other", "freeze-leader", "freeze-other"];

    /// <summary>The events to measure, each in a new fleet.</summary>
    public IReadOnlyList<string> Events { get; private init; } = [];

    /// <summary>A connection string; null for the embedded store.</summary>
    public string? PostgreSql { get; init; }

    /// <summary>The setting <c>authority.lease</c>, in seconds.</summary>
    public int Lease { get; private init; } = 5;

    /// <summary>How long the event <c>busy</c> lasts, in seconds.</summary>
    public int Seconds { get; private init; } = 600;

    /// <summary>Whether to print what the instances log during an event.</summary>
    public bool ShowsTimeline { get; private init; }

    /// <summary>Further arguments for each instance.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Returns null for an unknown word or an invalid number.</summary>
    public static FailoverOptions? Parse(string[] words) => words switch
    {
        [] => new FailoverOptions(),
        ["--", .. var arguments] => new FailoverOptions { Arguments = arguments },
        ["--timeline", .. var rest] when Parse(rest) is { } options => options with { ShowsTimeline = true },
        ["--postgresql", var database, .. var rest] when Parse(rest) is { } options => options with { PostgreSql = database },
        ["--lease", var text, .. var rest] when Positive(text) is { } lease && Parse(rest) is { } options => options with { Lease = lease },
        ["--seconds", var text, .. var rest] when Positive(text) is { } seconds && Parse(rest) is { } options => options with { Seconds = seconds },
        ["faults", .. var rest] => Parse([.. Faults, .. rest]),
        [var name, .. var rest] when (Faults.Contains(name) || name is "move" or "busy" or "large") && Parse(rest) is { } options =>
            options with { Events = [name, .. options.Events] },
        _ => null,
    };

    private static int? Positive(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 ? number : null;
}
