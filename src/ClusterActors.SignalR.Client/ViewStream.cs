using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Applies the patches of a view as they arrive. The reader gets the view as it is when it asks.</summary>
internal sealed class ViewStream<TView>(HubConnection connection, string method, object?[] args, LiveOptions options) : LiveStream(connection, options)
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
                view = _unread.Read<TView>(Options.Json);
                _unread = null;
            }

            yield return view;
        }
    }

    protected override IAsyncEnumerable<object?> Open(CancellationToken close)
    {
        _document = new();
        return Connection.StreamAsyncCore<object?>(method, args, close);
    }

    protected override bool TryReceive(object? item)
    {
        lock (_gate)
        {
            var hasNotice = _unread is not null;
            _unread = null;
            _document.Apply(item);
            _unread = _document;
            if (!hasNotice)
                Enqueue(this);
            return true;
        }
    }
}
