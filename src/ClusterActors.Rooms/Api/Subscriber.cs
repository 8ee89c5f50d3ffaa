namespace ClusterActors.Rooms;

/// <summary>A client that is subscribed to a room.</summary>
/// <param name="ConnectionId">The id of its connection. One user can have several.</param>
/// <param name="User">Its user, or <see langword="null"/> for an anonymous client.</param>
public sealed record Subscriber(string ConnectionId, string? User);
