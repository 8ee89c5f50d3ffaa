using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>Commands for the <see cref="GroupsActor"/>.</summary>
internal static class GroupCommands
{
    /// <summary>Lists the groups with a prefix that have members on this worker.</summary>
    public sealed record ListLocal(string Prefix, Action<IReadOnlyList<string>> Completed) : INoSerializationVerificationNeeded;

    /// <summary>Add a client.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Client">The client.</param>
    /// <param name="Limit">Where its membership is counted; <see langword="null"/> if it is not.</param>
    /// <param name="Published">Called when the other workers know of the member, or have not answered in time.</param>
    public sealed record Add(string Group, IWorkerClient Client, MembershipLimit? Limit, Action? Published = null) : INoSerializationVerificationNeeded;

    /// <summary>Add a client, and replay the group's history to it.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Client">The client.</param>
    /// <param name="Limit">Where its membership is counted.</param>
    /// <param name="After">Id of the last message that it has seen; <see langword="null"/>: none.</param>
    /// <param name="MaxMessages">How many messages it gets at most.</param>
    /// <param name="Completed">Called on any thread with whether the client got everything that it missed.</param>
    public sealed record Join(string Group, IWorkerClient Client, MembershipLimit Limit, string? After, int MaxMessages, Action<bool> Completed)
        : INoSerializationVerificationNeeded;

    /// <summary>Remove a client.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Client">The client.</param>
    public sealed record Remove(string Group, IWorkerClient Client) : INoSerializationVerificationNeeded;

    /// <summary>Run an action after the earlier commands: <see cref="DeliveryOrder"/>.</summary>
    /// <param name="Action">The action; it must not block or throw.</param>
    public sealed record RunInOrder(Action Action) : INoSerializationVerificationNeeded;

    /// <summary>Send a message to the members.</summary>
    /// <param name="Message">The message; its group is a <see cref="GroupName"/>.</param>
    /// <param name="Done">Called on any thread when the message is queued for the local members.</param>
    public sealed record Send(GroupMessage Message, Action Done) : INoSerializationVerificationNeeded
    {
        /// <summary>The worker that sent it to all others; <see langword="null"/> for this worker.</summary>
        public string? Origin { get; init; }

        /// <summary>Its share of the budget, which the queues to other workers hold.</summary>
        public Delivery? Delivery { get; init; }
    }

    /// <summary>Find out who the members are.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Timeout">How long to wait for other workers.</param>
    /// <param name="Completed">Receives the result on any thread.</param>
    public sealed record Count(string Group, TimeSpan Timeout, Action<GroupMembers> Completed) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether to leave out the users and connections.</summary>
        public bool IsCountOnly { get; init; }

        /// <summary>The workers to ask besides this one; <see langword="null"/> for all that may have members.</summary>
        public IReadOnlyList<string>? Nodes { get; init; }
    }

    /// <summary>Write the members of a group to a watcher, and then each change.</summary>
    public sealed record Watch(string Group, ChannelWriter<MemberChange> Watcher) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>End a <see cref="Watch"/>.</summary>
    public sealed record Unwatch(string Group, ChannelWriter<MemberChange> Watcher) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <inheritdoc cref="Core.Worker.IStoreNotices.Listen"/>
    public sealed record ListenToStore(Func<Task>? Listener) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <inheritdoc cref="Core.Worker.IStoreNotices.Announce"/>
    public sealed record AnnounceStoreChange(bool IsWatched) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Add a connection of another worker to a group, or remove it.</summary>
    /// <param name="Message">The operation.</param>
    /// <param name="Delivery">Its share of the budget. The actor releases one hold.</param>
    /// <param name="Result">Receives whether the connection exists.</param>
    public sealed record Change(GroupMessage Message, Delivery Delivery, TaskCompletionSource<bool> Result) : INoSerializationVerificationNeeded;

    /// <summary>Call back when the workers that it concerns have confirmed an operation that was just sent, or have stalled.</summary>
    /// <param name="Message">The operation. Its payload is not used.</param>
    /// <param name="Completed">Receives the workers that have not confirmed it.</param>
    public sealed record Confirm(GroupMessage Message, Action<IReadOnlyList<string>> Completed) : INoSerializationVerificationNeeded;
}

/// <summary>The options and dependencies of the <see cref="GroupsActor"/>.</summary>
internal sealed record GroupsSettings
{
    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>The clients of this worker, by lane.</summary>
    public required GroupLanes Clients { get; init; }

    /// <summary>The clients of this worker, by connection id.</summary>
    public required ConnectionTable Connections { get; init; }

    /// <summary>Counts memberships.</summary>
    public required MembershipLimit Limit { get; init; }

    /// <summary>Whether the worker is in no fleet (<c>clustersSwitch = 0</c>).</summary>
    public bool IsAlone { get; init; }

    /// <summary>Opens links and sends requests to the leader.</summary>
    public required IActorRef Gateway { get; init; }

    /// <summary>The exchange actor, which receives what other workers send and calls the handler.</summary>
    public required IActorRef Exchange { get; init; }

    /// <summary>Bytes that fit into one message between workers.</summary>
    public required int MaxBytes { get; init; }

    /// <summary>The history length of each group: <c>worker.groups.keepMessages</c>.</summary>
    public required int HistoryLength { get; init; }

    /// <summary>The memory for all histories: <c>worker.groups.keepMemory</c>.</summary>
    public required long KeptBytes { get; init; }

    /// <summary><c>worker.groups.resendTimeout</c>.</summary>
    public required TimeSpan ResendTimeout { get; init; }

    /// <summary><c>worker.groups.resendMemory</c>.</summary>
    public required long ResendMemory { get; init; }

    /// <summary>Whether members that have missed messages are disconnected: <c>worker.groups.closeOnGap</c>.</summary>
    public required bool CloseOnGap { get; init; }

    /// <summary>Limits what the handler sends. It is closed when the actor stops.</summary>
    public SendBudget Budget { get; } = new();

    /// <summary>Counts refused, resent and dropped messages, and gaps.</summary>
    public required DeliveryCounters Counters { get; init; }

    public required TimeProvider Time { get; init; }
}
