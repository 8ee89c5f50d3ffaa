using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Manages the recipients of <see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>.
/// A group exists while it has members, and can span workers. You can call these methods on any thread, inside or
/// outside a handler call.
/// </summary>
/// <remarks>
/// Calls from one thread take effect in order, so an added client gets everything that the thread sends afterwards.
/// A group name has 1 to 128 bytes of UTF-8 without control characters. You cannot add a client to one that begins with <c>$rooms/</c>
/// or <c>$hubs</c>, because rooms and hubs use those.
/// </remarks>
public interface IGroups
{
    /// <summary>Adds a client to a group until it is removed or disconnects. Adding it again has no effect.</summary>
    /// <remarks>It does not wait until other workers know of the member.</remarks>
    /// <param name="client">A client of this worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <returns>False if the client has disconnected.</returns>
    /// <exception cref="ArgumentException">The group name is invalid.</exception>
    /// <exception cref="InvalidOperationException">
    /// The limit <c>worker.groups.perClient</c> or <c>worker.groups.memberships</c> is reached.
    /// </exception>
    bool Add(IClient client, string group);

    /// <summary>
    /// Adds a client to a group and first sends it the group's history: the latest messages, or those it has missed. The
    /// history holds the messages sent with <c>keepAs</c>. When the task completes, all responding workers know of the member.
    /// </summary>
    /// <remarks>
    /// The client can resume on any worker. Workers may order messages differently, so it may get duplicates of messages sent
    /// on other workers up to 2 seconds before <paramref name="after"/>. After a delay between workers, this covers the
    /// whole delay. A join takes one round trip, or none if the group has members on this worker. A replay runs as fast as the client
    /// reads, and only the new messages that wait for it count against <c>connection.outputLimit</c>.
    /// </remarks>
    /// <param name="client">A client of this worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="after">The id of the last message that the client has seen, or <see langword="null"/> if it has seen
    /// none.</param>
    /// <param name="most">The maximum number of messages to replay. The latest are chosen. 0 joins without fetching the history.</param>
    /// <returns>
    /// True if the client got every message after <paramref name="after"/>. False if it has disconnected, if messages were
    /// evicted or lost between workers, or if a worker that may have some did not reply. The client then gets the available
    /// messages and should reload its state.
    /// </returns>
    /// <exception cref="ArgumentException">The group name is invalid.</exception>
    /// <exception cref="InvalidOperationException">A membership limit is reached. See <see cref="Add"/>.</exception>
    Task<bool> AddAsync(IClient client, string group, string? after = null, int most = int.MaxValue);

    /// <summary>
    /// Adds a connection of any worker to a group, without the history. When the task completes, all responding workers know
    /// of the member. Adding it again has no effect.
    /// </summary>
    /// <param name="connectionId">The <see cref="IClient.ConnectionId"/>.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="cancellation">Ends the wait. The change may still take effect.</param>
    /// <returns>False if there is no such connection.</returns>
    /// <exception cref="ArgumentException">The id or the group name is invalid.</exception>
    /// <exception cref="InvalidOperationException">A membership limit is reached. See <see cref="Add"/>.</exception>
    /// <exception cref="TimeoutException">The worker of the connection did not confirm within 10 seconds.</exception>
    Task<bool> AddAsync(string connectionId, string group, CancellationToken cancellation = default);

    /// <summary>Removes a connection of any worker from a group. Has no effect if it is not a member.</summary>
    /// <param name="connectionId">The <see cref="IClient.ConnectionId"/>.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="cancellation">Ends the wait. The change may still take effect.</param>
    /// <returns>False if there is no such connection.</returns>
    /// <exception cref="ArgumentException">The id or the group name is invalid.</exception>
    /// <exception cref="TimeoutException">The worker of the connection did not confirm within 10 seconds.</exception>
    Task<bool> RemoveAsync(string connectionId, string group, CancellationToken cancellation = default);

    /// <summary>Removes a client from a group. Has no effect if the client is not a member.</summary>
    /// <param name="client">A client of this worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <exception cref="ArgumentException">The group name is invalid.</exception>
    void Remove(IClient client, string group);

