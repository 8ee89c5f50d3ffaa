namespace ClusterActors.Rooms.Access;

/// <summary>A signed-in user of a hub who has no identifier. The hub's code passes <see langword="null"/> for that user, as for an anonymous one.</summary>
internal interface IUnnamedCaller
{
    private static readonly AsyncLocal<IUnnamedCaller?> Ambient = new();

    /// <summary>The user for whom the calling code runs, if it is such a one.</summary>
    static IUnnamedCaller? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    /// <summary>Returns the exception that keeps this user from calling as an anonymous one.</summary>
    RoomException Refuse();
}
