using System.Collections.Concurrent;
using System.Text.Json;
using ClusterActors.Actors.Data;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Context;

/// <summary>
/// A worker's access to the stored <see cref="ShapeRecord"/> of each room type. Nothing reads a room until the worker's own shapes have
/// passed their check (R21). Thread-safe.
/// </summary>
/// <param name="store">The store of the rooms.</param>
/// <param name="clock">Measures the pauses and timeouts.</param>
/// <param name="accepted">The setting <c>worker.acceptShapes</c>.</param>
/// <param name="ended">Cancelled when the node has ended.</param>
internal sealed class FleetShapes(IRoomStore store, RoomClock clock, string accepted, CancellationToken ended)
{
    /// <summary>How long the store may take for one step.</summary>
    public static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly TaskCompletionSource _checked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, ShapeRecord> _records = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string RoomType, Type Value, string Kind), bool> _noted = new();
    private volatile string? _problem = "this worker is comparing its room types with the stored ones";

    /// <summary>Why no room may be read here; <see langword="null"/> once the check has passed.</summary>
    public string? Problem
    {
        get => _problem;
        set => _problem = value;
    }

    /// <summary>Returns the sentence that tells how to accept changes.</summary>
    public static string HowToAccept(IEnumerable<string> changes)
    {
        var value = string.Join(',', changes);
        return $"To accept the change, start once with --ClusterActors:worker:acceptShapes={value}, or a node with --set worker.acceptShapes={value}";
    }

    /// <summary>Returns the name of a change in <c>worker.acceptShapes</c>. No other change has it, so a forgotten setting accepts nothing.</summary>
    public static string NameOf(string roomType, string change) => $"{roomType}-{Shape.HashOf(change)}";

    public bool Accepts(string change) => accepted.Split(',', StringSplitOptions.TrimEntries).Contains(change);

    /// <summary>Ends the wait for the check. A check that continues after that can still refuse.</summary>
    /// <param name="refusal">Why this worker must not run rooms; <see langword="null"/> if it may.</param>
    public void EndCheck(string? refusal)
    {
        Problem = refusal;
        _checked.TrySetResult();
    }

    /// <summary>Waits for the end of the check.</summary>
    /// <exception cref="InvalidOperationException">It has failed, or has not ended in time.</exception>
    public async ValueTask RequireCheckedAsync(CancellationToken cancellation)
    {
        await _checked.Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Problem is { } problem)
            throw new InvalidOperationException(problem);
    }

    /// <summary>Reads the record of a room type. It is <see langword="null"/> if there is none.</summary>
    public async Task<(ShapeRecord? Record, string? Version)> ReadAsync(string roomType, CancellationToken cancellation)
    {
        var stored = await store.ReadAsync(new(ShapeRecord.Type, roomType), cancellation).ConfigureAwait(false);
        var record = stored is null ? null : ShapeRecord.Parse(stored.Json.Span);
        _records[roomType] = record ?? ShapeRecord.Empty;
        return (record, stored?.Version);
    }

    /// <summary>Writes the record of a room type, unless it has changed. A full disk must not keep the rooms from starting that could free it.</summary>
    public async Task<bool> TryWriteAsync(string roomType, ShapeRecord record, string? expected, CancellationToken cancellation)
    {
        var key = new RoomKey(ShapeRecord.Type, roomType);
        if (await store.Using(ReserveUse.Full).TryWriteAsync(key, record.ToJson(), expected, lifetime: null, cancellation).ConfigureAwait(false) is null)
            return false;
        _records[roomType] = record;
        return true;
    }

    /// <summary>Stores the shape of an entry's class. Only its use shows that a room type has it.</summary>
    public void NoteEntry(string roomType, Type entry, RoomJson json)
    {
        if (IsFirstUse(roomType, entry, ShapeRecord.Entry) && EntryClasses.NameOf(entry) is not null)
            _ = NoteAsync(roomType, ShapeRecord.Entry + json.RootOf(entry), Shape.Of(json.EntryCarrierOf(entry).Contract));
    }

    /// <summary>Stores the shape of a job's input, likewise.</summary>
    public void NoteJob(string roomType, string name, Type input, RoomJson json)
    {
        if (IsFirstUse(roomType, input, ShapeRecord.Job))
            _ = NoteAsync(roomType, ShapeRecord.Job + name, Shape.Of(json.InputCarrierOf(input).Contract));
    }

    /// <summary>Makes a loaded room unreadable if <see cref="ProblemOfAsync"/> finds one in its state, and otherwise tells it what it may drop.</summary>
    public async ValueTask<LoadResult> AdmitAsync(LoadResult room, CancellationToken cancellation)
    {
        var roomType = room.Storage.Key.Type;
        if (room.State is not { Lacks: [_, ..] lacks, Layout: { } layout } state)
            return room;
        return await ProblemOfAsync(roomType, ShapeRecord.State, lacks, cancellation).ConfigureAwait(false) is { } problem
            ? room with { State = null, Problem = problem }
            : room with { State = state with { Layout = layout with { Retired = RetiredOf(roomType, ShapeRecord.State) } } };
    }

    /// <summary>Returns the value for <see cref="StateLayout.Retired"/>.</summary>
    public IReadOnlySet<string>? RetiredOf(string roomType, string subject) => HistoryOf(roomType, subject)?.Retired;

    /// <summary>Throws if <see cref="ProblemOfAsync"/> finds one.</summary>
    public async ValueTask RequireExplainedAsync(string roomType, string subject, Lack[] lacks, CancellationToken cancellation)
    {
        if (await ProblemOfAsync(roomType, subject, lacks, cancellation).ConfigureAwait(false) is { } problem)
            throw new JsonException(problem);
    }

    /// <summary>Returns why a value must not be used, if it has a member that no stored shape explains; otherwise <see langword="null"/>.</summary>
    /// <remarks>The check at the start cannot see what arrives later without a shape, from an instance or a backup of version 0.17.</remarks>
    public async ValueTask<string?> ProblemOfAsync(string roomType, string subject, Lack[] lacks, CancellationToken cancellation)
    {
        // A newer release may have started since the last read.
        while (HasShapes(roomType) && Unexplained().Any())
        {
            var (record, version) = await ReadAsync(roomType, cancellation).ConfigureAwait(false);
            if (Unexplained().FirstOrDefault() is not { } first)
                break;
            var change = NameOf(roomType, $"{subject} {first.Part.Name}");
            if (!Accepts(change))
                return $"The {subject} was stored by a release without shapes, and this one {first.Problem} {HowToAccept([change])}";
            var history = record?.Subjects.GetValueOrDefault(subject) ?? ShapeHistory.Of(Shape.Unknown);
            await TryWriteAsync(roomType, (record ?? ShapeRecord.Empty).With(subject, history.Retiring([first])), version, cancellation).ConfigureAwait(false);
        }

        return null;

        IEnumerable<Lack> Unexplained() => lacks.Where(lack => !HistoriesOf(roomType, subject).Any(history => history.Explains(lack.Part.Name)));
    }

    private static bool HasShapes(string roomType) => roomType != RoomNames.ScheduleType;

    private static string ClassIn(string subject) => subject.Split(' ', '.', '+')[^1];

    // The earlier shapes of a class of entries that has moved to another namespace are stored under its earlier name.
    private IEnumerable<ShapeHistory> HistoriesOf(string roomType, string subject) => subject.StartsWith(ShapeRecord.Entry, StringComparison.Ordinal)
        ? (_records.GetValueOrDefault(roomType) ?? ShapeRecord.Empty).Subjects
            .Where(each => each.Key.StartsWith(ShapeRecord.Entry, StringComparison.Ordinal) && ClassIn(each.Key) == ClassIn(subject))
            .Select(each => each.Value)
        : HistoryOf(roomType, subject) is { } history ? [history] : [];

    private ShapeHistory? HistoryOf(string roomType, string subject) => _records.GetValueOrDefault(roomType)?.Subjects.GetValueOrDefault(subject);

    private bool IsFirstUse(string roomType, Type value, string kind) =>
        !_noted.ContainsKey((roomType, value, kind)) && _noted.TryAdd((roomType, value, kind), true) && HasShapes(roomType);

    private async Task NoteAsync(string roomType, string subject, Shape shape)
    {
        while (HistoryOf(roomType, subject)?.Knows(shape) != true && !ended.IsCancellationRequested)
        {
            var attempt = TryNoteAsync();
            await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The probe of the store and the saves of the rooms report an outage.
            if (!attempt.IsCompletedSuccessfully)
                await clock.DelayAsync(RetryDelay, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task TryNoteAsync()
        {
            using var timeout = clock.NewTimeout(StepTimeout, ended);
            var (record, version) = await ReadAsync(roomType, timeout.Token).ConfigureAwait(false);
            var history = record?.Subjects.GetValueOrDefault(subject);
            if (history?.Knows(shape) == true)
                return;

            history = history?.Beside(shape) ?? ShapeHistory.Of(shape);
            await TryWriteAsync(roomType, (record ?? ShapeRecord.Empty).With(subject, history), version, timeout.Token).ConfigureAwait(false);
        }
    }
}
