using System.Collections.Immutable;
using System.ComponentModel;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Web.Api;

/// <summary>The last hour of the fleet for plots: one sample of each server every 10 s. Immutable.</summary>
internal sealed record FleetHistory
{
    /// <summary>A server's clients, total messages since it started, and CPU usage in percent of the machine.</summary>
    private readonly record struct Reading(long Clients, long? Messages, double? Cpu);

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
            Series(index => Rate(index, node)),
            Series<double?>(index => At(index, node)?.Cpu is { } cpu ? Math.Round(cpu, 1) : null))));

    private static Reading Read(IReadOnlyList<ServerView> servers) => new(
        servers.Sum(server => (long)server.Report.ClientCount),
        servers.Any(server => server.Report.MessageTotal is null) ? null : servers.Sum(server => server.Report.MessageTotal),
        servers.Average(server => server.Report.CpuUsage));

    private T[] Series<T>(Func<int, T> value) => [.. Enumerable.Range(0, Samples.Count).Select(value)];

    private Reading? At(int index, string node) => Samples[index].Servers.TryGetValue(node, out var reading) ? reading : null;

    /// <summary>
    /// Returns messages per second since the previous sample. A restart resets the counter, which leaves a gap.
    /// </summary>
    private double? Rate(int index, string node)
    {
        if (index == 0 || At(index, node)?.Messages is not { } now || At(index - 1, node)?.Messages is not { } before || now < before)
            return null;
        return Math.Round((now - before) * 1000.0 / Math.Max(1, Samples[index].TimeMs - Samples[index - 1].TimeMs), 1);
    }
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
    [Description("CPU usage in percent of the machine.")] double?[] Cpu);
