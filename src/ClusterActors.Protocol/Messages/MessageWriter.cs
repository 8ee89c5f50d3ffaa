using System.Buffers;
using System.Text.Json;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Protocol.Messages;

/// <summary>Writes messages as payloads of text frames (PROTOCOL.md sections 3 and 4): <c>action</c>, <c>seq</c>, then the rest.</summary>
internal static class MessageWriter
{
    /// <summary>Writes any message.</summary>
    /// <exception cref="ArgumentException">The <c>seq</c> exceeds 32 characters, the message type is unknown, or a note's
    /// action is not 49 or 60-69.</exception>
    public static void Write(IBufferWriter<byte> writer, Message message)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(message);
        switch (message)
        {
            case ReportMessage report:
                WriteReport(writer, report.Report, report.Seq);
                break;
            case AllocateRequest allocate:
                WriteAllocate(writer, allocate);
                break;
            case ViewRequest view:
                Begin(writer, 9, view.Seq).AddIfAny("events"u8, view.Events > 0 ? view.Events : null);
                break;
            case ClusterQuery query:
                ClusterAddresses.WriteQuery(Begin(writer, 70, query.Seq), query);
                break;
            case RegisterRequest register:
                register.Write(Begin(writer, 48, register.Seq));
                break;
            case WorkersRequest workers:
                Begin(writer, 73, workers.Seq).Add("origin"u8, workers.Origin);
                break;
            case Partitions.PlacementRequest placement:
                Begin(writer, Partitions.PlacementRequest.Action, placement.Seq).Add("report"u8, placement.Report);
                break;
            case Inventory.InventoryRequest inventory:
                inventory.Write(Begin(writer, inventory.Action, inventory.Seq));
                break;
            case CommandRequest command:
                CommandWriter.Write(Begin(writer, CommandWriter.ActionOf(command.Command), command.Seq), command);
                break;
            case BackupStreamRequest stream:
                stream.Write(Begin(writer, BackupStreamRequest.Action, stream.Seq));
                break;
            case Rooms.RoomsRequest rooms:
                rooms.Write(Begin(writer, Rooms.RoomsRequest.Action, rooms.Seq));
                break;
            case Rooms.JobsRequest jobs:
                jobs.Write(Begin(writer, Rooms.JobsRequest.Action, jobs.Seq));
                break;
            case Rooms.ProjectionsRequest projections:
                projections.Write(Begin(writer, Rooms.ProjectionsRequest.Action, projections.Seq));
                break;
            case Activity.ActivityRequest activity:
                activity.Write(Begin(writer, Activity.ActivityRequest.Action, activity.Seq));
                break;
            case AuthenticateRequest authenticate:
                authenticate.Write(Begin(writer, AuthenticateRequest.Action, authenticate.Seq));
                break;
            case Partitions.RefreshRequest refresh:
                Begin(writer, Partitions.RefreshRequest.Action, refresh.Seq).AddIfAny("by"u8, refresh.By);
                break;
            case Partitions.HoldRequest hold:
                var parameters = Begin(writer, Partitions.HoldRequest.Action, hold.Seq);
                parameters.Add("import"u8, hold.Import);
                parameters.AddIfAny("by"u8, hold.By);
                parameters.AddIfAny("end"u8, hold.Ends ? "1" : null);
                parameters.AddIfAny("partial"u8, hold.IsPartial ? "1" : null);
                break;
            case Reloading.ReloadRequest reload:
                reload.Write(Begin(writer, Reloading.ReloadRequest.Action, reload.Seq));
                break;
            case AuthorityNote note:
                WriteNote(writer, note);
                break;
            case AuthorityMove move:
                AuthorityWriter.Write(Begin(writer, 6, move.Seq), move);
                break;
            case ForceAuthorityRequest force:
                AuthorityWriter.Write(Begin(writer, 71, force.Seq), force);
                break;
            case VoterChangeRequest change:
                change.Write(Begin(writer, VoterChangeRequest.Action, change.Seq));
                break;
            case ReadmitRequest readmit:
                Begin(writer, 72, readmit.Seq).AddIfAny("by"u8, readmit.By);
                break;
            case FeatureRequest feature:
                WriteValues(Begin(writer, feature.Action, feature.Seq), feature.Values);
                break;
            case Reply reply:
                WriteReply(writer, reply);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} has no wire format.", nameof(message));
        }
    }

    /// <summary>Writes a report: first the parameters that every server knows, then any others.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="report">What to report.</param>
    /// <param name="seq">The request id, if any.</param>
    /// <param name="firstRowOnly">Leaves out what existing CshBBrain managers do not know (PROTOCOL.md section 5).</param>
    public static void WriteReport(IBufferWriter<byte> writer, ServerReport report, string? seq = null, bool firstRowOnly = false)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(report);
        var sink = new ParameterSink(Begin(writer, 1, seq));
        ReportFields.WriteFirstRow(report, ref sink);
        if (firstRowOnly)
            return;
        ReportFields.WriteIdentity(report, ref sink);
        ReportFields.WriteRest(report, ref sink);
    }

    private static void WriteAllocate(IBufferWriter<byte> writer, AllocateRequest request)
    {
        var parameters = Begin(writer, 0, request.Seq);
        parameters.AddIfAny("key"u8, request.Key);
        if (request.Explain)
            parameters.Add("explain"u8, 1);
        parameters.AddIfAny("origin"u8, request.Origin);
        parameters.AddIfAny("avoid"u8, request.Avoid?.Text);
        if (request.Secure)
            parameters.Add("secure"u8, 1);
    }

    private static void WriteReply(IBufferWriter<byte> writer, Reply reply)
    {
        var parameters = Begin(writer, reply.IsDone ? 1000 : 2000, reply.Seq);
        if (reply.Code is { } code)
        {
            parameters.Add("code"u8, code);
            parameters.Add("msg"u8, reply.Msg ?? "");
        }

        WriteValues(parameters, reply.Values);
    }

    private static void WriteNote(IBufferWriter<byte> writer, AuthorityNote note)
    {
        if (!AuthorityNote.Knows(note.Action))
            throw new ArgumentException(
                $"An AuthorityNote must have action {AuthorityNote.RegisterAction} or one from {AuthorityNote.FirstAction} to {AuthorityNote.LastAction}, "
                    + $"not {note.Action}.",
                nameof(note));
        WriteValues(Begin(writer, note.Action, note.Seq), note.Values);
    }

    private static void WriteValues(ParameterWriter parameters, IReadOnlyList<Parameter> values)
    {
        foreach (var (name, value) in values)
            parameters.Add(System.Text.Encoding.UTF8.GetBytes(name), value);
    }

    private static ParameterWriter Begin(IBufferWriter<byte> writer, long action, string? seq)
    {
        if (seq is { Length: > Message.MaxSeqLength })
            throw new ArgumentException($"The seq must have at most {Message.MaxSeqLength} characters, not {seq.Length}.", nameof(seq));
        var parameters = new ParameterWriter(writer);
        parameters.Add("action"u8, action);
        parameters.AddIfAny("seq"u8, seq);
        return parameters;
    }

    private ref struct ParameterSink(ParameterWriter parameters) : IReportSink
    {
        private ParameterWriter _parameters = parameters;

        public void Number(ReadOnlySpan<byte> name, long value) => _parameters.Add(name, value);

        public void Percent(ReadOnlySpan<byte> name, double value) => _parameters.AddDecimal(name, value);

        public void Text(ReadOnlySpan<byte> name, string value) => _parameters.Add(name, value);

        public void Numbers(ReadOnlySpan<byte> name, IReadOnlyList<int> values) => _parameters.AddList(name, values);

        public void Texts(ReadOnlySpan<byte> name, IReadOnlyList<string> values) => _parameters.AddList(name, values);

        public void Objects<T>(ReadOnlySpan<byte> name, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers) =>
            _parameters.Add(name, JsonArrays.Write(items, writeMembers));
    }
}

