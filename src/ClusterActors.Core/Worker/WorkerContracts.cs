using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Worker;

/// <summary>
/// Keys of the actors that a feature uses without knowing their type. This file has what the worker, its stores and its rooms
/// need from each other, so that none of their projects references another.
/// </summary>
internal static class WorkerContracts
{
    /// <summary>Serves the client ports.</summary>
    public interface IWorker;

    /// <summary>Executes the commands of managers.</summary>
    public interface ICommands;

    /// <summary>Has the local stores. It exists only if the handler uses data.</summary>
    public interface ILocalStores;

    /// <summary>Has the partitions of the fleet store.</summary>
    public interface IPartitions;

    /// <summary>Decommissions the worker.</summary>
    public interface IDeparture;

    /// <summary>Sent to <see cref="IPartitions"/>. Has the leader move all partitions away from this worker, or lets it hold partitions again.</summary>
    public sealed record Evacuate(bool On) : INoSerializationVerificationNeeded;
}

/// <summary>Marks a handler whose clients belong on the event loop that is reserved for the local store.</summary>
internal interface IRunsOnStoreLoop;

/// <summary>Returns the fleet store for code that is going to use it. Until then, it opens no file and no link.</summary>
internal delegate IFleetStore UseFleetStore();

/// <summary>Starts an application's node at its first use, and returns that start at every use. It neither blocks nor throws.</summary>
internal delegate Task StartNode();

/// <summary>Returns what calls add to their timeouts while the only voter waits before it creates the fleet store. It does not throw.</summary>
internal delegate TimeSpan StoreDelay();

/// <summary>Sends the sender a <see cref="LocalStoreStatus"/> or <see cref="DiskStatus"/> now and after every change.</summary>
internal sealed record SubscribeToStore : INoSerializationVerificationNeeded;

/// <summary>The status of a store.</summary>
/// <param name="Serves">Whether entries can be read.</param>
/// <param name="Refusal">Why writes are rejected; <see langword="null"/> while they are accepted.</param>
/// <param name="IsSettled">Whether the store stays unavailable for long or until an operator acts, for example because it has moved.</param>
internal sealed record LocalStoreStatus(bool Serves, string? Refusal, bool IsSettled = false) : INoSerializationVerificationNeeded
{
    /// <summary>Whether writes are rejected because a disk is full.</summary>
    public bool IsFull { get; init; }
}

/// <summary>The state of the data disk. The watchdog sends it to its subscribers when a stall begins or ends.</summary>
/// <param name="Stall">Describes the stall; null while the disk responds.</param>
/// <param name="FreeBytes">Free bytes at the last probe; null if unknown.</param>
internal sealed record DiskStatus(string? Stall, long? FreeBytes) : INoSerializationVerificationNeeded;

/// <summary>The groups of a worker, as a feature that keeps subscribers in them needs them.</summary>
internal interface ISubscriberGroups
{
    /// <summary>Like <see cref="IGroups.AddAsync(IClient, string, string, int)"/>, which refuses the name of a room's group.</summary>
    Task<bool> AddAsync(IClient client, string group, string? after = null, int most = int.MaxValue);

    /// <summary>Like <see cref="IGroups.AddAsync(string, string, CancellationToken)"/>, which refuses the name of a room's group.</summary>
    Task<bool> AddAsync(string connectionId, string group, CancellationToken cancellation = default);

    /// <summary>Lists the groups with a prefix that have members on this worker. The task never fails.</summary>
    Task<IReadOnlyList<string>> ListLocalAsync(string prefix);

    /// <summary>Notifies the members on all workers that they may have missed a message of a certain age.</summary>
    Task ReportGapAsync(string name, TimeSpan age);

    /// <summary>Sends a message of a group to one client on any worker, in order with the group's other messages.</summary>
    /// <returns>False if the node has stopped.</returns>
    ValueTask<bool> SendToMemberAsync(string name, string connectionId, MessageKind kind, byte[] payload);

    /// <summary>Waits until the other workers have confirmed the messages that were sent so far, or have stalled. The task never fails.</summary>
    Task FlushAsync();

    /// <summary>Lists a group's members on some workers. A worker that has left the fleet, or that the leader has lost, has none.</summary>
    Task<GroupMembers> MembersOnAsync(string name, IReadOnlyList<string> nodes);

    /// <summary>Whether a client of this worker is in a group, or is being added.</summary>
    bool Contains(IClient client, string name);

    /// <summary>Whether a client of this worker has disconnected.</summary>
    bool IsGone(IClient client);

    /// <exception cref="InvalidOperationException">A limit on memberships keeps a client of this worker out of a group.</exception>
    void CheckLimits(IClient client, string name);
}

/// <summary>What features add to a worker. They add it before <see cref="StartStage.Listen"/>.</summary>
internal sealed class WorkerAdditions
{
    /// <summary>Add their figures to each report. They run on the reporter's thread.</summary>
    public List<Func<ServerReport, ServerReport>> Reports { get; } = [];

    /// <summary>What the handler sends and stores: a name for the log, and a function that waits for all that was accepted so far.</summary>
    public List<(string What, Func<Task> Flush)> Outputs { get; } = [];

    /// <summary>Run in a shutdown between the handler's last calls and the flush of the outputs.</summary>
    public List<Func<Task>> BeforeFlush { get; } = [];
}
