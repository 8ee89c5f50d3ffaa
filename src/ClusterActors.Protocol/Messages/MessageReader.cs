using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads the payload of a text message of a link (PROTOCOL.md sections 3 and 4).</summary>
internal static class MessageReader
{
    /// <summary>Reads one message.</summary>
    /// <param name="payload">Payload of a text frame.</param>
    /// <param name="message">The message, if it is valid and its action is known.</param>
    /// <param name="refusal">
    /// Otherwise the reply to send: <see cref="FailureCode.BadRequest"/> naming parameter, value and what is allowed, or
    /// <see cref="FailureCode.UnknownAction"/> naming the action; with the <c>seq</c> of the message if that can be read.
    /// <see langword="null"/> if the invalid message is itself a reply, because replies are never answered.
    /// </param>
    public static bool TryRead(ReadOnlySpan<byte> payload, out Message? message, out Reply? refusal) =>
        Read(payload, isHead: false, out message, out refusal);

    /// <summary>Reads the parameter line that precedes the content of a binary message (section 4.11).</summary>
    internal static bool TryReadHead(ReadOnlySpan<byte> line, out Message? message, out Reply? refusal) =>
        Read(line, isHead: true, out message, out refusal);

    /// <summary>Reads one message. One with an action in <paramref name="featureActions"/> becomes a <see cref="FeatureRequest"/>.</summary>
    internal static bool TryReadWith(ReadOnlySpan<byte> payload, ICollection<int> featureActions, out Message? message, out Reply? refusal) =>
        Read(payload, isHead: false, out message, out refusal, featureActions);

    private static bool Read(ReadOnlySpan<byte> payload, bool isHead, out Message? message, out Reply? refusal, ICollection<int>? featureActions = null)
    {
        message = null;
        var report = new ReportReader();
        var (code, reason) = (FailureCode.BadRequest, ParseEnvelope(payload, ref report, out var envelope, out var wrongValue));
        if (reason is null)
        {
            (message, reason) = envelope.Action switch
            {
                1 => wrongValue is null ? (new ReportMessage(report.ToReport()), null) : (null, wrongValue),
                ExchangeRequest.Action => ExchangeCodec.Read(payload, isHead),
                var action when AuthorityNote.Knows(action) => ReadParameters(payload, values => new AuthorityNote((int)action) { Values = values }),
                1000 or 2000 => ReadReply(payload, envelope.Action == 2000),
                var action => ReadRequest(action, payload),
            };
            if (message is null && reason is null && envelope.Action is <= int.MaxValue and var feature && featureActions?.Contains((int)feature) == true)
                (message, reason) = ReadParameters(payload, values => new FeatureRequest((int)feature, values));
            if (message is null && reason is null)
                (code, reason) = (FailureCode.UnknownAction, $"action {envelope.Action} is not known here");
        }

        refusal = message is null && !envelope.IsReply ? Reply.Failed(code, reason!) with { Seq = envelope.Seq } : null;
        if (message is not null && envelope.Seq is not null)
            message = message with { Seq = envelope.Seq };
        return message is not null;
    }

    /// <summary>
    /// Checks the syntax and reads action and seq where possible. Parses a report in the same pass, because almost all
    /// messages that a manager reads are reports.
    /// </summary>
    /// <param name="payload">The message.</param>
    /// <param name="report">Receives the parameters while the message may be a report.</param>
    /// <param name="envelope">Action and seq.</param>
    /// <param name="wrongValue">The first error in a report value. Relevant only if the syntax is valid.</param>
    /// <returns>The syntax error, if any.</returns>
    private static string? ParseEnvelope(
        ReadOnlySpan<byte> payload, ref ReportReader report, out MessageEnvelope envelope, out string? wrongValue)
    {
        var reader = new ParameterReader(payload);
        envelope = new MessageEnvelope();
        wrongValue = null;
        while (reader.TryRead(out var name, out var value))
        {
            if (!envelope.TryTake(name, value) && envelope.MayBeReport && wrongValue is null)
                _ = reader.HasEscapes ? TakeDecoded(ref report, name, value, out wrongValue) : report.TryTake(name, value, out wrongValue);
        }

        if (reader.Error is null)
            return envelope.Reason;
        envelope = MessageEnvelope.FindIn(payload);
        return reader.Error;
    }

    private static bool TakeDecoded(
        ref ReportReader report, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, out string? wrongValue)
    {
        var scratch = ArrayPool<byte>.Shared.Rent(value.Length);
        var taken = report.TryTake(name, PercentCoding.Decode(value, scratch), out wrongValue);
        ArrayPool<byte>.Shared.Return(scratch);
        return taken;
    }

