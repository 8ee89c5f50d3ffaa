using System.Text.RegularExpressions;
using ClusterActors.SignalR.Tests.Harness;

namespace ClusterActors.SignalR.Tests.Contract;

/// <summary>A row of the manual's table of differences, with the observations that it allows to differ.</summary>
/// <param name="Row">The first cell of the row.</param>
/// <param name="Observations">A pattern for their names.</param>
/// <param name="WithUs">A pattern that they must match instead.</param>
public sealed record Difference(string Row, string Observations, string WithUs)
{
    public static IReadOnlyList<Difference> Intended { get; } =
    [
        new("a refusal leaves a hub", "^(call|stream).* a refusal: client$", @"^(1 )?HubException: No funds\. \(funds\)$"),
        new("a refusal leaves a hub", "^connect with a refusal: client$", @"No funds\. \(funds\)$"),
        new("a refusal leaves a hub", "^(call|stream|connect).* a refusal: log$", "^$"),
        new("a refusal leaves an endpoint", "^request .* a refusal: client$", "^409 application/problem.json .*funds"),
        new("a refusal leaves an endpoint", "^request .* a refusal: log$", "^$"),
        new("a refusal leaves an endpoint", "^request .* a refusal: handler$", "^$"),
        new("`OnConnectedAsync` fails unexpectedly", "^connect with (an outage|a bug|an ArgumentException): client$", "^reconnects"),
        new("`OnConnectedAsync` fails unexpectedly", "^connect with (an outage|a bug|an ArgumentException): log$", "^HubHandler"),
        new("`Context.ConnectionId`", "^connection id: client$", "^with the instance$"),
        new("`Clients.User(null)`", "^send to a null user: client$", "^ann: , bo: , anonymous: $"),
        new("a message to a group, a user or all clients", "^send of 2 MiB: (client|log|application)$", "Exception"),
        new("a message cannot be serialized", "^send of a delegate: (client|log|application)$", "Exception"),
        new("a hub on the built-in transport", "^own transport, middleware: client$", "^$"),
    ];
}

/// <summary>What the clients, the application's code and its log have seen in each scenario of one run.</summary>
public sealed class Transcript(Journal journal)
{
    private readonly Dictionary<string, string> _observations = [];

    public IReadOnlyDictionary<string, string> Observations => _observations;

    /// <summary>Runs a scenario, whose result or exception is what its client sees.</summary>
    public async Task RecordAsync(string scenario, Func<Task<object?>> run)
    {
        Journal.Drain(journal.Log);
        Journal.Drain(journal.Seen);
        string outcome;
        try
        {
            outcome = $"{await run()}";
        }
        catch (Microsoft.AspNetCore.SignalR.HubException failure)
        {
            outcome = $"HubException: {failure.Message}";
        }

        // A busy machine causes warnings of the node, which have no exception.
        var log = Journal.Drain(journal.Log).Where(line => line.Failure is not null || line.Category.StartsWith("Microsoft", StringComparison.Ordinal));
        var seen = Journal.Drain(journal.Seen).ToLookup(line => line.StartsWith("the exception handler", StringComparison.Ordinal));
        _observations[$"{scenario}: client"] = outcome;
        _observations[$"{scenario}: application"] = string.Join(", ", seen[false]);
        _observations[$"{scenario}: handler"] = string.Join(", ", seen[true]);
        _observations[$"{scenario}: log"] =
            string.Join(", ", log.Select(line => $"{line.Category.Split('.')[^1]} {line.Event} {line.Failure?.GetType().Name} ({line.Level})"));
    }

    /// <summary>Fails for each observation that differs from that on plain ASP.NET Core in a way that the manual does not list.</summary>
    /// <param name="plain">The run without ClusterActors.</param>
    /// <param name="hosting">The hosting of this run.</param>
    public void AssertAgreesWith(Transcript plain, Hosting hosting)
    {
        Assert.Equal(plain._observations.Keys, _observations.Keys);
        var prefix = hosting == Hosting.OwnTransport ? "own transport, " : "";
        var unintended =
            from each in _observations
            where each.Value != plain._observations[each.Key]
            where !Difference.Intended.Any(allowed => Regex.IsMatch(each.Value, allowed.WithUs)
                && (Regex.IsMatch(each.Key, allowed.Observations) || Regex.IsMatch(prefix + each.Key, allowed.Observations)))
            select $"{each.Key}\n  plain:   {plain._observations[each.Key]}\n  with us: {each.Value}";
        Assert.True(!unintended.Any(), string.Join('\n', unintended));
    }

    /// <summary>Returns an observation, such as <c>connection id: client</c>.</summary>
    public string Of(string observation) => _observations[observation];
}
