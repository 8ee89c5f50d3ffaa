using ClusterActors.Actors.Worker;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Holds the broadcasts for a connection until its hub has accepted it. Thread-safe.</summary>
/// <remarks>
/// A rejected client may reconnect again and again, and would otherwise get the broadcasts of each attempt. Some hubs stay in
/// <c>OnConnectedAsync</c> for as long as their client is connected, so the wait is limited. A message for the connection or its user
/// waits only if it would overtake a broadcast.
/// </remarks>
/// <param name="write">Starts to write a message. It must not block or throw.</param>
internal sealed class EarlyMessages(Action<ExchangeMessage> write)
{
    private const int MaxBytes = 64 * 1024;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private List<(ExchangeMessage Message, bool IsBroadcast)>? _held = [];
    private int _bytes;

    /// <summary>Takes a message, unless it can be written now.</summary>
    public bool TryHold(ExchangeMessage message, bool isBroadcast)
    {
        lock (_lock)
        {
            if (_held is null || (_held.Count == 0 && !isBroadcast))
                return false;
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
            _held = null;
            held?.ForEach(each => write(each.Message));
        }
    }

    /// <summary>Drops the held broadcasts of a connection that is about to close, and writes its other messages.</summary>
    public void Reject()
    {
        lock (_lock)
        {
            var addressed = _held?.FindAll(each => !each.IsBroadcast);
            _held?.Clear();
            addressed?.ForEach(each => write(each.Message));
        }
    }

    private async Task ReleaseLaterAsync()
    {
        await Task.Delay(MaxDelay).ConfigureAwait(false);
        Release();
    }
}
