using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Lists and disconnects clients for operators (PROTOCOL.md section 4.12). Each lane scans its own clients, a few hundred
/// at a time, and serves them in between.
/// </summary>
internal sealed class ClientSearchActor : UntypedActor
{
    /// <summary>A lane has scanned a batch of its clients.</summary>
    private sealed record LaneScanned(Search Search) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>One command. Its parts belong to the lanes while they scan, and to this actor afterwards.</summary>
    private sealed class Search(long run, IActorRef replyTo, ServerCommand command)
    {
        public long Run => run;

        public IActorRef ReplyTo => replyTo;

        public ServerCommand Command => command;

        public ConcurrentDictionary<int, ClientSearch> Parts { get; } = [];

        public int LanesLeft { get; set; }
    }

    private const string DefaultReason = "an operator of this server has closed the connection";

    // How long the handler may keep processing the client's earlier messages.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    private readonly LoopGroup _loops;
    private readonly Broadcaster _clients;
    private readonly HostedClients _hosted;
    private readonly int _maxBytes;

    public ClientSearchActor(LoopGroup loops, Broadcaster clients, HostedClients hosted, int maxBytes)
    {
        _loops = loops;
        _clients = clients;
        _hosted = hosted;
        _maxBytes = maxBytes;
    }

    /// <remarks><paramref name="maxBytes"/> limits the size of a page of clients.</remarks>
    public static Props Props(LoopGroup loops, Broadcaster clients, HostedClients hosted, int maxBytes) =>
        Akka.Actor.Props.Create(() => new ClientSearchActor(loops, clients, hosted, maxBytes));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WorkerCommands.Execute { Command: ServerCommand.ListClients or ServerCommand.Disconnect } execute:
                var search = new Search(execute.Run, Sender, execute.Command);
                search.Parts.GetOrAdd(HostedClients.Lane, Part(search.Command)).ScanAll(_hosted.All.Where(client => !client.IsCloseRequested));
                Scan(search);
                break;
            case LaneScanned scanned:
                HandleScanned(scanned.Search);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static ClientSearch Part(ServerCommand command) => command switch
    {
        ServerCommand.ListClients list => new ClientSearch(list.Which, list.Before ?? long.MaxValue, list.Most),
        ServerCommand.Disconnect disconnect => new ClientSearch(disconnect.Which)
        {
            CloseWith = new FramedActor.CloseRequest(CloseCode.PolicyViolation, disconnect.Reason ?? DefaultReason, GracePeriod),
        },
        _ => throw new ArgumentException($"{command.GetType().Name} is not about clients.", nameof(command)),
    };

    private void Scan(Search search)
    {
        var (self, clients) = (Self, _clients);
        search.LanesLeft = _loops.RunOnEachLane(lane =>
        {
            search.Parts.GetOrAdd(lane, _ => Part(search.Command)).Scan(clients.Of(lane));
            self.Tell(new LaneScanned(search), ActorRefs.NoSender);
        });
    }

    private void HandleScanned(Search search)
    {
        if (--search.LanesLeft > 0)
            return;
        if (search.Parts.Values.All(part => part.IsDone))
            search.ReplyTo.Tell(new WorkerEvents.Executed(search.Run, Outcome(search)));
        else
            Scan(search);
    }

    private CommandOutcome Outcome(Search search)
    {
        if (search.Command is ServerCommand.ListClients list)
            return new CommandOutcome.Done("", "") { Values = ClientSearch.Page(search.Parts.Values, list.Most, _maxBytes).ToValues() };
        var closed = search.Parts.Values.Sum(part => part.Count).ToString(CultureInfo.InvariantCulture);
        return closed == "0"
            ? new CommandOutcome.Refused(FailureCode.UnknownClient, "no matching client is connected to this server; 'clients' lists the connected ones")
            : new CommandOutcome.Done(closed, "0") { Values = [new Parameter("closed", closed)] };
    }
}

/// <summary>Scans one lane for matching clients, and collects the newest or disconnects them. Not thread-safe.</summary>
/// <param name="filter">The filter.</param>
/// <param name="before">Only clients with a lower id are collected.</param>
/// <param name="maxCount">The maximum number to collect.</param>
internal sealed class ClientSearch(ClientFilter filter, long before = 0, int maxCount = 0)
{
    // A batch takes at most a millisecond or two. Closing a client is much slower than inspecting it.
    private const int ScanBatchSize = 512;
    private const int CloseBatchSize = 32;

    private readonly IPAddress? _address = filter.Address is null ? null : Plain(IPAddress.Parse(filter.Address));

    // Keyed by id, so that a client that is seen twice is listed once.
    private readonly SortedDictionary<long, ClientView> _kept = [];
    private int _next = int.MaxValue;
    private int _older;

    /// <summary>The close request for matching clients; null to only list them.</summary>
    public FramedActor.CloseRequest? CloseWith { get; init; }

    /// <summary>The number of matches so far.</summary>
    public int Count { get; private set; }

    public bool IsDone => _next == 0;

    /// <summary>Scans the next batch.</summary>
    public void Scan(ClientSet clients) => _next = clients.Scan(_next, CloseWith is null ? ScanBatchSize : CloseBatchSize, Scan);

    /// <summary>Scans clients that have no event loop.</summary>
    public void ScanAll(IEnumerable<IWorkerClient> clients)
    {
        foreach (var client in clients)
            Match(client);
        _next = 0;
    }

    /// <summary>Returns the newest matches of all lanes. The first client may exceed <paramref name="maxBytes"/>.</summary>
    public static ClientPage Page(ICollection<ClientSearch> parts, int maxCount, int maxBytes)
    {
        var clients = new List<ClientView>();
        foreach (var client in parts.SelectMany(part => part._kept.Values).OrderByDescending(client => client.Id).Take(maxCount))
        {
            maxBytes -= ClientPage.SizeOf(client);
            if (maxBytes < 0 && clients.Count > 0)
                break;
            clients.Add(client);
        }

        return new ClientPage(parts.Sum(part => part.Count), clients, parts.Sum(part => part._older) > clients.Count);
    }

    private static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private void Scan(ClientActor client)
    {
        if (!client.IsLeaving)
            Match(client.Client);
    }

    private void Match(IWorkerClient handle)
    {
        if ((filter.Id is { } id && handle.Id != id)
            || (_address is not null && !_address.Equals(handle.Remote.Address))
            || (filter.User is { } user && handle.Admission.User != user))
            return;
        Count++;
        if (CloseWith is not null)
            handle.Dismiss(CloseWith);
        else if (handle.Id < before)
            Keep(handle);
    }

    private void Keep(IWorkerClient client)
    {
        _older++;
        if (_kept.Count == maxCount && client.Id < _kept.First().Key)
            return;
        _kept[client.Id] = client.Describe();
        if (_kept.Count > maxCount)
            _ = _kept.Remove(_kept.First().Key);
    }
}
