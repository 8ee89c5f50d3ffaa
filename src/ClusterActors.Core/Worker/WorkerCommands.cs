using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Worker;

/// <summary>Commands for the worker actor.</summary>
internal static class WorkerCommands
{
    /// <summary>Closes all client ports but not their connections. The reply is <see cref="WorkerEvents.PortsClosed"/>.</summary>
    public sealed record ClosePorts : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static ClosePorts Instance { get; } = new();
    }

    /// <summary>
    /// Stops the worker threads after their queued work. The reply is <see cref="WorkerEvents.ThreadsEnded"/>. A thread whose
    /// handler does not return in time is abandoned.
    /// </summary>
    /// <param name="Patience">How long to wait.</param>
    public sealed record EndThreads(TimeSpan Patience) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Executes a manager's command. The reply is <see cref="WorkerEvents.Executed"/> with the same run number.
    /// </summary>
    internal sealed record Execute(long Run, ServerCommand Command) : INoSerializationVerificationNeeded;

    /// <summary>Subscribes the sender to <see cref="WorkerEvents.EventOccurred"/> and <see cref="WorkerEvents.Changed"/>.</summary>
    public sealed record Subscribe : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static Subscribe Instance { get; } = new();
    }
}

/// <summary>Events that the worker actor receives and sends.</summary>
internal static class WorkerEvents
{
    /// <summary>A client presented the lease of its allocation when it connected.</summary>
    /// <param name="Lease">The token.</param>
    public sealed record LeaseClaimed(string Lease) : INoSerializationVerificationNeeded;

    /// <summary>All client ports are closed.</summary>
    public sealed record PortsClosed : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static PortsClosed Instance { get; } = new();
    }

    /// <summary>All worker threads have stopped or been abandoned.</summary>
    public sealed record ThreadsEnded : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static ThreadsEnded Instance { get; } = new();
    }

    /// <summary>A command has been executed or refused.</summary>
    internal sealed record Executed(long Run, CommandOutcome Outcome) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>An event, without its time, for the next report to the managers.</summary>
    internal sealed record EventOccurred(FleetEvent Event) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The worker's threads, event loops, ports or drain state have changed.</summary>
    public sealed record Changed : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static Changed Instance { get; } = new();
    }
}

/// <summary>Queries for the worker actor.</summary>
internal static class WorkerQueries
{
    /// <summary>Requests a <see cref="Status"/>. Each lease is reported once. At startup the reply waits for the ports.</summary>
    public sealed record Describe : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static Describe Instance { get; } = new();
    }

    /// <summary>The worker's status.</summary>
    /// <param name="ClientCount">Clients connected.</param>
    /// <param name="MaxClientCount">The maximum number of clients.</param>
    /// <param name="WorkerCount">Worker threads that accept clients.</param>
    /// <param name="QueueLength">Batches of messages that wait for a worker thread or are being handled.</param>
    /// <param name="Ports">Open client ports, in the order they were opened.</param>
    /// <param name="Leases">Leases that clients presented since the last status.</param>
    /// <param name="Draining">Whether the worker is draining or rejects writes.</param>
    public sealed record Status(
        int ClientCount,
        int MaxClientCount,
        int WorkerCount,
        int QueueLength,
        ImmutableArray<int> Ports,
        ImmutableArray<string> Leases,
        bool Draining = false) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether <see cref="Draining"/> is set although no operator has drained the worker.</summary>
        public bool IsNotReady { get; init; }

        /// <summary>Whether <see cref="IsNotReady"/> is set only because the worker is starting, stopping or impaired.</summary>
        internal bool IsLastResort { get; init; }

        /// <summary>Whether <see cref="IsNotReady"/> is set only because the worker is starting.</summary>
        internal bool IsStarting { get; init; }

        /// <summary>Clients that have connected since the server started.</summary>
        public long ClientTotal { get; init; }

        /// <summary>Messages that clients have sent since the server started.</summary>
        public long MessageTotal { get; init; }
    }
}

/// <summary>The limits <c>worker.maxThreads</c>, <c>worker.maxReaderWriters</c> and <c>worker.maxPorts</c>.</summary>
internal sealed record WorkerLimits(int MaxThreads, int MaxReaderWriters, int MaxPorts);
