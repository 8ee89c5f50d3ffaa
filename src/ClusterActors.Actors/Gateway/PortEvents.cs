using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Gateway;

/// <summary>What the actor of a listening port tells its parent.</summary>
public static class PortEvents
{
    /// <summary>The port is open.</summary>
    /// <param name="Port">The port; the one the system chose where any was asked for.</param>
    public sealed record Opened(int Port) : INoSerializationVerificationNeeded;

    /// <summary>The port cannot be opened.</summary>
    /// <param name="Reason">Which and why, in words.</param>
    /// <param name="Code">The same as one of <see cref="FailureCode"/>: port-in-use, out-of-range (privileged) or internal.</param>
    public sealed record Failed(string Reason, string Code = FailureCode.Internal) : INoSerializationVerificationNeeded;

    /// <summary>The port is closed. The actor stays while connections that came through it are to be closed.</summary>
    /// <param name="Port">The port.</param>
    public sealed record Closed(int Port) : INoSerializationVerificationNeeded;
}

/// <summary>What the actor of a listening port can be told to do.</summary>
public static class PortCommands
{
    /// <summary>Close the port. Answered to the parent with <see cref="PortEvents.Closed"/>.</summary>
    /// <param name="DrainAfter">
    /// How long the connections it accepted may stay, having been told at once; <see langword="null"/>: as long as they like.
    /// </param>
    public sealed record Close(TimeSpan? DrainAfter) : INoSerializationVerificationNeeded;
}

/// <summary>The ports a node listens on.</summary>
/// <param name="ClusterPort">Its cluster port, when it has one.</param>
/// <param name="BusinessPorts">Its business ports, in the order they are configured.</param>
public sealed record OpenPorts(int? ClusterPort, ImmutableArray<int> BusinessPorts)
{
    /// <summary>The port of Akka.Remote, which opens right after the others; null on a node that is no member of an Akka.Cluster.</summary>
    public int? AkkaPort { get; init; }

    /// <summary>Logs that a node is ready, in one line that begins so.</summary>
    /// <param name="system">Its actor system.</param>
    /// <param name="node">Its id.</param>
    /// <param name="page">Where its page for browsers is, if it has one; that is a line of its own.</param>
    public void LogReady(ActorSystem system, string node, string? page = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        system.Log.Info(
            "ready: node {Node}, business ports {Ports}, cluster port {ClustersPort}, akka port {AkkaPort}",
            node,
            BusinessPorts.IsEmpty ? "none" : string.Join(',', BusinessPorts),
            ClusterPort?.ToString(CultureInfo.InvariantCulture) ?? "none",
            AkkaPort?.ToString(CultureInfo.InvariantCulture) ?? "none");
        if (page is not null)
            system.Log.Info("Open it in a browser: {Page}", page);
    }
}

/// <summary>What a link to a manager and the executor of commands tell each other.</summary>
public static class CommandEvents
{
    /// <summary>A manager has sent a command; the link that tells it gets <see cref="Answered"/>, once.</summary>
    /// <param name="Request">The command.</param>
    /// <param name="Manager">Address of the manager, for the log.</param>
    /// <param name="IsCshBBrain">Whether the manager is an existing CshBBrain server, which knows nothing of epochs.</param>
    public sealed record Received(CommandRequest Request, string Manager, bool IsCshBBrain = false) : INoSerializationVerificationNeeded;

    /// <summary>A command has its answer. A link that has ended meanwhile misses it: the manager may ask again with the same <c>seq</c>.</summary>
    /// <param name="Reply">The answer, with the <c>seq</c> of the command.</param>
    /// <param name="Request">What is answered, the same object as in <see cref="Received"/>.</param>
    public sealed record Answered(Reply Reply, CommandRequest Request) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