    /// <summary>Queries all workers for the members of a group.</summary>
    /// <param name="group">Name of the group.</param>
    /// <param name="timeout">How long to wait, 5 seconds by default. Late workers appear in
    /// <see cref="GroupMembers.Unanswered"/>.</param>
    /// <returns>An approximate snapshot of the members. The task never faults.</returns>
    /// <exception cref="ArgumentException">The group name is invalid.</exception>
    Task<GroupMembers> WhoIsInAsync(string group, TimeSpan? timeout = null);

    /// <summary>Like <see cref="WhoIsInAsync"/>, but cheaper: the result lists no users and no connections.</summary>
    /// <inheritdoc cref="WhoIsInAsync"/>
    Task<GroupMembers> CountAsync(string group, TimeSpan? timeout = null);
}

/// <summary>A connection in a group.</summary>
/// <param name="ConnectionId">Its <see cref="IClient.ConnectionId"/>.</param>
/// <param name="User">Its <see cref="ClientAdmission.User"/>, or <see langword="null"/> for an anonymous client.</param>
[DataContract]
public sealed record GroupMember([property: DataMember] string ConnectionId, [property: DataMember] string? User);

/// <summary>The members of a group, as returned by <see cref="IGroups.WhoIsInAsync"/>.</summary>
public sealed record GroupMembers
{
    /// <summary>An empty group.</summary>
    public static GroupMembers None { get; } = new();

    /// <summary>The number of connections in the group. One user can have several.</summary>
    public int Count => Workers.Values.Sum();

    /// <summary>The distinct <see cref="ClientAdmission.User"/> names in ordinal order, at most 1,000 per worker.</summary>
    public IReadOnlyList<string> Users { get; init; } = [];

    /// <summary>
    /// The connections in ordinal order of their ids, at most 1,000 per worker.
    /// </summary>
    public IReadOnlyList<GroupMember> Connections { get; init; } = [];

    /// <summary>The number of members on each worker, by node id. Workers without members are omitted.</summary>
    public IReadOnlyDictionary<string, int> Workers { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>
    /// The node ids of the workers that may have members and did not answer. A worker that has crashed or frozen is named
    /// until a minute after the managers have lost it.
    /// </summary>
    public IReadOnlyList<string> Unanswered { get; init; } = [];
}

/// <summary>Extension methods that send JSON to groups and users.</summary>
public static class GroupJson
{
    /// <summary>Sends a value as JSON to every member of a group.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">The type metadata from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <param name="keepAs">The id for the group's history, or <see langword="null"/> not to store the message.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>.</returns>
    public static bool SendJsonToGroup<T>(this IBusinessHost host, string group, T value, JsonTypeInfo<T> type, string? keepAs = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToGroup(group, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, type), keepAs);
    }

    /// <summary>Sends a value as JSON to every member of a group.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">The serializer options. The default is <see cref="JsonSerializerOptions.Web"/> (camelCase).</param>
    /// <param name="keepAs">The id for the group's history, or <see langword="null"/> not to store the message.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>.</returns>
    public static bool SendJsonToGroup<T>(this IBusinessHost host, string group, T value, JsonSerializerOptions? options = null, string? keepAs = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToGroup(group, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, options ?? JsonSerializerOptions.Web), keepAs);
    }

    /// <summary>Sends a value as JSON to every connection of a user.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="user">The <see cref="ClientAdmission.User"/>.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">The type metadata from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToUser(string, MessageKind, ReadOnlySpan{byte})"/>.</returns>
    public static bool SendJsonToUser<T>(this IBusinessHost host, string user, T value, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToUser(user, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, type));
    }

    /// <summary>Sends a value as JSON to every connection of a user.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="user">The <see cref="ClientAdmission.User"/>.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">The serializer options. The default is <see cref="JsonSerializerOptions.Web"/> (camelCase).</param>
    /// <returns>As for <see cref="IBusinessHost.SendToUser(string, MessageKind, ReadOnlySpan{byte})"/>.</returns>
    public static bool SendJsonToUser<T>(this IBusinessHost host, string user, T value, JsonSerializerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToUser(user, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, options ?? JsonSerializerOptions.Web));
    }
}
