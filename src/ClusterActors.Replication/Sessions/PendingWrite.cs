using System.Buffers;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Replication.Sessions;

/// <summary>A client's pending write and its outcome. The client is read again when all its writes have completed.</summary>
/// <param name="deferral">The deferred reply.</param>
/// <param name="kind">The message kind of the request and its reply.</param>
/// <param name="seq">The request's mark, if any.</param>
internal sealed class PendingWrite(IDeferral deferral, MessageKind kind, byte[]? seq) : IDataWaiter
{
    public const string NoEntry = "there is no entry of this key";

    private DataOutcome _outcome;
    private int _completed;

    public MessageKind Kind { get; } = kind;

    /// <inheritdoc/>
    public void Told(in DataOutcome outcome)
    {
        // Only the first outcome counts: there is one reply, and the client may have moved on to its next messages.
        if (Interlocked.Exchange(ref _completed, 1) == 1)
            return;
        _outcome = outcome;
        deferral.Done();
    }

    /// <summary>Writes the reply. Call it after the write has completed.</summary>
    public void WriteReply(IBufferWriter<byte> writer)
    {
        var mark = DataMark.Of(seq);
        switch (_outcome.Result)
        {
            case DataResult.Written:
                DataReplyWriter.WriteWritten(writer, mark, _outcome.Version!.Value, _outcome.Acks);
                break;
            case DataResult.NotFound:
                DataReplyWriter.WriteFailed(writer, mark, DataCode.NotFound, NoEntry);
                break;
            case DataResult.Conflict:
                DataReplyWriter.WriteConflict(writer, mark, _outcome.Version);
                break;
            default:
                DataReplyWriter.WriteFailed(writer, mark, _outcome.Refusal!.Code, _outcome.Refusal.Msg);
                break;
        }
    }
}

/// <summary>A per-thread buffer for building one reply at a time.</summary>
internal static class ReplyBuffer
{
    // A buffer that grew for a large value is not reused.
    private const int MaxRetainedBytes = 64 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _threadBuffer;

    /// <summary>The buffer of the calling thread, empty.</summary>
    public static ArrayBufferWriter<byte> Rent()
    {
        if (_threadBuffer is { Capacity: <= MaxRetainedBytes } buffer)
        {
            buffer.ResetWrittenCount();
            return buffer;
        }

        return _threadBuffer = new ArrayBufferWriter<byte>(256);
    }
}
