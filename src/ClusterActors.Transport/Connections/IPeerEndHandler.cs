namespace ClusterActors.Transport.Connections;

/// <summary>The owner of a connection whose input may matter after the peer has gone. It is called on the event loop.</summary>
internal interface IPeerEndHandler
{
    /// <summary>
    /// Whether a send that finds the peer gone only drops the output. The connection then ends when its input has been read, or when the
    /// actor closes it.
    /// </summary>
    bool OutlivesOutput { get; }

    /// <summary>
    /// Called when the peer closes its side or resets the connection, even while reading is paused. Earlier input may still be unread.
    /// Only epoll reports this without a read.
    /// </summary>
    void OnPeerEnded();
}
