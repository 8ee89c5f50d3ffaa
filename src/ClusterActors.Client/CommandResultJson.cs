using System.ComponentModel;
using System.Globalization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

internal sealed record CommandResultJson(
    [Description("Node id of the worker.")] string Node,
    [Description("The command, as on the command line.")] string Command,
    [Description("Id of the command.")] string Seq,
    [Description("The old value: a number, a list of ports or a string.")] object? Before,
    [Description("The new value. For exchange: the last key that was transferred.")] object? After,
    [Description("Duration in milliseconds.")] double? Took,
    [Description("For drain: number of connected clients.")] int? Clients,
    [Description("For disconnect: number of clients that were disconnected.")] int? Closed,
    [Description("For exchange: the reply of the other worker's handler.")] string? Content,
    [Description("For exchange: number of entries that were transferred.")] int? Entries,
    [Description("For exchange: 1 if there are more entries.")] int? More,
    [Description("For exchange: the keys that have no entry.")] string[]? Missing,
    [Description("Number of removed threads that are still finishing their work.")] int? Finishing,
    [Description("0 if the change could not be saved, so that a restart reverts it.")] int? Kept,
    [Description(CommandResultJson.CommandLineText)] string? CommandLine = null)
{
    public const string CommandLineText = "The arguments of clusteractors that have the same effect.";

    public static CommandResultJson Of(CommandOutcome outcome)
    {
        var isList = outcome.Command is ServerCommand.OpenPort or ServerCommand.ClosePort;

        // A key such as 007 must stay a text, or the transfer would continue at another one.
        object? Value(string? value) => outcome.Command is ServerCommand.SendEntries ? value : Parse(value, isList);
        return new(outcome.Node, outcome.Command.ToWords(), outcome.Seq, Value(outcome.Before), Value(outcome.After),
            Milliseconds(outcome.Took), outcome.Clients, outcome.Closed, outcome.Answer, outcome.Entries,
            More: outcome.Entries is null ? null : outcome.HasMore ? 1 : 0, outcome.Missing?.Keys.ToArray(),
            Finishing: outcome.Finishing > 0 ? outcome.Finishing : null, Kept: outcome.IsKept ? null : 0);
    }

    public static double? Milliseconds(TimeSpan? took) => took is { } time ? Math.Round(time.TotalMilliseconds, 2) : null;

    private static object? Parse(string? value, bool isList)
    {
        if (value is null || !isList)
            return long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : value;
        var ports = value.Split(',', StringSplitOptions.RemoveEmptyEntries);
        return ports.All(port => ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            ? Array.ConvertAll(ports, port => ushort.Parse(port, CultureInfo.InvariantCulture))
            : value;
    }
}

internal sealed record AllocationJson(
    [Description("Node id of the worker.")] string? Node,
    [Description("Its address.")] string Ip,
    [Description("Its client port.")] int Port,
    [Description("Its public URL, if it has one.")] string? Url,
    [Description("The token that the client presents to the worker.")] string? Lease,
    [Description("Seconds until the lease expires.")] long? Expires,
    [Description("Epoch of the leader that granted the lease.")] long? Epoch,
    WireArray? Explain,
    [Description(CommandResultJson.CommandLineText)] string? CommandLine = null)
{
    public static AllocationJson Of(WorkerAllocation allocation) => new(
        allocation.Node, allocation.Worker.Host, allocation.Worker.Port, allocation.Url?.ToString(), allocation.Lease,
        (long?)allocation.ExpiresIn?.TotalSeconds, allocation.Epoch, WireArray.Of(allocation.Explanation));
}

internal sealed record AuthorityJson(
    [Description("For force-authority (command line only): the new voters.")] string[]? Voters,
    [Description("Node id of the leader.")] string? Node,
    [Description("Its address.")] string? Ip,
    [Description("Its cluster port.")] int? Port,
    [Description("Its epoch.")] long? Epoch,
    [Description("Duration in milliseconds.")] double? Took,
    [Description(CommandResultJson.CommandLineText)] string? CommandLine = null)
{
    public static AuthorityJson Of(AuthorityOutcome outcome) =>
        new(null, outcome.Node, outcome.Address?.Host, outcome.Address?.Port, outcome.Epoch, CommandResultJson.Milliseconds(outcome.Took));
}

internal sealed record FailureJson(string? Node, string? Code, string Msg, WireArray? Explain = null);
