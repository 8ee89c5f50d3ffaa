using ClusterActors.Actors.Worker;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Holds the broadcasts for a connection until its hub has accepted it. Thread-safe.</summary>
/// <remarks>
/// A rejected client may reconnect again and again, and would otherwise get the broadcasts of each attempt. Some hubs stay in
/// <c>OnConnectedAsync</c> for as long as their client is connected, so the wait is limited. A message for the connection or its user
/// waits only if it would overtake a broadcast, and it is written even if the hub rejects the connection.
/// </remarks>
/// <param name="write">Starts to write a message. It must not block or throw.</param>
internal sealed class EarlyMessages(Action<ExchangeMessage> write)
{
    private const int MaxBytes = 64 * 1024;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private List<(ExchangeMessage Message, bool IsBroadcast)>? _held = [];
    private int _bytes;
    private bool _isRejected;
    private Hub? _hub;

    /// <summary>Whether a message for the connection would have to wait.</summary>
    public bool IsHolding
    {
        get
        {
            lock (_lock)
                return _held is [_, ..];
        }
    }

    /// <summary>Notes the hub whose <c>OnConnectedAsync</c> runs. It is forgotten at <see cref="Release"/> or <see cref="Reject"/>.</summary>
    public void Attach(Hub hub)
    {
        lock (_lock)
            _hub = hub;
    }

    /// <summary>Takes a message, unless it can be written now.</summary>
    public bool TryHold(ExchangeMessage message, bool isBroadcast)
    {
        lock (_lock)
        {
            if (_isRejected)
                return isBroadcast;
            if (_held is null || (_held.Count == 0 && !isBroadcast))
                return false;
            if (!isBroadcast && _hub is { Context: not AbortObserver })
                _hub.Context = new AbortObserver(_hub.Context, Reject);
            _held.Add((message, isBroadcast));
            _bytes += message.Payload.Length;
            if (_bytes > MaxBytes)
                Release();
            else if (_held.Count == 1)
                _ = ReleaseLaterAsync();
            return true;
        }
    }

    /// <summary>Ends the wait. It writes under the lock, so that no later message overtakes these.</summary>
    public void Release()
    {
        lock (_lock)
        {
            var held = _held;
            (_held, _hub) = (null, null);
            held?.ForEach(each => write(each.Message));
        }
    }

    /// <summary>Drops the held and all later broadcasts of a connection that is about to close, and writes its other messages.</summary>
    public void Reject()
    {
        lock (_lock)
        {
            var addressed = _held?.FindAll(each => !each.IsBroadcast);
            (_held, _hub, _isRejected) = (null, null, true);
            addressed?.ForEach(each => write(each.Message));
        }
    }

    private async Task ReleaseLaterAsync()
    {
        await Task.Delay(MaxDelay).ConfigureAwait(false);
        Release();
    }
}
