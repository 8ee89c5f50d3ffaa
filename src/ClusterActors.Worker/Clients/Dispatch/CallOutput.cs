namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// What one asynchronous call has sent to its own client. It tells a stream, which ends only when it is cancelled, from a call that waits
/// for something else. It flows with the call's execution context, because other code may send to the same client meanwhile.
/// </summary>
/// <remarks>The event loop reads it while the call writes it. A stale value only delays a decision by one grace period.</remarks>
internal sealed class CallOutput
{
    // A call may send an acknowledgement and a result, or many replies at once, and still have work to do.
    private const int StreamSends = 3;
    private const int StreamMilliseconds = 1000;

    private static readonly AsyncLocal<CallOutput?> Current = new();

    // The id, because a timer that the call has created keeps this object alive.
    private readonly long _client;
    private int _sends;
    private long _firstAt;
    private long _lastAt;
    private Task? _room;

    private CallOutput(long client, bool isForMessage) => (_client, IsForMessage) = (client, isForMessage);

    /// <summary>Whether the call handles a message.</summary>
    public bool IsForMessage { get; }

    /// <summary>Whether the call has kept sending for some time, or waits for room to send.</summary>
    public bool IsStream => (_sends >= StreamSends && _lastAt - _firstAt >= StreamMilliseconds) || _room is { IsCompleted: false };

    /// <summary>Begins a call on this thread. The caller restores the thread's execution context afterwards.</summary>
    public static CallOutput Begin(ClientHandle client, bool isForMessage) => Current.Value = new CallOutput(client.Id, isForMessage);

    /// <summary>Returns the output of the call that is executing, if it is a call for this client.</summary>
    public static CallOutput? Of(ClientHandle client) => Current.Value is { } output && output._client == client.Id ? output : null;

    /// <summary>Counts a send, whether or not it can reach the client.</summary>
    public void NoteSend()
    {
        _lastAt = Environment.TickCount64;
        if (_sends == 0)
            _firstAt = _lastAt;
        if (_sends < StreamSends)
            _sends++;
    }

    /// <summary>Notes that the call waits until the client has read its output.</summary>
    public void NoteWait(Task room) => _room = room;
}
