namespace ClusterActors.Rooms.Calls;

/// <summary>The way of the replies that another worker has announced, up to the next event that can lose one of them. Thread-safe.</summary>
/// <remarks>A call whose reply is on that way has left its room. The loss of a third worker or the move of a shard cannot affect it.</remarks>
internal sealed class ReplyRoute
{
    public bool IsBroken { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
