using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tables;

/// <summary>
/// Writes the runs that a room's durable record has planned, and removes those that it has given up (R22). It belongs to one
/// <see cref="Lifecycle.RoomActor"/>.
/// </summary>
/// <remarks>A flush, several merges and one removal run concurrently, so a long merge delays no flush.</remarks>
internal sealed class TableCompactor : IDisposable
{
    /// <summary>Tells the room's actor that a step has ended.</summary>
    /// <param name="Step">The id of its draft, or <see cref="Removal"/>.</param>
    /// <param name="Change">How it changes the log.</param>
    /// <param name="Loss">Why the room cannot go on, if a segment is missing.</param>
    public sealed record Ended(string Step, Func<TableLog, TableLog> Change, string? Loss = null) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const string Removal = "";
    private const int MaxRemovals = 16;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly RoomContext _context;
    private readonly ILoadedRoom _room;
    private readonly IActorRef _actor;
    private readonly RunStore _runs;
    private readonly HashSet<string> _running = [];
    private volatile bool _isDisposed;

    public TableCompactor(RoomContext context, ILoadedRoom room, IActorRef actor)
    {
        (_context, _room, _actor) = (context, room, actor);
        _runs = new RunStore(context, room.Storage, () => !_isDisposed);
    }

    public bool IsRunning => _running.Count > 0;

    /// <summary>Starts the steps that are durable, and are not running yet.</summary>
    public void Continue()
    {
        var (log, committed) = (_room.TableLog, _room.Committed.Tables);
        foreach (var draft in log.Drafts)
        {
            if (committed.Drafts.Contains(draft) && _running.Add(draft.Id))
                RunAsync(draft.Id, WriteAsync(draft), onFailure: current => current.WithAbandoned(draft)).PipeTo(_actor);
        }

        if (log.Garbage.IsEmpty || _running.Contains(Removal))
            return;

        // The draft of a room that was deleted becomes garbage while it is still being written.
        TableRun[] garbage = [.. log.Garbage.Where(run => committed.Garbage.Contains(run) && !_running.Contains(run.Id)).Take(MaxRemovals)];
        if (garbage.Length > 0 && _running.Add(Removal))
            RunAsync(Removal, RemoveAsync(garbage), onFailure: current => current).PipeTo(_actor);
    }

    /// <summary>Applies a step. The record must be written afterwards, which plans the next steps, or fails for an actor that was replaced.</summary>
    public void End(Ended ended)
    {
        _running.Remove(ended.Step);
        _room.TableLog = ended.Change(_room.TableLog);
    }

    public void Dispose() => _isDisposed = true;

    private async Task<Func<TableLog, TableLog>> WriteAsync(RunDraft draft)
    {
        var (segments, bytes) = await _runs.WriteAsync(draft).ConfigureAwait(false);
        return log => log.WithWritten(draft, segments, bytes);
    }

    private async Task<Func<TableLog, TableLog>> RemoveAsync(TableRun[] garbage)
    {
        await _runs.RemoveAsync(garbage).ConfigureAwait(false);
        return log => log.WithRemoved(garbage);
    }

    private async Task<Ended> RunAsync(string step, Task<Func<TableLog, TableLog>> work, Func<TableLog, TableLog> onFailure)
    {
        try
        {
            return new Ended(step, await work.ConfigureAwait(false));
        }
        catch (InvalidDataException loss)
        {
            return new Ended(step, onFailure, loss.Message);
        }
        catch (Exception failure)
        {
            if (failure is not RoomReplacedException && !_isDisposed)
            {
                _context.Monitor.Failed(_room.Type, _room.Key.Id, "tables", $"{failure.Message} No row is lost, and it is tried again.");
                await _context.Clock.DelayAsync(RetryDelay).ConfigureAwait(false);
            }

            return new Ended(step, onFailure);
        }
    }
}
