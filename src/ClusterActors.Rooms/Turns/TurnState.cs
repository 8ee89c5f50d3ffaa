using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Turns;

/// <summary>Decides what one turn stores of the state. A change in place counts as a save, or fails a turn that must not save (R5).</summary>
/// <remarks>The room's object keeps the snapshot from one completed turn to the next, so a turn serializes a mutable state at most once.</remarks>
internal readonly struct TurnState
{
    private readonly RoomTurn _turn;
    private readonly StateFormat _format;
    private readonly StateSnapshot? _before;

    /// <summary>Notes the state before the room's code runs.</summary>
    public TurnState(RoomTurn turn, StateFormat format)
    {
        _turn = turn;
        _format = format;
        _before = turn.Object.Snapshot is { } kept && kept.Check == format.Changes ? kept : format.Changes?.Take(turn.Room!.BoxedState, turn.Record.State);
        turn.Object.Snapshot = null;
    }

    /// <summary>Returns the JSON to store after the room's code has run; <see langword="null"/> if there is none.</summary>
    /// <exception cref="RefusedException">The state cannot be saved, or the turn must not change it.</exception>
    public byte[]? End()
    {
        if (_turn.Deletes)
            return null;
        var state = _turn.Room!.BoxedState;
        if (!_turn.Saves && _before?.Trail?.Matches(state) == true)
        {
            _turn.Object.Snapshot = _before;
            return null;
        }

        if (!_turn.Saves && !HasChanged(state))
        {
            _turn.Object.Snapshot = _before?.Check.Keep(state, _before.Json, _before);
            return null;
        }

        var json = _format.Write(state, _turn.Layout, _format.Changes is null ? null : _turn.Object.Shared);
        _turn.Object.Snapshot = _turn.Layout is null ? _format.Changes?.Keep(state, json, _before) : null;
        return json;
    }

    private bool HasChanged(object state)
    {
        if (_before is not { Check: var check })
            return false;
        var after = check.Take(state, _before.Json);
        if (!check.Differs(_before, after))
            return false;
        var reader = _turn.Kind == TurnKind.View ? $"The view of {_turn.Key}"
            : _turn.IsQuery ? $"The query {_turn.Name}"
            : _turn.Access is { HasOnlyAsked: true } ? "Allows"
            : null;
        if (reader is null)
            return true;
        var member = check.FindMember(_before, after) ?? "State";
        throw new RefusedException(
            RoomStatus.Failed, $"{reader} has changed {member} in place, and that is undone. Work on a copy, or make the change in a call.");
    }
}
