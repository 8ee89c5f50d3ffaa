using Akka.Event;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Compares the shapes of a starting worker with the stored ones, and stores them if the worker may run (R21).</summary>
/// <param name="runtime">The worker's rooms.</param>
/// <param name="shapes">The stored shapes.</param>
/// <param name="log">Gets an accepted change.</param>
/// <param name="ended">Cancelled when the node has ended.</param>
internal sealed class ShapeCheck(RoomRuntime runtime, FleetShapes shapes, ILoggingAdapter log, CancellationToken ended)
{
    /// <param name="Type">The room type.</param>
    /// <param name="Record">What to store; <see langword="null"/> if the store has that already.</param>
    /// <param name="Version">The version of the stored record.</param>
    /// <param name="Problems">What this release lacks, in sentences.</param>
    /// <param name="Change">The name under which an operator accepts those.</param>
    private sealed record Verdict(string Type, ShapeRecord? Record, string? Version, List<string> Problems, string Change);

    private const int MaxShownProblems = 20;

    // The fleet store first replies when enough workers have started and have elected a leader.
    private static readonly TimeSpan GiveUpRoomsAfter = TimeSpan.FromMinutes(1);

    /// <summary>Lets a restart run its rooms while the stored shapes cannot be read; <see langword="null"/> if the store has no partitions.</summary>
    public PassedRelease? Passed { get; init; }

    private IEnumerable<RoomType> Types =>
        runtime.Types.All.Where(type => type.Name != RoomNames.ScheduleType).OrderBy(type => type.Name, StringComparer.Ordinal);

    private string Release => field ??= Shape.HashOf(string.Join('\n', Types.SelectMany(
        type => ShapesOf(type, []).OrderBy(each => each.Key, StringComparer.Ordinal),
        (type, each) => $"{type.Name} {BuildOf(type)} {each.Key} {each.Value.Id}")));