    /// <summary>Returns the request or an error, and neither if the action is unknown.</summary>
    private static (Message? Message, string? Reason) ReadRequest(long action, ReadOnlySpan<byte> payload)
    {
        var given = new RequestReader(payload);
        var request = action switch
        {
            0 => AllocateRequest.Read(ref given),
            6 => AuthorityReader.ReadMove(ref given),
            9 => new ViewRequest { Events = given.Int32("events", max: FleetEvent.MaxEvents) ?? 0 },
            48 => RegisterRequest.Read(ref given),
            70 => ClusterAddresses.ReadQuery(ref given),
            71 => AuthorityReader.ReadForce(ref given),
            72 => new ReadmitRequest { By = given.Name("by") },
            73 => given.Name("origin") is { } origin ? new WorkersRequest(origin) : given.Refuse("action 73 needs origin (the local store)"),
            AuthenticateRequest.Action => AuthenticateRequest.Read(ref given),
            BackupStreamRequest.Action => BackupStreamRequest.Read(ref given),
            Partitions.PlacementRequest.Action => Partitions.PlacementRequest.Read(ref given),
            Partitions.RefreshRequest.Action => new Partitions.RefreshRequest(given.Name("by")),
            Partitions.HoldRequest.Action => given.Name("import") is { } import
                ? new Partitions.HoldRequest(import, given.Name("by"), given.Flag("end") ?? false, given.Flag("partial") ?? false)
                : given.Refuse("action 85 needs import (the id of the import)"),
            Reloading.ReloadRequest.Action => new Reloading.ReloadRequest { IsDryRun = given.Flag("dryRun") ?? false, By = given.Name("by") },
            Rooms.RoomsRequest.Action => Rooms.RoomsRequest.Read(ref given),
            Rooms.JobsRequest.Action => Rooms.JobsRequest.Read(ref given),
            Rooms.ProjectionsRequest.Action => Rooms.ProjectionsRequest.Read(ref given),
            Activity.ActivityRequest.Action => Activity.ActivityRequest.Read(ref given),
            VoterChangeRequest.Action => VoterChangeRequest.Read(ref given),
            _ when CommandReader.Knows(action) => CommandReader.Read(action, ref given),
            _ => Inventory.InventoryRequest.Read(action, ref given),
        };
        return given.Error is null ? (request, null) : (null, given.Error);
    }

    private static (Message? Message, string? Reason) ReadParameters(ReadOnlySpan<byte> payload, Func<List<Parameter>, Message> create)
    {
        var values = new List<Parameter>();
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("action"u8) || name.SequenceEqual("seq"u8))
                continue;
            if (!Utf8.IsValid(name))
                return (null, $"the name {Wording.Quote(name)} must be UTF-8");
            var key = Encoding.UTF8.GetString(name);
            if (PercentCoding.DecodeText(value) is not { } text)
                return (null, $"{Wording.WithoutControls(key)} {Wording.Quote(value)} must be UTF-8");
            values.Add(new Parameter(key, text));
        }

        return (create(values), null);
    }

    private static (Message? Message, string? Reason) ReadReply(ReadOnlySpan<byte> payload, bool failed)
    {
        string? code = null, msg = null;
        var values = new List<Parameter>();
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("action"u8) || name.SequenceEqual("seq"u8))
                continue;
            if (!Utf8.IsValid(name) || PercentCoding.DecodeText(value) is not { } text)
                return (null, $"{Wording.Quote(name)} is not UTF-8");
            var key = Encoding.UTF8.GetString(name);
            if (failed && key == "code")
                code = text;
            else if (failed && key == "msg")
                msg = text;
            else
                values.Add(new Parameter(key, text));
        }

        // A failure without a code counts as an internal error.
        return failed
            ? (Reply.Failed(code ?? FailureCode.Internal, msg ?? "", values), null)
            : (Reply.Done(values), null);
    }
}

/// <summary>A text message of a link, one record per action (PROTOCOL.md sections 3 and 4).</summary>
internal abstract record Message
{
    /// <summary>Longest <see cref="Seq"/> in characters.</summary>
    public const int MaxSeqLength = 32;

    /// <summary>Parameter <c>seq</c>: the request id, which the reply repeats; at most 32 characters.</summary>
    public string? Seq { get; init; }
}

/// <summary>A request whose action a feature has registered. The feature checks the parameters itself.</summary>
/// <param name="Action">Parameter <c>action</c>.</param>
/// <param name="Values">All parameters except <c>action</c> and <c>seq</c>.</param>
internal sealed record FeatureRequest(int Action, IReadOnlyList<Parameter> Values) : Message;

/// <summary>Receives the parameters of a report, independent of the output format.</summary>
internal interface IReportSink
{
    void Number(ReadOnlySpan<byte> name, long value);

    void Percent(ReadOnlySpan<byte> name, double value);

    void Text(ReadOnlySpan<byte> name, string value);

    void Numbers(ReadOnlySpan<byte> name, IReadOnlyList<int> values);

    void Texts(ReadOnlySpan<byte> name, IReadOnlyList<string> values);

    void Objects<T>(ReadOnlySpan<byte> name, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers);
}
