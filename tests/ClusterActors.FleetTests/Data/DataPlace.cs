namespace ClusterActors.FleetTests.Data;

/// <summary>Where clients find data: a business port, of this machine where nothing else is said.</summary>
/// <param name="Host">The address of the server.</param>
/// <param name="Port">One of its business ports.</param>
/// <param name="Origin">Whose data is meant, where it is not the server's own.</param>
public sealed record DataPlace(string Host, int Port, string? Origin = null)
{
    public static implicit operator DataPlace(int port) => FromInt32(port);

    public static DataPlace FromInt32(int port) => new("127.0.0.1", port);
}
