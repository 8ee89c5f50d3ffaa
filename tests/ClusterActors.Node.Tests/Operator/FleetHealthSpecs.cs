using ClusterActors.Client;
using ClusterActors.Node.Operator;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Operator;

public sealed class FleetHealthSpecs
{
    private static readonly ServerReport Usual = new() { Port = 9090, ClientCount = 10, MaxClientCount = 100, Release = "0.17.0" };
    private static readonly ServerReport WithoutPort = Usual with { Port = 0, ClientCount = 0 };

    public static TheoryData<string, string> Cases => new()
    {
        { "late", "Warning: b has not reported for 4 s" },
        { "unreachable", "Error: b cannot be reached" },
        { "draining", "Warning: b is draining, 10 clients left" },
        { "starting", "Warning: b is starting" },
        { "stopping", "Warning: b is not ready, and gets only the clients that no other worker can take" },
        { "not ready", "Warning: b is not ready, and gets no new clients until it can write" },
        { "nearly full", "Warning: b is nearly full: 90 of 100 clients" },
        { "closed", "Warning: b has no open client port" },
        { "note", "Warning: b shares its id: rename it" },
        { "damaged", "Error: b does not serve its store, which is damaged" },
        { "degraded", "Warning: b has too few replicas of store c: d is away" },
        { "left", "Info: b has left" },
        { "lost", "Error: b is lost. If it will not return, run 'decommission b'" },
    };

