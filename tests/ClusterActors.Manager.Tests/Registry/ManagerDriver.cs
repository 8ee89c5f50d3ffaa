using ClusterActors.Gateway;
using ClusterActors.Manager.Commands;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Harness;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>Drives the pure functions of the manager the way its actor does, on a clock that stands until it is moved.</summary>
internal sealed class ManagerDriver(ManagerSettings? settings = null, int seed = 20)
{
    public static readonly ManagerSettings Settings = new()
    {
        Node = "manager-1",
        LeaseTime = TimeSpan.FromSeconds(10),
        ReportInterval = TimeSpan.FromSeconds(1),
        CshBBrainLateAfter = TimeSpan.FromSeconds(90),
        CshBBrainMaxClientCount = 200,
        ForgetAfter = TimeSpan.FromSeconds(60),
        KeepGone = TimeSpan.FromSeconds(300),
        MaxServers = 2000,
        CommandTimeout = TimeSpan.FromSeconds(5),
    };

    private readonly Random _random = new(seed);
    private readonly List<ManagerNotice> _notices = [];

    private readonly List<CommandEffect> _effects = [];

    private int _tokens;
    private long _tickets;
    private int _seqs;

    public ManagerState State { get; private set; } = new() { Settings = settings ?? Settings };

    public TimeSpan Now { get; private set; }

    /// <summary>Everything noted so far; the next read starts anew.</summary>
    public IReadOnlyList<ManagerNotice> TakeNotices()
    {
        ManagerNotice[] taken = [.. _notices];
        _notices.Clear();
        return taken;
    }

    public void Advance(double seconds) => Now += TimeSpan.FromSeconds(seconds);

    public static ServerReport AWorker(string? node, int clients = 0, int max = 50, double? cpu = null, int port = 9090) => new()
    {
        Node = node,
        ClientCount = clients,
        MaxClientCount = max,
        CpuUsage = cpu,
        Port = port,
        Role = 1,
    };

    public IReportReceipt Report(long link, ServerReport report, PeerKind kind = PeerKind.ClusterActors)
    {
        var server = new LinkedServer(new LinkId(link), kind, $"10.0.0.{link % 250}", 9292);
        var (next, receipt) = ReportIntake.Take(State, new ServerReported(server, report), Now);
        Apply(next);
        return receipt;
    }

    public void Close(long link, bool left = false, string reason = "connection reset")
    {
        var closed = new LinkClosed(new LinkId(link), left, reason);
        Apply(Departures.Close(State, closed, Now));
        Apply(CommandCompletion.Lose(State, closed, Now));
    }

    public void Release(long link) => Apply(Departures.Close(State, new LinkClosed(new LinkId(link), Left: true, "released") { IsReleased = true }, Now));

    /// <summary>Orders a command and gives its ticket.</summary>
    public long Order(string? node, ServerCommand command, string? seq = null, string? by = null, string from = "10.0.0.7")
    {
        var order = new Command(new CommandRequest(command) { Node = node, Seq = seq, By = by, Epoch = 3 }, from);
        Apply(CommandDispatch.Enqueue(State, order, ++_tickets, Now, () => $"made-{++_seqs}"));
        return _tickets;
    }

    /// <summary>A reply comes on a link.</summary>
    public void Reply(long link, Reply reply) => Apply(CommandCompletion.HandleAnswer(State, new CommandAnswered(new LinkId(link), reply), Now));

    /// <summary>The time of a command may have come.</summary>
    public void Expire() => Apply(CommandCompletion.Expire(State, Now));

    /// <summary>Commands sent since the last look, by link.</summary>
    public IReadOnlyList<(long Link, CommandRequest Request)> TakeSent() =>
        [.. Take<CommandEffect.Send>().Select(sent => (sent.Link.Value, sent.Request))];

    /// <summary>Answers given since the last look, by ticket.</summary>
    public IReadOnlyList<(long Ticket, Reply Reply)> TakeAnswers() =>
        [.. Take<CommandEffect.Answer>().Select(answer => (answer.Ticket, answer.Reply))];

    /// <summary>The one answer since the last look.</summary>
    public Reply TakeAnswer() => Assert.Single(TakeAnswers()).Reply;

    /// <summary>The Akka.Cluster says something of a server.</summary>
    public void Hear(IMemberEvent news) => Apply(MemberEventRules.Apply(State, news, Now));

    public void Tick() => Apply(Housekeeping.Tick(State, Now));

    public IAllocationAnswer Ask(string? key = null, bool explain = false, string? origin = null, string from = "", params string[] avoid) =>
        Ask(new Allocate(key, explain) { Origin = origin, From = from, Avoid = [.. avoid] });

    public IAllocationAnswer Ask(Allocate request)
    {
        var decision = Allocation.Decide(State, request, Now, _random, () => $"lease-{++_tokens}");
        Apply(decision.State);
        return decision.Answer;
    }

    public AllocationGranted Grant(string? key = null, bool explain = false, string? origin = null, string from = "", params string[] avoid) =>
        Assert.IsType<AllocationGranted>(Ask(key, explain, origin, from, avoid));

    public AllocationRefused Refusal(string? key = null, bool explain = false, string? origin = null) =>
        Assert.IsType<AllocationRefused>(Ask(key, explain, origin));

    public FleetView View() => FleetViews.Of(State, Now, Gates.Open());

    public ServerState StateOf(string node) => View().Servers.Single(server => server.Node == node).State;

    public ServerEntry Entry(string node) => State.Registry.Find(node) ?? throw new KeyNotFoundException(node);

    private List<T> Take<T>()
        where T : CommandEffect
    {
        var taken = _effects.OfType<T>().ToList();
        _effects.RemoveAll(effect => effect is T);
        return taken;
    }

    private void Apply(CommandStep step)
    {
        _effects.AddRange(step.Effects);
        Apply(step.State);
    }

    private void Apply(ManagerState next)
    {
        _notices.AddRange(next.Notices);
        State = next.Remember(DateTimeOffset.UnixEpoch + Now).WithoutNotices();
    }
}
