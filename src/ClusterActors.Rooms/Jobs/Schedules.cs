using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Keeps this worker's schedules going, and lets an operator see and control those of the whole fleet. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and guests use its token until they have ended.")]
internal sealed class Schedules(RoomContext context, JobRunner runner, Func<string, IRoomRef> roomOf, IEnumerable<Schedule> registered)
{
    private static readonly TimeSpan ReportLateAfter = TimeSpan.FromSeconds(30);

    private readonly FrozenDictionary<string, Schedule> _own = registered.ToFrozenDictionary(schedule => schedule.Name, StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ScheduleStatus> _latest = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _guests = [];

    public RoomClock Clock => context.Clock;

    public ScheduleTiming Timing { get; } = context.Services.GetService<ScheduleTiming>() ?? new();

    public ScheduleOptions Options { get; } = context.Services.GetRequiredService<ScheduleOptions>();

    /// <summary>The schedules that this worker has registered.</summary>
    public IReadOnlyList<Schedule> Own => _own.Values;

    /// <summary>The schedules of this worker, as of their last refresh.</summary>
    public IReadOnlyList<ScheduleStatus> Registered => [.. _latest.Values.OrderBy(status => status.Name, StringComparer.Ordinal)];

    private RoomType Type => context.Types.Of(typeof(ScheduleRoom));

    private DateTimeOffset Now => context.Node.Clock.GetUtcNow();

    public Schedule? Find(string name) => _own.GetValueOrDefault(name);

    /// <summary>Whether operators see a room type. Every worker has that of schedules, which is of no interest until it is used.</summary>
    public bool IsShown(RoomTypeCounts counts) => counts.Type != ScheduleRoom.TypeName || _own.Count > 0 || counts.Live + counts.Calls + counts.Failures > 0;

    /// <summary>Reads all schedules of the fleet from the store, ordered by name. It starts no room.</summary>
    public async Task<IReadOnlyList<ScheduleStatus>> ListAsync(CancellationToken cancellation)
    {
        var found = new SortedDictionary<string, ScheduleStatus>(StringComparer.Ordinal);
        foreach (var schedule in _own.Values)
            found[schedule.Name] = new ScheduleStatus(schedule.Name, schedule.Cron, schedule.Zone.Id, SchedulePhase.Waiting);
        try
        {
            await foreach (var (name, stored) in context.Node.Store.ListRoomsAsync(ScheduleRoom.TypeName, "", null, cancellation).ConfigureAwait(false))
            {
                if (StatusOf(name, stored) is { } status)
                    found[name] = status;
            }
        }
        catch (NotSupportedException)
        {
            // An application's own store need not list rooms.
            foreach (var name in _own.Keys)
                found[name] = await ReadAsync(name, cancellation).ConfigureAwait(false) ?? found[name];
        }

        return [.. found.Values];
    }

    /// <summary>Begins a run for the current time, also while the schedule is paused. Its next time stays.</summary>
    /// <remarks>A repeat with the same <paramref name="key"/> gets the first reply, and begins no run.</remarks>
    /// <exception cref="RoomException">The call has failed, or is refused with <c>no-schedule</c>, <c>running</c> or <c>unregistered</c>.</exception>
    public Task<ScheduleStatus> RunNowAsync(string name, string? key, CancellationToken cancellation = default) =>
        CommandAsync(name, new ScheduleRoom.RunNow(), key, cancellation);

    /// <summary>Lets no further run begin. A run in progress goes on.</summary>
    /// <exception cref="RoomException">It is refused with the code <c>no-schedule</c>, or the call has failed.</exception>
    public Task<ScheduleStatus> PauseAsync(string name, CancellationToken cancellation) =>
        CommandAsync(name, new ScheduleRoom.SetPaused(true), key: null, cancellation);

    /// <summary>Ends a pause. The times that have passed meanwhile are skipped.</summary>
    /// <inheritdoc cref="PauseAsync" path="/exception"/>
    public Task<ScheduleStatus> ResumeAsync(string name, CancellationToken cancellation) =>
        CommandAsync(name, new ScheduleRoom.SetPaused(false), key: null, cancellation);

    /// <summary>Offers one of this worker's schedules to its room. It never throws.</summary>
    public async Task RefreshAsync(Schedule schedule)
    {
        var room = roomOf(schedule.Name);
        try
        {
            var standing = await room.CallAsync(OfferOf(schedule)).ConfigureAwait(false);
            if (standing.NeedsGuest)
                ServeAsGuest(schedule);

            // The room notices that an import has replaced its record only when it next writes, which a paused schedule gives it no cause to.
            Note(await ReadAsync(schedule.Name).ConfigureAwait(false) ?? standing.Status);
        }
        catch (Exception failure)
        {
            await WatchFromOutsideAsync(schedule, failure.Message).ConfigureAwait(false);
        }
    }

    /// <summary>Cancels the runs that this worker has as a guest. It completes when they have ended, and their rooms know that.</summary>
    public Task StopAsync()
    {
        _ = _stop.CancelAsync();
        lock (_lock)
            return Task.WhenAll(_guests.Values);
    }

    /// <summary>Counts and logs a problem of a schedule, unless this worker holds its schedules on purpose.</summary>
    public void Warn(string name, string problem)
    {
        if (context.Node.Gate.IsOpen)
            context.Monitor.Stuck(Type, name, "schedule", problem);
    }

    private ScheduleRoom.Offer OfferOf(Schedule schedule) => new(
        schedule.Cron,
        schedule.Zone.Id,
        TimeZoneInfo.TryFindSystemTimeZoneById(schedule.Zone.Id, out _) ? "" : schedule.Zone.ToSerializedString(),
        ScheduleRetries.Of(Options.Find(schedule.Name)));

    // A guest yields before it does anything, so none of it runs under the lock.
    private void ServeAsGuest(Schedule schedule)
    {
        lock (_lock)
        {
            if (_guests.GetValueOrDefault(schedule.Name) is not { IsCompleted: false })
                _guests[schedule.Name] = new ScheduleGuest(context, runner, this, schedule, roomOf(schedule.Name)).ServeAsync(_stop.Token);
        }
    }

    private async Task<ScheduleStatus> CommandAsync(string name, IRoomCall<ScheduleStatus> command, string? key, CancellationToken cancellation)
    {
        if (!RoomNames.IsId(name))
            throw new RoomException(RoomError.Refused, $"The fleet has no schedule named {Wording.Quote(name)}.") { Code = "no-schedule" };
        var room = roomOf(name);
        return Note(await (key is null ? room.CallAsync(command, cancellation) : room.CallOnceAsync(command, key, cancellation)).ConfigureAwait(false));
    }

    /// <summary>Reports a schedule that is late, if its room cannot do that.</summary>
    private async Task WatchFromOutsideAsync(Schedule schedule, string cause)
    {
        if (_stop.IsCancellationRequested)
            return;
        var status = _latest.GetValueOrDefault(schedule.Name);
        try
        {
            status = await ReadAsync(schedule.Name).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The store's outage is reported elsewhere. The last known time still passes.
            status = status?.Next < Now ? status with { Lateness = Now - status.Next.Value } : status;
        }

        if (status is null)
            Warn(schedule.Name, $"The schedule {schedule.Name} cannot be set up, which is tried again. {cause}");
        else if (Note(status).Lateness >= ReportLateAfter)
            Warn(schedule.Name, $"The schedule {schedule.Name} is late. {cause}");
    }

    private ScheduleStatus Note(ScheduleStatus status) => _own.ContainsKey(status.Name) ? _latest[status.Name] = status : status;

    /// <summary>Reads a schedule for a refresh, and gives up before the next one is due.</summary>
    private async Task<ScheduleStatus?> ReadAsync(string name)
    {
        using var timeout = context.Clock.NewTimeout(Timing.Refresh);
        return await ReadAsync(name, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
    }

    private async Task<ScheduleStatus?> ReadAsync(string name, CancellationToken cancellation) =>
        await context.Node.Store.ReadAsync(new RoomKey(ScheduleRoom.TypeName, name), cancellation).ConfigureAwait(false) is { } stored
            ? StatusOf(name, stored)
            : null;

    private ScheduleStatus? StatusOf(string name, StoredRoom stored) => InspectedRoom.Of(name, stored, Type) switch
    {
        { State: ScheduleState state } room => state.StatusOf(name, Now, isRunning: room.Record.Jobs.ContainsKey(ScheduleRoom.RunName)),
        { Problem: { } problem } => new ScheduleStatus(name, "", "", SchedulePhase.Waiting) { HasFailed = true, LastError = problem },
        _ => null,
    };
}
