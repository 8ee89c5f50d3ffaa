using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;
using Cronos;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>A registered schedule.</summary>
/// <param name="Name">The id of its <see cref="ScheduleRoom"/>.</param>
/// <param name="Type">Its <see cref="IScheduledJob"/>; <see langword="null"/> if only other workers have it.</param>
/// <param name="Cron">The expression, with single spaces.</param>
/// <param name="Zone">The time zone of the expression.</param>
internal sealed record Schedule(string Name, Type? Type, string Cron, TimeZoneInfo Zone)
{
    private const string Examples = "Use five fields, as in \"0 3 * * *\" for 03:00 each day, or six that begin with the second.";

    private readonly CronExpression _times = Parse(Cron, Name);

    /// <exception cref="ArgumentException">The name or the expression is invalid.</exception>
    public static Schedule Of(string name, Type type, string cron, TimeZoneInfo zone) => RoomNames.IsId(name)
        ? new(name, type, string.Join(' ', cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)), zone)
        : throw new ArgumentException(
            $"The name {Wording.Quote(name)} of a schedule must have 1-{RoomNames.MaxIdBytes} bytes of UTF-8 without control characters.", nameof(name));

    public DateTimeOffset? NextAfter(DateTimeOffset time) => _times.GetNextOccurrence(time, Zone);

    /// <summary>Returns the last time after <paramref name="first"/> that has come, or <paramref name="first"/> if there is none.</summary>
    /// <remarks>It bisects with <see cref="NextAfter"/>. Where the clocks change, the search backwards of Cronos finds other times than that.</remarks>
    public DateTimeOffset LastBetween(DateTimeOffset first, DateTimeOffset now)
    {
        var last = first;
        for (var end = now; NextAfter(last) <= now;)
        {
            var middle = last + ((end - last) / 2);
            if (NextAfter(middle) is { } later && later <= now)
                last = later;
            else
                end = middle;
        }

        return last;
    }

    /// <summary>Creates the user's job in a scope, and runs it.</summary>
    public Task RunAsync(IServiceProvider scope, DateTimeOffset due, CancellationToken cancel) =>
        ((IScheduledJob)scope.GetRequiredService(Type!)).RunAsync(due, cancel);

    private static CronExpression Parse(string cron, string name)
    {
        try
        {
            var times = CronExpression.Parse(cron, cron.Count(' ') == 5 ? CronFormat.IncludeSeconds : CronFormat.Standard);
            return times.GetNextOccurrence(DateTime.UnixEpoch) is null ? throw new CronFormatException("No such day exists.") : times;
        }
        catch (Exception failure) when (failure is CronFormatException or ArgumentException or MissingSeedException)
        {
            throw new ArgumentException(
                $"The cron expression {Wording.Quote(cron)} of the schedule {name} is invalid. {failure.Message} {Examples}", nameof(cron), failure);
        }
    }
}
