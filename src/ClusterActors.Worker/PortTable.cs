using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker;

/// <summary>A worker's client ports in request order, and the rules for opening and closing them.</summary>
internal sealed record PortTable
{
    /// <summary>Longest drain of a port in seconds: a day.</summary>
    public const int MaxDrainSeconds = 86_400;

    private ImmutableList<ClientPortEntry> Entries { get; init; } = [];

    public static PortTable Empty { get; } = new();

    /// <summary>Whether there is no port in any stage.</summary>
    public bool IsEmpty => Entries.IsEmpty;

    public IEnumerable<IActorRef> Acceptors => Entries.Select(entry => entry.Acceptor);

    /// <summary>The open ports.</summary>
    public ImmutableArray<int> Open => [.. At(PortStage.Open).Select(entry => entry.Number)];

    /// <summary>The open ports as requested, with 0 for any free port.</summary>
    public ImmutableArray<int> Requested => [.. At(PortStage.Open).Select(entry => entry.Requested)];

    /// <summary>The open ports as a comma-separated list for replies.</summary>
    public string Text => string.Join(',', Open);

    /// <summary>The acceptor of an open port.</summary>
    public IActorRef? AcceptorOf(int port) => At(PortStage.Open).FirstOrDefault(entry => entry.Number == port)?.Acceptor;

    /// <summary>Whether an actor's port is open, and was not asked to close.</summary>
    public bool IsOpen(IActorRef acceptor) => At(PortStage.Open).Any(entry => entry.Acceptor.Equals(acceptor));

    /// <summary>Adds a port that is being opened.</summary>
    public PortTable Opening(IActorRef acceptor, int port) =>
        this with { Entries = Entries.Add(new ClientPortEntry(acceptor, port, port, PortStage.Opening)) };

    public PortTable Opened(IActorRef acceptor, int port) => Change(acceptor, entry => entry with { Number = port, Stage = PortStage.Open });

    /// <summary>The zero-based index of a port.</summary>
    public int IndexOf(IActorRef acceptor) => Entries.FindIndex(entry => entry.Acceptor.Equals(acceptor));

    public PortTable Closing(IActorRef acceptor) => Change(acceptor, entry => entry with { Stage = PortStage.Closing });

    /// <summary>Marks a port as closed. Its clients may still be connected.</summary>
    public PortTable Closed(IActorRef acceptor) => Change(acceptor, entry => entry with { Stage = PortStage.Emptying });

    public PortTable Without(IActorRef acceptor) => this with { Entries = Entries.RemoveAll(entry => entry.Acceptor.Equals(acceptor)) };

    /// <summary>Why a port cannot be opened; <see langword="null"/> when it can be tried.</summary>
    public CommandOutcome.Refused? ValidateOpen(int port, int? clusterPort, int max)
    {
        if (port is < 1 or > IPEndPoint.MaxPort)
            return new(FailureCode.OutOfRange, $"port {port} cannot be opened; use 1 to {IPEndPoint.MaxPort}");
        if (port == clusterPort)
            return new(FailureCode.PortInUse, $"port {port} is the cluster port of this server; choose another one");
        var taken = Entries.Find(entry => entry.Number == port && entry.Stage != PortStage.Emptying);
        if (taken is not null)
            return new(FailureCode.PortInUse, $"port {port} of this server is {Of(taken.Stage)}");
        return Count < max
            ? null
            : new(FailureCode.OutOfRange, $"this server has {Count} client ports, and worker.maxPorts allows {max}; close one first");
    }

    /// <summary>Why a port cannot be closed; <see langword="null"/> when it can.</summary>
    /// <param name="port">The port.</param>
    /// <param name="drainSeconds">Seconds after which its clients are closed, if they are to be.</param>
    /// <param name="serverDrains">Whether the whole server is being drained.</param>
    public CommandOutcome.Refused? ValidateClose(int port, int? drainSeconds, bool serverDrains)
    {
        if (drainSeconds is < 0 or > MaxDrainSeconds)
            return new(FailureCode.OutOfRange, $"a drain of {drainSeconds} s is not possible; use 0 to {MaxDrainSeconds} s");
        var open = Open;
        if (!open.Contains(port))
            return new(FailureCode.OutOfRange, $"port {port} is not an open client port of this server; {(open.IsEmpty ? "none is open" : $"open: {Text}")}");
        return open.Length > 1 || serverDrains
            ? null
            : new(FailureCode.OutOfRange, $"port {port} is the last client port; drain the server first, or open another port");
    }

    private int Count => Entries.Count(entry => entry.Stage is PortStage.Opening or PortStage.Open);

    private static string Of(PortStage stage) => stage switch
    {
        PortStage.Opening => "being opened already",
        PortStage.Open => "open already",
        _ => "just being closed; try again",
    };

    private IEnumerable<ClientPortEntry> At(PortStage stage) => Entries.Where(entry => entry.Stage == stage);

    private PortTable Change(IActorRef acceptor, Func<ClientPortEntry, ClientPortEntry> change) =>
        this with { Entries = [.. Entries.Select(entry => entry.Acceptor.Equals(acceptor) ? change(entry) : entry)] };
}

/// <summary>A client port of a worker.</summary>
/// <param name="Acceptor">The actor that owns its accept loop.</param>
/// <param name="Requested">The port that was asked for, 0 for any.</param>
/// <param name="Number">The port; until it is open the one that was asked for.</param>
/// <param name="Stage">Its lifecycle stage.</param>
internal sealed record ClientPortEntry(IActorRef Acceptor, int Requested, int Number, PortStage Stage);

/// <summary>The lifecycle of a client port.</summary>
internal enum PortStage
{
    /// <summary>Its accept loop is being opened.</summary>
    Opening,

    /// <summary>Clients can connect.</summary>
    Open,

    /// <summary>Its accept loop is being closed.</summary>
    Closing,

    /// <summary>The port is closed, and its clients are disconnecting.</summary>
    Emptying,
}
