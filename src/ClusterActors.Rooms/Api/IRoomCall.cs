namespace ClusterActors.Rooms;

/// <summary>Marks a type as a call to a room that has no result. Calls travel as JSON.</summary>
/// <remarks>The room handles it in a public method named <c>Handle</c> or <c>HandleAsync</c>.</remarks>
public interface IRoomCall;

/// <summary>Marks a type as a call to a room. Calls and replies travel as JSON.</summary>
/// <remarks>
/// The room handles it in a public method named <c>Handle</c> or <c>HandleAsync</c>. The build error CLA001 reports a call that its room does not
/// handle. It finds the room's type only through locals, read-only members and non-virtual methods of one project, so test the calls whose room
/// comes from a parameter or a collection. They fail at run time with <see cref="RoomError.Unknown"/>.
/// </remarks>
/// <typeparam name="TReply">The type of the reply. The method returns exactly this type, directly or in a <c>Task</c> or <c>ValueTask</c>.</typeparam>
public interface IRoomCall<TReply>;

/// <summary>Marks a type as a call that only reads its room. Unless it has an idempotency key, it costs no write, even if it is sent again.</summary>
/// <remarks>
/// Access rules must allow both <see cref="RoomAccess.Read"/> and <see cref="RoomAccess.Call"/>.
/// <para>
/// Its handler fails with an <see cref="InvalidOperationException"/> if it saves, deletes, sends, publishes, changes the history, alarms, timers or
/// jobs, or makes a call that is not a query. If it changes the state in place, the query fails, and the change is undone.
/// </para>
/// <para>It may run more than once, and its failures have <see cref="RoomException.MayHaveHappened"/> false.</para>
/// </remarks>
/// <typeparam name="TReply">The type of the reply.</typeparam>
public interface IRoomQuery<TReply> : IRoomCall<TReply>;

/// <summary>Gives a room type the name under which its rooms are stored and addressed, so that you can rename the class.</summary>
/// <param name="name">1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class RoomAttribute(string name) : Attribute
{
    /// <summary>The name of the room type.</summary>
    public string Name { get; } = name;

    /// <summary>Whether a watch of a room that does not exist is refused with the code <c>not-found</c>, without starting the room.</summary>
    /// <remarks>
    /// Set it if clients choose the ids. A deletion then ends the watches of the view. See <see cref="IRoomRef.ExistsAsync"/>.
    /// <para>It applies to the view and the history, and costs one read of the store.</para>
    /// </remarks>
    public bool WatchOnlyIfExists { get; set; }
}

/// <summary>Sets the name of a call between workers. The default is the name of its type, without the namespace.</summary>
/// <param name="name">1 to 64 characters, unique among the calls of a room.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class RoomCallAttribute(string name) : Attribute
{
    /// <summary>The name of the call.</summary>
    public string Name { get; } = name;
}

/// <summary>Sets the name under which a case of a union is stored and sent. The default is the name of its type, without the namespace.</summary>
/// <param name="name">The name, unique among the cases of each union. After you rename a type, pass its earlier name.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum | AttributeTargets.Interface, Inherited = false)]
public sealed class RoomCaseAttribute(string name) : Attribute
{
    /// <summary>The name of the case.</summary>
    public string Name { get; } = name;
}