    /// <summary>Repeats the check until the store has replied.</summary>
    /// <param name="onWait">Called when the <see cref="FleetShapes.Problem"/> has a new cause, or has ended early.</param>
    /// <returns>Why this worker must not start; <see langword="null"/> if it may.</returns>
    /// <exception cref="OperationCanceledException">The node has ended.</exception>
    public async Task<string?> RunAsync(Action onWait)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var giveUpAt = runtime.Clock.Uptime + (long)GiveUpRoomsAfter.TotalMilliseconds;
        var hasPassed = false;
        while (true)
        {
            try
            {
                hasPassed = hasPassed || Passed?.Is(Release) == true;

                // Nothing is stored for a release that does not start.
                var verdicts = await Task.WhenAll(Types.Select(JudgeAsync)).ConfigureAwait(false);
                if (verdicts.Where(verdict => verdict.Problems.Count > 0 && !shapes.Accepts(verdict.Change)).ToList() is [_, ..] refused)
                {
                    return $"this release cannot read all that an earlier one has stored. {Describe(refused)} "
                        + FleetShapes.HowToAccept(verdicts.Where(verdict => verdict.Problems.Count > 0).Select(verdict => verdict.Change));
                }

                if (Array.TrueForAll(await Task.WhenAll(verdicts.Select(TryStoreAsync)).ConfigureAwait(false), isStored => isStored))
                {
                    if (!hasPassed)
                        Passed?.Write(Release);
                    runtime.Hosting.Change(state => state with { Survey = null });
                    return null;
                }
            }
            catch (Exception failure) when (!ended.IsCancellationRequested)
            {
                var cause = failure is OperationCanceledException ? "the store did not reply" : failure.Message;
                if (!hasPassed)
                {
                    shapes.Problem = $"this worker cannot compare its room types with the stored ones yet: {cause}";
                }
                else if (shapes.Problem is not null)
                {
                    // It is as safe as a worker that has never stopped.
                    log.Info("The rooms start before their shapes can be read, because this release has run here before: {Cause}", cause);
                    shapes.EndCheck(refusal: null);
                }

                onWait();

                // The probe of the store tolerates one partition that is down, and that can be the one with the shapes.
                if (!hasPassed && runtime.Clock.Uptime >= giveUpAt)
                    runtime.Hosting.Change(state => state.Outage is null ? state with { Survey = shapes.Problem } : state);
                await runtime.Clock.DelayAsync(FleetShapes.RetryDelay, ended).ConfigureAwait(false);
            }
        }
    }

    private static string Describe(List<Verdict> verdicts)
    {
        List<string> all = [.. verdicts.SelectMany(verdict => verdict.Problems)];
        var rest = all.Count > MaxShownProblems ? $" There are {all.Count - MaxShownProblems} more." : "";
        return Wording.WithoutControls(string.Join(' ', all.Take(MaxShownProblems)) + rest);
    }

    private static string Describe(RoomType type, string subject, Lack lack) => $"The {subject} of the room type {type.Name} {lack.Problem}" + (
        subject == ShapeRecord.State ? " A migration with IMigrateState works too."
        : Is(subject, ShapeRecord.Table) ? " A higher StateVersion works too, if IMigrateState.MigrateRow removes the old name."
        : "");

    private static string BuildOf(RoomType type) => Shape.HashOf($"{type.Class} {type.Class.Module.ModuleVersionId}");

    private static bool IsFoundByUse(string subject) => Is(subject, ShapeRecord.Job) || Is(subject, ShapeRecord.Entry);

    private static bool Is(string subject, string kind) => subject.StartsWith(kind, StringComparison.Ordinal);

    /// <summary>Returns the result of a search, or what to assume for a store that cannot list its rooms.</summary>
    private static async Task<T> SearchAsync<T>(Func<Task<T>> search, T assumed)
    {
        try
        {
            return await search().ConfigureAwait(false);
        }
        catch (NotSupportedException)
        {
            return assumed;
        }
    }

    private async Task<bool> TryStoreAsync(Verdict verdict)
    {
        using var timeout = runtime.Clock.NewTimeout(FleetShapes.StepTimeout, ended);
        if (verdict.Record is { } record
            && !await shapes.TryWriteAsync(verdict.Type, record, verdict.Version, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false))
        {
            return false;
        }

        if (verdict.Problems.Count > 0)
            log.Warning("The setting worker.acceptShapes has accepted the change {Change}. {Problems}", verdict.Change, Describe([verdict]));
        return true;
    }

    private async Task<Verdict> JudgeAsync(RoomType type)
    {
        using var timeout = runtime.Clock.NewTimeout(FleetShapes.StepTimeout, ended);
        var (stored, version) = await shapes.ReadAsync(type.Name, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
        Dictionary<string, JsonCarrier?> carriers = [];
        var values = new StoredValues(runtime.Context, type, CarrierOnce, ended);

        // Without a record, the rooms are from version 0.17 or earlier, and only they can show what has changed.
        List<StoredValues.Finding> found = stored is null ? [.. await SearchAsync(values.SurveyAsync, assumed: []).ConfigureAwait(false)] : [];
        var own = ShapesOf(type, (stored?.Subjects.Keys ?? []).Concat(found.Select(finding => finding.Subject)));
        var record = stored ?? ShapeRecord.Empty;

        // A build that has run before is a rollback, even if a later one was the first to use one of its jobs or entries.
        var build = BuildOf(type);
        foreach (var (subject, shape) in own.Where(each => record.Builds.Contains(build) && IsFoundByUse(each.Key)))
            record = record.With(subject, record.Subjects[subject].Beside(shape));
        List<(string Subject, Lack Lack)> lacks = [.. own.SelectMany(each => record.LacksOf(each.Key, each.Value), (each, lack) => (each.Key, lack))];

        // Without rooms, the earlier shapes have left nothing. They are forgotten, so that what a running instance saves later is noticed.
        if (lacks.Count > 0 && !await SearchAsync(() => values.HasRoomsAsync().AsTask(), assumed: true).ConfigureAwait(false))
            (record, lacks) = (record.Forgetting(), []);
        foreach (var each in lacks.FindAll(each => each.Lack.IsHarmlessIfUnused))
        {
            if (!await SearchAsync(() => IsUsedAsync(each.Subject, each.Lack.Part).AsTask(), assumed: true).ConfigureAwait(false))
                lacks.Remove(each);
        }

        // One version covers the state and all tables, so a higher one does not prove that the migration knows of a table's change.
        foreach (var table in type.Code.Rows)
        {
            var subject = ShapeRecord.Table + table.Table;
            foreach (var doubt in record.DoubtsOf(subject, own[subject]))
            {
                if (await SearchAsync(() => values.HasUnreadAsync(table, doubt.Part.Name), assumed: false).ConfigureAwait(false))
                    lacks.Add((subject, doubt));
            }
        }

        lacks.AddRange(found.Where(finding => finding is { Lack: not null, IsDeclared: false }).Select(finding => (finding.Subject, finding.Lack!)));
        var retired = lacks.Concat(found.Where(finding => finding.IsDeclared).Select(finding => (finding.Subject, Lack: finding.Lack!)))
            .ToLookup(each => each.Subject, each => each.Lack);
        foreach (var (subject, shape) in own)
            record = record.With(subject, (record.Subjects.GetValueOrDefault(subject)?.Started(shape) ?? ShapeHistory.Of(shape)).Retiring(retired[subject]));
        record = record.WithBuild(build);

        // The rooms that a running release saves can change the paths of the lacks, but not their names.
        var change = lacks.Select(each => $"{each.Subject} {own[each.Subject].Id} {each.Lack.Part.Name}").Distinct().Order(StringComparer.Ordinal);
        return new(
            type.Name,
            ReferenceEquals(record, stored) ? null : record,
            version,
            [.. lacks.Select(each => Describe(type, each.Subject, each.Lack))],
            FleetShapes.NameOf(type.Name, string.Join('\n', change)));

        ValueTask<bool> IsUsedAsync(string subject, ShapePart part) => part.Kind == PartKind.Table
            ? values.HasRowsAsync(part.Name)
            : values.MayHaveAsync(part.Name, inSegments: Is(subject, ShapeRecord.Entry) || Is(subject, ShapeRecord.Table));

        JsonCarrier? CarrierOnce(string subject) => carriers.TryGetValue(subject, out var known) ? known : carriers[subject] = CarrierOf(subject);
    }

    /// <summary>Returns this release's shapes of the state, the tables and the calls, and of those jobs and entries that the type is known to have.</summary>
    private Dictionary<string, Shape> ShapesOf(RoomType type, IEnumerable<string> subjects)
    {
        var own = type.MethodsByName.ToDictionary(method => ShapeRecord.Call + method.Key, method => Shape.Of(method.Value.Call.Written));
        own[ShapeRecord.State] = type.State!.Shape;
        own[ShapeRecord.Tables] = Shape.OfTables(type.Code.Tables);
        foreach (var table in type.Code.Rows)
            own[ShapeRecord.Table + table.Table] = table.Shape;
        foreach (var subject in subjects)
        {
            if (!own.ContainsKey(subject) && CarrierOf(subject) is { } carrier)
                own[subject] = Shape.Of(carrier.Contract);
        }

        return own;
    }

    /// <returns><see langword="null"/> if this release has no such job or class of entries. Their use then fails with an error.</returns>
    private JsonCarrier? CarrierOf(string subject)
    {
        if (Is(subject, ShapeRecord.Job))
            return runtime.Jobs.CarrierOf(subject[ShapeRecord.Job.Length..]);
        var json = runtime.Types.Json;
        return Is(subject, ShapeRecord.Entry)
            && json.EntryClasses.ContractsOf(subject[ShapeRecord.Entry.Length..]) is [var entry]
            ? json.EntryCarrierOf(entry.Type)
            : null;
    }
}