/// <summary>The action and optional seq of a message (PROTOCOL.md section 3).</summary>
internal struct MessageEnvelope()
{
    private const long LastAction = 999_999_999;

    private string? _error;

    /// <summary>The action, -1 while none was found.</summary>
    public long Action { get; private set; } = -1;

    /// <summary>The seq, if present and valid.</summary>
    public string? Seq { get; private set; }

    /// <summary>Whether the message is a report, or its action is not known yet.</summary>
    public readonly bool MayBeReport => Action is 1 or -1;

    /// <summary>Whether the message is a reply, which is never answered.</summary>
    public readonly bool IsReply => Action is 1000 or 2000;

    /// <summary>The error in action or seq, if any.</summary>
    public readonly string? Reason => _error ?? (Action < 0 ? "there is no action; every message must carry one" : null);

    /// <summary>Finds action and seq in a malformed message, so that it still gets a reply.</summary>
    public static MessageEnvelope FindIn(ReadOnlySpan<byte> payload)
    {
        var envelope = new MessageEnvelope();
        var position = 0;
        for (var i = 0; i < ParameterReader.MaxParameters; i++)
        {
            var status = ParameterReader.TrySplit(payload, ref position, out var name, out var value);
            if (status == ReadStatus.NeedMore)
                break;
            _ = envelope.TryTake(name, value);
        }

        return envelope;
    }

    /// <summary>Reads a parameter if it is action or seq, and returns whether it was.</summary>
    public bool TryTake(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.SequenceEqual("action"u8))
            TakeAction(value);
        else if (name.SequenceEqual("seq"u8))
            TakeSeq(value);
        else
            return false;
        return true;
    }

    private void TakeAction(ReadOnlySpan<byte> value)
    {
        if (Action >= 0)
            return;
        if (NumberReading.TryReadWhole(value, LastAction, out var action))
            Action = action;
        else
            _error ??= $"action {Wording.Quote(value)} must be a number from 0 to {LastAction}";
    }

    private void TakeSeq(ReadOnlySpan<byte> value)
    {
        if (Seq is not null)
            return;
        Seq = ReadSeq(value);
        if (Seq is null)
            _error ??= $"seq {Wording.Quote(value)} must be at most {Message.MaxSeqLength} characters of UTF-8";
    }

    private static string? ReadSeq(ReadOnlySpan<byte> value)
    {
        // A character takes at most nine bytes, as three escapes.
        if (value.Length > Message.MaxSeqLength * 9 || !PercentCoding.IsWellFormed(value))
            return null;
        var seq = PercentCoding.DecodeText(value);
        return seq is { Length: <= Message.MaxSeqLength } ? seq : null;
    }
}
