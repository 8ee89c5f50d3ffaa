using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Calls a handler that <see cref="IDeferringHandler.PostponesWhatBlocks"/> on the event loop. A message that it postpones goes to
/// the client's worker thread, together with the rest of its batch.
/// </summary>
internal sealed class PostponingDispatcher(ClientHandle client) : BlockingDispatcher(client)
{
    /// <inheritdoc/>
    public override bool Receive(MessageKind kind, ReadOnlySpan<byte> payload) =>
        (!IsBusy && !Client.IsOutputHigh && Current.TryHandleInPlace(new ClientMessage(kind, payload), Connection.Output)) || base.Receive(kind, payload);

    /// <inheritdoc/>
    public override void EndRead()
    {
        if (!Current.IsInPlace)
        {
            base.EndRead();
            return;
        }

        HandlerRound.OfThisThread.Include(Context, Connection);
        MarkHandling();
        Current.EndInPlace();
        Resume();
    }

    /// <inheritdoc/>
    protected override ClientBatch CreateBatch() => new(Client, this, startsOnLoop: true);

    /// <inheritdoc/>
    protected override void Start(ClientBatch batch)
    {
        if (!batch.IsOnLoop)
        {
            base.Start(batch);
            return;
        }

        // The results are collected in a later run, so that the stack does not grow with the number of batches.
        HandlerRound.OfThisThread.Include(Context, Connection);
        if (batch.Handle())
            Wake();
    }

    /// <summary>Calls <see cref="IDeferringHandler.OnRoundEnd"/> after each round of an event loop in which the handler ran there.</summary>
    private sealed class HandlerRound : IRoundEnd
    {
        [ThreadStatic]
        private static HandlerRound? _ofThisThread;

        private ClientContext? _context;

        public static HandlerRound OfThisThread => _ofThisThread ??= new HandlerRound();

        public void Include(ClientContext context, Connection connection)
        {
            if (_context is not null)
                return;
            _context = context;
            connection.AtRoundEnd(this);
        }

        public void RoundEnded()
        {
            var (context, clean) = (_context!, SavedContext.Capture());
            _context = null;
            try
            {
                ((IDeferringHandler)context.Handler).OnRoundEnd();
            }
            catch (Exception failure)
            {
                context.Failures.Round(failure);
            }

            clean.Restore();
        }
    }
}
