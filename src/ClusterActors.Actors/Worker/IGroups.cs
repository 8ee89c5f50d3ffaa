using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Who gets what is sent to a group (<see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>). A group is whatever has members: nobody makes or
/// ends one, and its members may be clients of any worker. Every member of this interface may be used on any thread, within a handler's call and outside.
/// </summary>
/// <remarks>
/// What one thread does takes effect in its order: a client that is added gets all that the same thread sends afterwards. A name has 1 to 128 bytes of UTF-8 without
/// control characters.
/// </remarks>
public interface IGroups
{
    /// <summary>Adds a client to a group, until it is removed or its connection ends. To add it twice does nothing more.</summary>
    /// <param name="client">A client of this worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <returns>False when the client is gone.</returns>
    /// <exception cref="ArgumentException">The name is none.</exception>
    /// <exception cref="InvalidOperationException">
    /// The client is in <c>worker.groups.perClient</c> groups, or this worker has <c>worker.groups.memberships</c>.
    /// </exception>
    bool Add(IClient client, string group);

    /// <summary>
    /// Adds a client to a group, and sends it in front of everything else what is kept of it (<c>keepAs</c> of <see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>): the
    /// newest messages, or those that it has missed. When the task is done it is a member, and all workers that answer know of it.
    /// </summary>
    /// <remarks>
    /// At whatever worker it comes back, it gets every message that is behind the one it names there. What was sent at other workers at most 2 s before that one may come twice,
    /// since workers may have got it in another order. After a delay between workers, that applies to the whole delay.
    /// </remarks>
    /// <param name="client">A client of this worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="after">Id of the last message that the client has seen; <see langword="null"/>: it has seen none.</param>
    /// <param name="most">How many messages it gets at most: the newest.</param>
    /// <returns>
    /// True if the client has got everything after <paramref name="after"/>. False if it has disconnected, if some of that is no longer kept or was lost between
    /// workers, or if a worker that may have some did not answer. The client has then got what there is; have it reload its state.
    /// </returns>
    /// <exception cref="ArgumentException">The name is none.</exception>
    /// <exception cref="InvalidOperationException">As for <see cref="Add"/>.</exception>
    Task<bool> AddAsync(IClient client, string group, string? after = null, int most = int.MaxValue);

    /// <summary>Removes a client from a group. If it is not in it, nothing happens.</summary>
    /// <param name="client">A client of this worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <exception cref="ArgumentException">The name is none.</exception>
    void Remove(IClient client, string group);

    /// <summary>Asks all workers of the fleet who is in a group.</summary>
    /// <param name="group">Name of the group.</param>
    /// <param name="timeout">How long to wait for other workers at most; 5 s by default. Those that have not answered then are named.</param>
    /// <returns>The members at about that moment; the task never fails.</returns>
    /// <exception cref="ArgumentException">The name is none.</exception>
    Task<GroupMembers> WhoIsInAsync(string group, TimeSpan? timeout = null);
}

/// <summary>Who is in a group: <see cref="IGroups.WhoIsInAsync"/>.</summary>
public sealed record GroupMembers
{
    /// <summary>Nobody.</summary>
    public static GroupMembers None { get; } = new();

    /// <summary>How many clients are in it. A person may be there with several.</summary>
    public int Count => Workers.Values.Sum();

    /// <summary>
    /// Those of whom it is known who they are (<see cref="ClientAdmission.User"/>), each once, in ordinal order; of each worker 1,000 at most.
    /// </summary>
    public IReadOnlyList<string> Users { get; init; } = [];

    /// <summary>How many clients are in it at each worker, by node id. Workers without any are left out.</summary>
    public IReadOnlyDictionary<string, int> Workers { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>
    /// The node ids of the workers that may have members and did not answer. A worker that has crashed or frozen is named
    /// until a minute after the managers have lost it.
    /// </summary>
    public IReadOnlyList<string> Unanswered { get; init; } = [];
}

/// <summary>Sends values as JSON to groups and people.</summary>
public static class GroupJson
{
    /// <summary>Sends every member of a group a value as JSON.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">How to write it, from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <param name="keepAs">Its id, if it is to be kept.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>.</returns>
    public static bool SendJsonToGroup<T>(this IBusinessHost host, string group, T value, JsonTypeInfo<T> type, string? keepAs = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToGroup(group, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, type), keepAs);
    }

    /// <summary>Sends every member of a group a value as JSON.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="group">Name of the group.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">How to write it; by default as the web does: <c>camelCase</c>.</param>
    /// <param name="keepAs">Its id, if it is to be kept.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>.</returns>
    public static bool SendJsonToGroup<T>(this IBusinessHost host, string group, T value, JsonSerializerOptions? options = null, string? keepAs = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToGroup(group, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, options ?? JsonSerializerOptions.Web), keepAs);
    }

    /// <summary>Sends a person a value as JSON.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="user">Who: <see cref="ClientAdmission.User"/>.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">How to write it, from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToUser(string, MessageKind, ReadOnlySpan{byte})"/>.</returns>
    public static bool SendJsonToUser<T>(this IBusinessHost host, string user, T value, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToUser(user, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, type));
    }

    /// <summary>Sends a person a value as JSON.</summary>
    /// <param name="host">The worker.</param>
    /// <param name="user">Who: <see cref="ClientAdmission.User"/>.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">How to write it; by default as the web does: <c>camelCase</c>.</param>
    /// <returns>As for <see cref="IBusinessHost.SendToUser(string, MessageKind, ReadOnlySpan{byte})"/>.</returns>
    public static bool SendJsonToUser<T>(this IBusinessHost host, string user, T value, JsonSerializerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.SendToUser(user, MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, options ?? JsonSerializerOptions.Web));
    }
}
