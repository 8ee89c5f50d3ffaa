namespace ClusterActors.Worker.Clients;

internal sealed partial class ClientHandle
{
    private volatile bool _moveLast;

    /// <inheritdoc/>
    public bool MoveLast
    {
        get => _moveLast;
        set => _moveLast = value;
    }

    /// <summary>
    /// Whether a manager chose this worker by load. Any other client would come back here, so a rebalance leaves it alone. Used on
    /// the client's event loop only.
    /// </summary>
    internal bool IsMovable { get; set; }
}
