using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace ClusterActors.Rooms.Http;

/// <summary>Passes a response's body on, except that of a status 500 after a refusal. That response does not start, so the refusal can replace it.</summary>
/// <remarks>It is in place from the start of a request, because middleware that compresses or logs a body keeps the stream that it has found.</remarks>
internal sealed class ReplaceableBody(IHttpResponseBodyFeature inner, RequestOutcome outcome) : Stream, IHttpResponseBodyFeature
{
    private PipeWriter? _lateWriter;
    private bool _hasOwnReply;

    public Stream Stream => this;

    public PipeWriter Writer => outcome.Refusal is null ? inner.Writer : _lateWriter ??= PipeWriter.Create(this, new(leaveOpen: true));

    public override bool CanRead => inner.Stream.CanRead;

    public override bool CanSeek => inner.Stream.CanSeek;

    public override bool CanWrite => inner.Stream.CanWrite;

    public override long Length => inner.Stream.Length;

    public override long Position
    {
        get => inner.Stream.Position;
        set => inner.Stream.Position = value;
    }

    /// <summary>Whether the request has a refusal, and the application has given no reply to it that stands.</summary>
    public bool NeedsRefusal() => outcome.TryOverrule() || (outcome.IsCutShort && !_hasOwnReply);

    /// <summary>Writes what the application has left in the writer, as the server would at the end of the request.</summary>
    public async ValueTask DrainAsync()
    {
        if (_lateWriter is { UnflushedBytes: > 0 })
            await _lateWriter.FlushAsync().ConfigureAwait(false);
    }

    public void DisableBuffering() => inner.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) =>
        outcome.TryOverrule() ? Task.CompletedTask : inner.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        TryPass() ? inner.SendFileAsync(path, offset, count, cancellationToken) : Task.CompletedTask;

    public async Task CompleteAsync()
    {
        await DrainAsync().ConfigureAwait(false);
        if (!TryPass())
            return;
        await inner.CompleteAsync().ConfigureAwait(false);
        outcome.IsCompleted = true;
    }

    public override void Flush()
    {
        if (!outcome.TryOverrule())
            inner.Stream.Flush();
    }

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        outcome.TryOverrule() ? Task.CompletedTask : inner.Stream.FlushAsync(cancellationToken);

    public override void Write(byte[] buffer, int offset, int count)
    {
        if (TryPass())
            inner.Stream.Write(buffer, offset, count);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        TryPass() ? inner.Stream.WriteAsync(buffer, cancellationToken) : default;

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // The base class would write synchronously, which Kestrel forbids.
    public override IAsyncResult BeginWrite(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(WriteAsync(buffer, offset, count, CancellationToken.None), callback, state);

    public override void EndWrite(IAsyncResult asyncResult) => TaskToAsyncResult.End(asyncResult);

    public override int Read(byte[] buffer, int offset, int count) => inner.Stream.Read(buffer, offset, count);

    public override long Seek(long offset, SeekOrigin origin) => inner.Stream.Seek(offset, origin);

    public override void SetLength(long value) => inner.Stream.SetLength(value);

    private bool TryPass()
    {
        _hasOwnReply |= outcome.Refusal is not null;
        return !outcome.TryOverrule();
    }
}