    [Fact]
    public void A_fleet_without_problems_is_well()
    {
        var health = FleetHealth.Of(Fleet(Worker("a"), Worker("b")));

        Assert.Empty(health.Problems);
        Assert.Equal((Severity.Info, 1), (health.Level, health.Voting));
        Assert.Equal(["a", "b", "m"], health.Servers.Select(server => server.Node));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_problem_of_one_worker_has_its_level_and_sentence(string kind, string expected)
    {
        var b = Worker("b");
        var draining = b with { State = ServerState.Draining };
        var worker = kind switch
        {
            "late" => b with { State = ServerState.Late, LastReport = 4200 },
            "unreachable" => b with { State = ServerState.Unreachable },
            "draining" => draining,
            "starting" => draining with { Report = WithoutPort with { MaxClientCount = 0, NotReady = true, LastResort = true, Starting = true } },
            "stopping" => draining with { Report = Usual with { NotReady = true, LastResort = true } },
            "not ready" => draining with { Report = Usual with { NotReady = true } },
            "nearly full" => b with { Report = Usual with { ClientCount = 90 } },
            "closed" => b with { Report = WithoutPort with { MaxClientCount = 0 } },
            "note" => b with { Notes = ["duplicate: shares its id: rename it"] },
            "damaged" => b with { Report = Usual with { Origins = [new("b", OriginState.Broken)] } },
            "degraded" => b with { Report = Usual with { Origins = [new("c", OriginState.Degraded) { Why = "d is away" }] } },
            _ => b with { State = ServerState.Gone, Left = kind == "left" },
        };

        Assert.Equal([expected], Lines(Fleet(Worker("a"), worker)));
    }

    [Fact]
    public void The_worst_problem_comes_first_and_that_of_the_fleet_before_that_of_a_server()
    {
        var view = Fleet(Worker("a") with { State = ServerState.Draining }, Worker("b") with { State = ServerState.Unreachable });

        Assert.Equal(["Error: No worker accepts clients", "Error: b cannot be reached", "Warning: a is draining, 10 clients left"], Lines(view));
        Assert.Equal(["Error: No leader: too few voters"], Lines(Fleet(Worker("a")) with { Authority = null, Why = "too few voters." }));
        Assert.Equal("Error: Every worker is full", Lines(Fleet(Worker("a", Usual with { ClientCount = 100 })))[0]);
    }

    [Fact]
    public void A_voter_that_is_linked_but_silent_is_late_and_does_not_vote()
    {
        var view = Fleet(Worker("a")) with { Voters = [Voter("m", 1), Voter("n", 2) with { Seen = 7000 }, Voter("o", 3)] };

        Assert.Equal(["Warning: The fleet has no leader if one more voter fails", "Warning: n has not reported for 7 s"], Lines(view));
        Assert.Equal(2, FleetHealth.Of(view).Voting);
        Assert.Contains("4 servers: 3 up, 1 late", StatusTable.Headline(view, 200), StringComparison.Ordinal);
        VoterView[] unable = [Voter("n", 2) with { Admitted = false }, Voter("o", 3) with { Silent = 9 }];
        Assert.Equal(0, FleetHealth.Of(view with { Voters = unable }).Voting);
    }

    [Fact]
    public void Workers_whose_ports_are_closed_accept_no_clients_but_an_application_needs_no_port()
    {
        var closed = Worker("a", WithoutPort with { MaxClientCount = 0 });
        var (withHubs, withoutHubs) = (Worker("c", WithoutPort with { Hosted = true, ClientTotal = 3 }), Worker("d", WithoutPort));

        Assert.Equal("Error: No worker accepts clients", Lines(Fleet(closed, withoutHubs))[0]);
        Assert.EndsWith("0/0 clients", StatusTable.Headline(Fleet(closed), 200), StringComparison.Ordinal);
        Assert.Empty(Lines(Fleet(withHubs)).Concat(Lines(Fleet(withoutHubs))));
        Assert.Equal(
            ["c", "d"],
            FleetServers.Of(Fleet(closed, withHubs, withoutHubs), null).Where(server => server.IsApplication).Select(server => server.Node));
    }

    [Fact]
    public void A_lost_worker_is_no_problem_once_it_is_dismissed_and_holds_no_data()
    {
        var view = Fleet(Worker("a"), Worker("old") with { State = ServerState.Unreachable }) with { Missing = [new("older", "10.0.0.9:2")] };
        var data = Data() with { Dismissed = ["old", "older"] };

        Assert.Empty(Lines(view, data));
        Assert.Equal(["Error: old cannot be reached"], Lines(view, data with { LocalStores = [new("old", OriginState.Serving) { Primary = "old" }] }));
    }

    [Fact]
    public void A_voter_that_waits_for_its_data_is_the_first_problem() => Assert.Equal(
        "Error: Nothing can be stored yet: the reason", Lines(Fleet(), Data() with { FoundingProblem = "the reason" })[0]);

    [Fact]
    public void A_server_that_has_not_reported_to_a_restarted_manager_is_listed_once()
    {
        var view = Fleet(Worker("a"));
        var withVoter = view with { Voters = [Voter("m", 1), new("10.0.0.9:2")] };
        var data = Data(new StoreView("b", OriginState.Waiting) { Primary = "b" }) with { Workers = [new("b"), new("without-data")] };

        Assert.Equal(["10.0.0.9:2 unreachable"], Missing(withVoter, null));
        Assert.Equal(["10.0.0.9:2 unreachable"], Missing(withVoter, data));
        Assert.Equal(["b unreachable"], Missing(view, data));
        Assert.Equal(["b unreachable"], Missing(view with { Missing = [new("b", "10.0.0.9:2")] }, null));
        Assert.Equal(["b unreachable"], Missing(withVoter with { Missing = [new("b", "10.0.0.9:2")] }, data));

        static IEnumerable<string> Missing(ViewReply view, DataView? data) =>
            FleetServers.Of(view, data).Where(server => server.Node is not ("a" or "m")).Select(server => $"{server.Node} {server.StateWord}");
    }

    [Fact]
    public void A_standalone_server_needs_neither_a_leader_nor_a_replica()
    {
        var server = Worker("a", Usual with { Origins = [new("a", OriginState.Degraded)] }) with { ClustersPort = 0 };

        Assert.Equal(["Info: a has no replica of its store until another worker joins"], Lines(new ViewReply(1, null, 0, "a", [server])));
    }

    [Fact]
    public void Stores_in_the_same_state_share_one_line()
    {
        var view = Fleet(Worker("a"), Worker("b"));
        var data = Data(new StoreView("c", OriginState.Degraded)) with
        {
            Partitions = [.. Enumerable.Range(0, 256).Select(at => new StoreView($"fleet/{at}", at < 100 ? OriginState.Waiting : OriginState.Serving))],
        };

        Assert.Equal(["Error: 100 of 256 partitions are unavailable", "Warning: Local store c has too few replicas"], Lines(view, data));
        Assert.Equal(Severity.Warning, FleetHealth.Of(view, data with { IsSettled = false }).Level);
    }

    [Fact]
    public void The_data_adds_only_what_no_server_has_reported()
    {
        var data = Data(new StoreView("a", OriginState.Waiting));
        ViewReply Reporting(OriginState state) => Fleet(Worker("a", Usual with { Origins = [new("a", state)] }), Worker("b"));

        Assert.Equal(["Error: a rejects writes to its store"], Lines(Reporting(OriginState.Waiting), data));
        Assert.Equal("Error: Local store a is unavailable", Lines(Reporting(OriginState.Degraded), data)[0]);
    }

    [Fact]
    public void Unknown_data_a_low_disk_and_a_lost_database_are_problems()
    {
        var view = Fleet(Worker("a"));

        Assert.Equal("The state of the data is unknown: no reply", FleetHealth.Of(view, null, "no reply.").Problems.Single().Sentence);
        Assert.Equal(["Warning: a has only 512 MiB of free disk"], Lines(view, Data() with { Workers = [new("a") { IsLive = true, FreeBytes = 1 << 29 }] }));
        Assert.Equal(["Error: PostgreSQL is unavailable"], Lines(view, Data() with { Schema = "shop", DatabaseProblem = "refused" }));
    }

    private static ServerView Worker(string node, ServerReport? report = null) => new(node, ServerState.Up, "10.0.0.1", 9292, 1, 300, report ?? Usual);

    private static VoterView Voter(string node, int port) => new($"10.0.0.9:{port}") { Node = node, Role = 2, Linked = true, Seen = 100, Admitted = true };

    private static ViewReply Fleet(params ServerView[] workers) => new(workers.Length, "m", 1, "m", workers) { Voters = [Voter("m", 1)] };

    private static DataView Data(params StoreView[] localStores) =>
        new("m") { IsSettled = true, LocalStores = localStores, Workers = [new("a") { IsLive = true }, new("b") { IsLive = true }] };

    private static string[] Lines(ViewReply view, DataView? data = null) =>
        [.. FleetHealth.Of(view, data).Problems.Select(problem => $"{problem.Level}: {problem.Sentence}")];
}
