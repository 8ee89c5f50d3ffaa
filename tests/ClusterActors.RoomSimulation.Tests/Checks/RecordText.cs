using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Describes what a record holds beside its state, for the journal.</summary>
internal static class RecordText
{
    public static string Of(RoomRecord record)
    {
        var history = record.History;
        IEnumerable<string?> parts =
        [
            .. record.Alarms.Select(alarm => $"alarm {alarm.Key} at {alarm.Value.Due - MachineClock.Epoch} ms"),
            .. record.Jobs.Select(job => $"job {job.Key} in attempt {job.Value.Attempt}{(job.Value.IsSetAside ? " set aside" : "")}"),
            .. record.Relations.Outgoing.Select(call =>
                $"{(call.IsEnd ? "end" : call.IsSetAside ? "set-aside call" : "call")} {call.Stream & 0xFFFF:x4}/{call.Sequence} to {call.Id}"),
            .. record.Relations.Incoming.Select(stream => $"received {stream.Stream & 0xFFFF:x4}/{stream.Sequence}{(stream.EndedAt == 0 ? "" : " ended")}"),
            .. record.Unfinished.Keys.Select(turn => $"unfinished {turn}"),
            history.Last == 0 ? null : $"entries {history.First} to {history.Last}, in segments {history.Origin} to {history.Archived}",
            .. history.Garbage.Select(range => $"garbage {range.From} to {range.To}"),
            .. record.Tables.Runs.Select(run => $"rows {run.Id[..4]} in {run.Segments} segments"),
            .. record.Tables.Garbage.Select(run => $"{(run.Segments == 0 ? "unfinished" : "garbage")} rows {run.Id[..4]}"),
            record.Indexed is { } entry ? $"index entry {entry.Token & 0xFFFF:x4}" : null,
            record.Marker is { } marker ? $"marker {marker.Token & 0xFFFF:x4}" : null,
        ];
        return string.Concat(parts.OfType<string>().Select(part => $"; {part}"));
    }
}
