using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Client;

/// <summary>
/// Lets a backend send to the clients of a fleet, see who is online, and disconnect users. Thread-safe. Register it with
/// <c>services.AddFleetPublisher(url, secretFile)</c>, or create a <see cref="FleetPublisher"/>.
/// </summary>
/// <remarks>
/// A call completes when the workers that hold recipients have the message, and waits while they lag. Await each call before
/// the next to keep the order. Sending to a user who is offline or to an empty group is not an error. Every method throws a
/// <see cref="PushException"/> if it fails.
/// </remarks>
public interface IFleetPublisher
{
    /// <summary>Sends a text message to the clients of a plain handler.</summary>
    Task<PushResult> SendAsync(PushTarget target, string text, CancellationToken cancellation = default);

    /// <summary>Sends a binary message to the clients of a plain handler.</summary>
    Task<PushResult> SendAsync(PushTarget target, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default);

    /// <summary>Sends a value as JSON text to the clients of a plain handler.</summary>
    Task<PushResult> SendJsonAsync<T>(PushTarget target, T value, CancellationToken cancellation = default);

    /// <summary>Calls a method on the clients of a SignalR hub, like <c>Clients.User(...).SendAsync(method, ...)</c>.</summary>
    /// <param name="hub">The path of the hub, such as <c>/auction</c>.</param>
    /// <param name="target">The recipients.</param>
    /// <param name="method">The name that the clients have passed to <c>on</c>.</param>
    /// <param name="arguments">The arguments. They travel as JSON, and are converted for MessagePack clients.</param>
    /// <param name="cancellation">Ends the wait. The message may still be sent.</param>
    Task<PushResult> SendToHubAsync(string hub, PushTarget target, string method, IReadOnlyList<object?> arguments, CancellationToken cancellation = default);

    /// <summary>Lists the connections of a user or a group, or all connections of a hub.</summary>
    /// <param name="target">A user or a group; with a hub, also <see cref="PushTarget.Everyone"/>.</param>
    /// <param name="hub">The path of a SignalR hub. A user is found without it too.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<Presence> WhoIsOnlineAsync(PushTarget target, string? hub = null, CancellationToken cancellation = default);

    /// <summary>Closes all connections of a user, or one connection, with code 1008. It does not keep them from connecting again.</summary>
    /// <param name="target">A user or a connection.</param>
    /// <param name="reason">The reason that the clients receive, up to 123 bytes of UTF-8.</param>
    /// <param name="cancellation">Ends the wait. The clients may still be closed.</param>
    Task<PushResult> DisconnectAsync(PushTarget target, string? reason = null, CancellationToken cancellation = default);
}

/// <summary>The recipients of a push.</summary>
public sealed record PushTarget
{
    private PushTarget(string field, string? name) => (Field, Name) = (field, name);

    /// <summary>All clients of all workers, or of one hub.</summary>
    public static PushTarget Everyone { get; } = new("everyone", null);

    /// <summary>The ids of connections to leave out of a group or, for a hub, out of a user's connections or everyone.</summary>
    public IReadOnlyList<string> Except { get; init; } = [];

    /// <summary>The id under which a plain handler's group stores the message in its history.</summary>
    public string? KeepAs { get; init; }

    internal string Field { get; }

    internal string? Name { get; }

    /// <summary>All connections of a user.</summary>
    public static PushTarget User(string user) => new("user", user ?? throw new ArgumentNullException(nameof(user)));

    /// <summary>The members of a group.</summary>
    public static PushTarget Group(string group) => new("group", group ?? throw new ArgumentNullException(nameof(group)));

    /// <summary>One connection.</summary>
    public static PushTarget Connection(string connectionId) => new("connection", connectionId ?? throw new ArgumentNullException(nameof(connectionId)));

    /// <summary>Describes the recipients, such as <c>user ann</c>.</summary>
    public override string ToString() => Name is null ? Field : $"{Field} {Name}";
}

/// <summary>A push request failed.</summary>
/// <param name="code">One of <see cref="FailureCode"/>.</param>
/// <param name="message">What failed and what to do.</param>
public sealed class PushException(string code, string message) : FleetException(message)
{
    /// <summary>
    /// One of <see cref="FailureCode"/>: <c>bad-request</c>, <c>not-authorized</c>, <c>no-capacity</c>, <c>unreachable</c>,
    /// <c>timeout</c> or <c>internal</c>.
    /// </summary>
    public string Code { get; } = code;

    /// <summary>Whether clients may have received the message. If not, you can repeat the request without causing a duplicate.</summary>
    public bool MayHaveBeenSent => Code is FailureCode.Timeout or FailureCode.Internal;
}
