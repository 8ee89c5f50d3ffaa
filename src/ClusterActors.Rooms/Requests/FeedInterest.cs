namespace ClusterActors.Rooms.Requests;

/// <summary>Tells the replies to the polls of one feed whether it still has a watcher. Thread-safe.</summary>
/// <remarks>A reply that waits for the network is sent without its values after the end. A feed that has a new watcher by then begins again.</remarks>
internal sealed class FeedInterest
{
    public bool HasEnded { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
