using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Exchange;

/// <summary>A request in an <see cref="ExchangeQueue"/>.</summary>
internal abstract class QueuedExchange
{
    /// <summary>Whether the request timed out or was dropped after it was sent. It occupies the window until its reply arrives.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Builds the request that is sent now.</summary>
    public abstract ExchangeRequest ToRequest(TimeSpan now);
}

/// <summary>A request whose caller waits for the reply. It is sent at most once.</summary>
/// <param name="request">The request.</param>
/// <param name="due">When it times out.</param>
/// <param name="waiter">Receives the reply.</param>
internal sealed class QueuedQuestion(ExchangeRequest request, TimeSpan due, IExchangeWaiter waiter) : QueuedExchange
{
    /// <summary>When the question times out.</summary>
    public TimeSpan Due => due;

    /// <summary>Receives the reply.</summary>
    public IExchangeWaiter Waiter => waiter;

    /// <summary>Size of the content.</summary>
    public int Bytes => request.Content.Length;

    /// <inheritdoc/>
    public override ExchangeRequest ToRequest(TimeSpan now) => request;
}

/// <summary>A request that is resent on each new link until the peer confirms it. The peer detects duplicates by the number.</summary>
internal abstract class NumberedExchange : QueuedExchange
{
    /// <summary>Position in the stream.</summary>
    public long Number { get; set; }

    /// <summary>When its first message was queued.</summary>
    public TimeSpan FirstAt { get; set; }

    /// <summary>When its last message was queued.</summary>
    public TimeSpan LastAt { get; set; }

    /// <summary>Whether it has been written to a link.</summary>
    public bool WasSent { get; set; }

    /// <summary>How many application messages it carries.</summary>
    public abstract int Count { get; }

    /// <summary>Approximate memory use, in bytes.</summary>
    public abstract int Weight { get; }

    /// <summary>Stops counting its messages against their senders' budget. May be called more than once.</summary>
    public abstract void Release();

    /// <summary>Copies it for another queue. The copy does not count against a budget.</summary>
    public abstract NumberedExchange Copy();
}

/// <summary>A notice that stands in for all dropped requests up to its number.</summary>
internal abstract class GapNotice : NumberedExchange
{
    /// <inheritdoc/>
    public sealed override int Count => 0;

    /// <inheritdoc/>
    public sealed override int Weight => 0;

    /// <summary>Records what a dropped request carried; <see langword="null"/> if that is unknown.</summary>
    public abstract void Include(NumberedExchange? dropped);

    /// <inheritdoc/>
    public sealed override void Release()
    {
    }
}

/// <summary>One message of <see cref="IBusinessHost.TellWorkers"/> or <see cref="IBusinessHost.SendToFleet"/> for one peer.</summary>
internal sealed class QueuedBroadcast : NumberedExchange
{
    private readonly ExchangeRequest _request;
    private Delivery? _delivery;

    /// <param name="request">The request.</param>
    /// <param name="delivery">Held until <see cref="Release"/>.</param>
    public QueuedBroadcast(ExchangeRequest request, Delivery? delivery)
    {
        (_request, _delivery) = (request, delivery);
        delivery?.Hold();
    }

    /// <summary>Whether it is for the peer's clients, and not for its handler.</summary>
    public bool IsForClients => _request.Use == ExchangeUse.Clients;

    /// <inheritdoc/>
    public override int Count => 1;

    /// <inheritdoc/>
    public override int Weight => SendBudget.WeightOf(_request.Content.Length);

    /// <inheritdoc/>
    public override ExchangeRequest ToRequest(TimeSpan now) => _request;

    /// <inheritdoc/>
    public override void Release()
    {
        _delivery?.Release();
        _delivery = null;
    }

    /// <inheritdoc/>
    public override NumberedExchange Copy() => new QueuedBroadcast(_request, null);
}

/// <summary>Tells a peer that it has missed broadcasts.</summary>
internal sealed class BroadcastGapNotice : GapNotice
{
    // When the newest missing message for all clients was queued.
    private TimeSpan? _forClientsAt;

    /// <inheritdoc/>
    public override ExchangeRequest ToRequest(TimeSpan now) =>
        new(false, default) { Use = ExchangeUse.Gap, MissedAge = (long?)(now - _forClientsAt)?.TotalMilliseconds };

    /// <inheritdoc/>
    public override void Include(NumberedExchange? dropped)
    {
        _forClientsAt = dropped switch
        {
            QueuedBroadcast { IsForClients: true } => dropped.LastAt,
            BroadcastGapNotice notice => notice._forClientsAt ?? _forClientsAt,
            _ => _forClientsAt,
        };
    }

    /// <inheritdoc/>
    public override NumberedExchange Copy() => new BroadcastGapNotice { _forClientsAt = _forClientsAt };
}

/// <summary>Passes a reply to a callback.</summary>
internal sealed class CallbackWaiter(Action<ExchangeReply> callback) : IExchangeWaiter
{
    /// <inheritdoc/>
    public void OnReply(ExchangeReply reply) => callback(reply);
}
