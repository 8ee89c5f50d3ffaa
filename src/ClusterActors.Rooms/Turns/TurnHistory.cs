using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Turns;

/// <summary>Collects what one turn does to the history. The <see cref="HistoryArchivist"/> can change the log meanwhile.</summary>
internal sealed class TurnHistory(RoomContext context, RoomTurn turn) : IRoomHistory
{
    // The JSON around the name of an entry's class.
    private const int ClassBytes = 11;

    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(36_500);

    private readonly List<HistoryItem> _appended = [];
    private readonly List<(long Number, HistoryItem Value)> _edits = [];
    private (int Count, long Age)? _limits;

    public long Last => turn.Record.History.Last + _appended.Count;

    /// <summary>The number of appended entries.</summary>
    public int Count => _appended.Count;

    /// <summary>The size of the entries and the edits in the record.</summary>
    public long Bytes { get; private set; }

    public long Append<T>(T value)
        where T : notnull
    {
        turn.CheckMayChange();
        var item = ItemOf(value);
        Reserve(item);
        _appended.Add(item);
        return Last;
    }

    public void Replace<T>(long number, T value)
        where T : notnull
    {
        CheckEdit(number);
        Edit(number, ItemOf(value));
    }

    public void Erase(long number)
    {
        CheckEdit(number);
        Edit(number, new HistoryItem(Time: 0));
    }

    public void Keep(int? count = null, TimeSpan? age = null)
    {
        turn.CheckMayChange();
        if (count < 1)
            throw new ArgumentOutOfRangeException(nameof(count), count, "The count must be at least 1, or null to keep any number of entries.");
        if (age < TimeSpan.FromSeconds(1) || age > MaxAge)
            throw new ArgumentOutOfRangeException(nameof(age), age, "The age must be from 1 s to 100 years, or null to keep entries for ever.");
        _limits = (count ?? 0, (long)(age?.TotalMilliseconds ?? 0));
    }

    /// <summary>Returns a log with the changes of the turn.</summary>
    public HistoryLog Change(HistoryLog log) =>
        (_limits is var (count, age) ? log.WithLimits(count, age) : log).WithAppended(_appended).WithEdited(_edits, context.Node.Now);

    private HistoryItem ItemOf<T>(T value)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(value);
        var json = context.Types.Json.EntryCarrierOf(typeof(T)).Write(value, context.Options.MaxCallBytes);
        context.Node.Shapes?.NoteEntry(turn.Key.Type, value.GetType(), context.Types.Json);
        return new(context.Node.Now, json) { Class = EntryClasses.NameOf(value.GetType()) };
    }

    private void CheckEdit(long number)
    {
        turn.CheckMayChange();
        if (number < 1 || number > Last)
            throw new ArgumentOutOfRangeException(nameof(number), number, $"The history has no such entry. Numbers begin at 1, and History.Last is {Last}.");
    }

    private void Edit(long number, HistoryItem item)
    {
        Reserve(item with { Revision = 1 });
        _edits.Add((number, item));
    }

    private void Reserve(HistoryItem item)
    {
        var bytes = item.Bytes + (item.Class is null ? 0 : ClassBytes + item.Class.Length);
        if (Bytes + bytes > RoomRelations.MaxBytesWithState)
        {
            throw new RefusedException(
                RoomStatus.TooLarge, $"The call writes more than {RoomRelations.MaxBytesWithState} bytes to the history. Use several calls.");
        }

        Bytes += bytes;
    }
}
