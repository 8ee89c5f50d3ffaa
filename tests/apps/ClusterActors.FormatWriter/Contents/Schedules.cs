using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed class Hourly(Effects effects) : IScheduledJob
{
    public Task RunAsync(DateTimeOffset due, CancellationToken cancel)
    {
        effects.Add($"schedule {due.ToUnixTimeSeconds()}");
        return Task.CompletedTask;
    }
}

/// <summary>A schedule, which the node stores at its start.</summary>
public sealed class Schedules : Content
{
    protected override void AddTo(IServiceCollection services) => services.AddFleetSchedule<Hourly>("0 * * * *");
}
