using System.Collections.Immutable;
using System.ComponentModel;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Web.Api;

/// <summary>The last hour of the fleet for plots: one sample of each server every 10 s. Immutable.</summary>
internal sealed record FleetHistory
{
    /// <summary>A server's clients, CPU usage in percent of the machine, and totals since it started.</summary>
    private readonly record struct Reading(
        long Clients, long? Messages, double? Cpu, double? ProcessCpu, long? Failures, long? HandlerSamples, long? HandlerTime);

    private sealed record Sample(long TimeMs, ImmutableDictionary<string, Reading> Servers);

    public static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    /// <summary>A larger fleet is stored only as a sum, named <see cref="All"/>.</summary>
    public const int MaxServers = 200;

    /// <summary>The name of the sum of all servers. No node can have this id.</summary>
    public const string All = "*";

    private const int MaxSamples = 360;

    public static FleetHistory Empty { get; } = new();

    private ImmutableList<Sample> Samples { get; init; } = [];

    public bool IsDue(DateTimeOffset now) => Samples.IsEmpty || now.ToUnixTimeMilliseconds() - Samples[^1].TimeMs >= Step.TotalMilliseconds * 0.9;

    /// <summary>Adds a sample, and drops the oldest one if the history is full.</summary>
    public FleetHistory Add(IReadOnlyList<ServerView> servers, DateTimeOffset now)
    {
        // The last report of a lost server is stale.
        var reachable = servers.Where(server => server.State is not (ServerState.Unreachable or ServerState.Gone)).ToList();
        var readings = servers.Count <= MaxServers
            ? reachable.DistinctBy(server => server.Node).ToImmutableDictionary(server => server.Node, server => Read([server]), StringComparer.Ordinal)
            : ImmutableDictionary<string, Reading>.Empty.Add(All, Read(reachable));
        var samples = Samples.Add(new Sample(now.ToUnixTimeMilliseconds(), readings));
        return new FleetHistory { Samples = samples.Count > MaxSamples ? samples.RemoveAt(0) : samples };
    }

    public HistoryJson ToJson() => new(
        Samples.IsEmpty ? 0 : Samples[0].TimeMs,
        (int)Step.TotalSeconds,
        [.. Samples.Select(sample => sample.TimeMs)],
        Samples.SelectMany(sample => sample.Servers.Keys).Distinct().Order(StringComparer.Ordinal).ToDictionary(node => node, node => new SeriesJson(
            Series(index => At(index, node)?.Clients),
            Series(index => Rate(index, node, reading => reading.Messages)),
            Series(index => Round(At(index, node)?.Cpu, 1)),
            Series(index => Round(At(index, node)?.ProcessCpu, 1)),
            Series(index => Rate(index, node, reading => reading.Failures)),
            Series(index => Growth(index, node, reading => reading.HandlerSamples) is > 0 and var calls
                ? Round(Growth(index, node, reading => reading.HandlerTime) / 1000.0 / calls, 3)
                : null))));

    private static double? Round(double? value, int digits) => value is { } known ? Math.Round(known, digits) : null;

    private static Reading Read(IReadOnlyList<ServerView> servers) => new(
        servers.Sum(server => (long)server.Report.ClientCount),
        Total(servers, report => report.MessageTotal),
        servers.Average(server => server.Report.CpuUsage),
        servers.Average(server => server.Report.ProcessCpuUsage),
        Total(servers, report => report.FailureTotal),
        Total(servers, report => report.HandlerSamples),
        Total(servers, report => report.HandlerTime));

    private static long? Total(IReadOnlyList<ServerView> servers, Func<ServerReport, long?> counter) =>
        servers.Any(server => counter(server.Report) is null) ? null : servers.Sum(server => counter(server.Report));

    private T[] Series<T>(Func<int, T> value) => [.. Enumerable.Range(0, Samples.Count).Select(value)];

    private Reading? At(int index, string node) => Samples[index].Servers.TryGetValue(node, out var reading) ? reading : null;

    private double? Rate(int index, string node, Func<Reading, long?> counter) =>
        Growth(index, node, counter) is { } growth ? Math.Round(growth * 1000.0 / Math.Max(1, Samples[index].TimeMs - Samples[index - 1].TimeMs), 1) : null;

    /// <summary>Returns the growth of a counter since the previous sample. A restart resets the counter, which leaves a gap.</summary>
    private long? Growth(int index, string node, Func<Reading, long?> counter) =>
        index > 0 && At(index, node) is { } now && At(index - 1, node) is { } before && counter(now) - counter(before) is >= 0 and var growth ? growth : null;
}

internal sealed record HistoryJson(
    [Description("Unix time of the first sample in milliseconds, or 0 if there is none.")] long Since,
    [Description("Seconds between samples.")] int Step,
    [Description("Unix time of each sample in milliseconds.")] long[] Times,
    [Description("By node id. A fleet of more than 200 servers has only the sum, named *.")] Dictionary<string, SeriesJson> Servers);

[Description("One value for each of the times, or null if it is unknown.")]
internal sealed record SeriesJson(
    long?[] Clients,
    [Description("Client messages per second.")] double?[] Messages,
    [Description("CPU usage in percent of the machine.")] double?[] Cpu,
    [Description("CPU usage of the node's process, in percent of the machine.")] double?[] ProcessCpu,
    [Description("Exceptions of the handler per second.")] double?[] Errors,
    [Description("Mean time of a handler call in milliseconds, from a sample of the calls.")] double?[] HandlerMs);
