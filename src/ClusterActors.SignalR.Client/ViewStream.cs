using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ClusterActors.SignalR.Client;

/// <summary>Applies the patches of a view as they arrive. The reader gets the view as it is when it asks.</summary>
/// <param name="source">The hub method.</param>
/// <param name="options">The reader's options.</param>
/// <param name="progress">For a room object, whose items have versions.</param>
internal sealed class ViewStream<TView>(StreamSource source, LiveOptions options, ViewProgress? progress = null) : LiveStream(source, options)
{
    private readonly Lock _gate = new();
    private ViewDocument _document = new();

    // The document, if it is whole and has a change that the reader has not seen. The backlog then has a notice of it.
    private ViewDocument? _unread;

    public async IAsyncEnumerable<TView> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        await foreach (var _ in ReadBacklogAsync(cancel).ConfigureAwait(false))
        {
            TView view;
            lock (_gate)
            {
                if (_unread is null)
                    continue;
                view = _unread.Read<TView>(Json);
                _unread = null;
                progress?.NoteTaken();
            }

            yield return view;
            progress?.NoteHandled();
        }
    }

    protected override CancellationToken PrepareStream() => progress?.NoteStream() ?? default;

    protected override void NoteFailure() => progress?.NoteFailure();

    protected override IAsyncEnumerable<object?> Open(CancellationToken close)
    {
        _document = new();
        return Source.Open([], close);
    }

    protected override bool TryReceive(object? item)
    {
        if (progress is null)
        {
            Apply(item);
            return true;
        }

        // An empty patch only tells that the view has the version of a call.
        var patch = RoomWire.PatchOf((JsonElement)item!);
        var hasChanged = patch.ValueKind != JsonValueKind.Array || patch.GetArrayLength() > 0;
        lock (_gate)
        {
            if (hasChanged)
                Apply(patch);
            progress.NoteItem(RoomWire.VersionOf((JsonElement)item), hasChanged);
            return true;
        }
    }

    private void Apply(object? patch)
    {
        lock (_gate)
        {
            var hasNotice = _unread is not null;
            _unread = null;
            _document.Apply(patch);
            _unread = _document;
            if (!hasNotice)
                Enqueue(this);
        }
    }
}
