using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.SignalR;

/// <summary>A client's invocation of a stream. A room's refusal ends the stream without an exception, and is kept for its completion message.</summary>
/// <param name="invocationId">The id that the client has chosen.</param>
/// <param name="limit">Counts it from the call of the hub method to the end of its items.</param>
internal sealed class RefusableStream(string invocationId, StreamLimit limit) : ObservedStream
{
    private static readonly AsyncLocal<RefusableStream?> Ambient = new();

    /// <summary>
    /// The stream that a connection has parsed last. It flows from there to the hub's filters and to the code that writes the
    /// completion. SignalR itself does not tell a filter the invocation id.
    /// </summary>
    public static RefusableStream? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public string InvocationId => invocationId;

    public RoomException? Refusal { get; set; }

    /// <summary>The code that follows SignalR's text for a room's failure, whose own message is not meant for clients.</summary>
    public string? FailureCode { get; private set; }

    public void NoteFailure(Exception failure) => FailureCode = (failure as RoomException)?.Error switch
    {
        null => null,
        RoomError.Timeout or RoomError.Overloaded or RoomError.Unavailable or RoomError.Unknown => "unavailable",
        RoomError.TooLarge => InvalidInput.TooLarge,
        _ => "failed",
    };

    /// <inheritdoc cref="StreamLimit.Open"/>
    public void Open() => limit.Open(this);

    /// <inheritdoc cref="StreamLimit.CountAsQuery"/>
    public void CountAsQuery(CancellationToken canceled) => limit.CountAsQuery(this, canceled);

    public void Close() => limit.Close(this);

    protected override bool OnFailure(Exception failure, bool isCanceled)
    {
        Refusal = ClientRefusal.OfStream(failure);
        if (Refusal is null)
            NoteFailure(failure);
        return Refusal is not null;
    }

    protected override void OnEnd(bool isCanceled) => Close();
}
