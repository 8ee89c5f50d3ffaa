namespace ClusterActors.Rooms;

/// <summary>One page of the result of <see cref="IRooms.ListAsync"/>.</summary>
/// <typeparam name="TState">The state of the rooms.</typeparam>
public sealed class RoomPage<TState>
{
    /// <summary>The rooms with their states.</summary>
    public IReadOnlyList<ListedRoom<TState>> Rooms { get; init; } = [];

    /// <summary>The ids of the page's rooms whose state cannot be read, each with the reason. They are not in <see cref="Rooms"/>.</summary>
    /// <remarks>Only <see cref="IRooms.ListWithUnreadableAsync"/> returns a page that has any.</remarks>
    public IReadOnlyDictionary<string, string> Unreadable { get; init; } = new Dictionary<string, string>();

    /// <summary>The value of <c>after</c> for the next page; <see langword="null"/> if this page is the last.</summary>
    public string? Next { get; init; }
}

/// <summary>A room in a <see cref="RoomPage{TState}"/>.</summary>
/// <typeparam name="TState">The state of the room.</typeparam>
/// <param name="Id">The room's id.</param>
/// <param name="State">A copy of its saved state, or its initial state if it has saved none.</param>
public sealed record ListedRoom<TState>(string Id, TState State);
