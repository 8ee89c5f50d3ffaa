using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Links;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Harness;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>The link of a server that is manager and worker to itself, between a manager and an authority that the test plays.</summary>
public sealed class SelfLinkSpecs : IAsyncLifetime
{
    private static readonly CommandRequest AddTwo = new(new ServerCommand.AddThreads(2)) { Seq = "t_1", Epoch = Gates.Epoch, From = "10.0.0.1:9292", Run = "run-1" };

    private LinkHost? _host;
    private IActorRef _link = ActorRefs.Nobody;

    private LinkHost Host => _host!;

    private string Name => $"127.0.0.1:{Host.Port}";

    public async Task InitializeAsync()
    {
        _host = await LinkHost.StartAsync(LinkHost.Settings with { IsWorker = true, IsManager = true }, withAuthority: true);
        await Host.Authority.NextAsync<LeadershipCommands.Open>();
        _link = (await Host.Authority.NextAsync<LeadershipEvents.SelfLinked>()).Message.Link;
    }

    public async Task DisposeAsync() => await Host.DisposeAsync();

    [Fact]
    public async Task The_self_link_is_not_counted_as_a_connection()
    {
        await ReportedAsync(clients: 1);

        Host.Gateway.Tell(GatewayCommands.Subscribe.Instance, Host.Backup.Ref);
        Assert.Equal(Name, (await Host.Backup.NextAsync<GatewayEvents.ManagerLinked>()).Message.Manager.ToString());
        Host.Gateway.Tell(GatewayCommands.Describe.Instance, Host.Backup.Ref);

        Assert.Equal(0, (await Host.Backup.NextAsync<GatewayCommands.Status>()).Message.Links);
    }

    [Fact]
    public async Task A_report_reaches_the_manager_with_the_advertised_address()
    {
        var reported = await ReportedAsync(clients: 7);

        Assert.Equal((PeerKind.ClusterActors, "127.0.0.1", Host.Port), (reported.Server.Kind, reported.Server.Ip, reported.Server.ClustersPort));
        Assert.Equal(7, reported.Report.ClientCount);
    }

    [Fact]
    public async Task The_newest_report_waits_until_the_manager_acknowledges_the_previous_report()
    {
        var first = await ReportedAsync(clients: 1);
        Report(clients: 2);
        Report(clients: 3);
        Host.Time.Advance(ReportRelay.Spacing);

        _link.Tell(new ManagerEvents.ReportTaken(first.Server.Link));

        Assert.Equal(3, (await Host.Manager.NextAsync<ManagerEvents.ServerReported>()).Message.Report.ClientCount);
    }

    [Fact]
    public async Task A_command_goes_to_the_leadership_actor_and_its_reply_follows_pending_reports()
    {
        var server = (await ReportedAsync(clients: 1)).Server;
        _link.Tell(new LinkCommands.Send(AddTwo));
        var (received, link) = await Host.Authority.NextAsync<CommandEvents.Received>();
        Assert.Equal((AddTwo, Name, false), (received.Request, received.Manager, received.IsCshBBrain));
        Report(clients: 2);

        link.Tell(new CommandEvents.Answered(Reply.Done() with { Seq = "t_1" }, received.Request));

        Assert.Equal(2, (await Host.Manager.NextAsync<ManagerEvents.ServerReported>()).Message.Report.ClientCount);
        var (answered, _) = await Host.Manager.NextAsync<ManagerEvents.CommandAnswered>();
        Assert.Equal((server.Link, "t_1", true), (answered.Link, answered.Reply.Seq, answered.Reply.IsDone));
    }

    [Theory]
    [InlineData(Gates.Epoch - 1, true)]
    [InlineData(Gates.Epoch, false)]
    public async Task A_command_is_refused_when_the_server_is_not_the_leader_of_its_epoch(long epoch, bool holds)
    {
        if (!holds)
            Gates.Close(Host.Gate, holder: "10.0.0.2:9292");

        _link.Tell(new LinkCommands.Send(AddTwo with { Epoch = epoch }));

        var (answered, _) = await Host.Manager.NextAsync<ManagerEvents.CommandAnswered>();
        Assert.Equal(("not-authority", "t_1"), (answered.Reply.Code, answered.Reply.Seq));
        Assert.Equal(0, Host.Authority.Waiting);
    }

    [Fact]
    public async Task Leadership_messages_loop_back_to_the_leadership_actor()
    {
        var take = new WorkerRequest.Claim(new ManagerRun(Name, "r"), new VoterSetId(1, "h"), 1, 7);
        _link.Tell(new PeerNotices.Notify(take));
        _link.Tell(new PeerNotices.Announce("10.0.0.2:9292", 8));

        Assert.Equal(new LeadershipEvents.MessageReceived(_link, take), (await Host.Authority.NextAsync<LeadershipEvents.MessageReceived>()).Message);
        Assert.Equal(new LeadershipEvents.Moved("10.0.0.2:9292", 8), (await Host.Authority.NextAsync<LeadershipEvents.Moved>()).Message);
    }

    [Fact]
    public async Task A_leader_sends_worker_and_register_queries_to_itself()
    {
        HoldAuthority();
        Host.Gateway.Tell(new GatewayCommands.AskWorkers(5, "w-1"), Host.Backup.Ref);
        Host.Gateway.Tell(new GatewayCommands.AskRegister(new RegisterQuery.Read(6, "origin/w-1")), Host.Backup.Ref);

        var (list, asker) = await Host.Manager.NextAsync<ManagerQueries.ListWorkers>();
        Assert.Equal("w-1", list.Origin);
        asker.Tell(new ManagerQueries.Workers(Settled: true, [new("w-1", "10.0.0.1:9292")]));
        var workers = (await Host.Backup.NextAsync<GatewayEvents.WorkersAnswered>()).Message;
        Assert.Equal((5, true, new LivingWorker("w-1", "10.0.0.1:9292")), (workers.Ticket, workers.Settled, Assert.Single(workers.Workers)));

        var (register, link) = await Host.Authority.NextAsync<LeadershipQueries.Register>();
        Assert.Equal("origin/w-1", register.Request.Name);
        link.Tell(new LeadershipQueries.RegisterAnswer(
            Reply.Done(new Parameter("revision", "3"), new Parameter("value", "v")) with { Seq = register.Request.Seq }, Gates.Epoch));
        var (answer, _) = await Host.Backup.NextAsync<GatewayEvents.RegisterAnswered>();
        Assert.Equal(new GatewayEvents.RegisterAnswered(6, new RegisterOutcome.Value(3, "v")), answer);
    }

    [Fact]
    public async Task A_query_that_the_manager_never_answers_does_not_block_the_next_query()
    {
        HoldAuthority();
        Host.Gateway.Tell(new GatewayCommands.AskWorkers(1, "lost"), Host.Backup.Ref);
        await Host.Manager.NextAsync<ManagerQueries.ListWorkers>();
        Host.Gateway.Tell(new GatewayCommands.AskWorkers(2, "w-1"), Host.Backup.Ref);

        (await Host.Manager.NextAsync<ManagerQueries.ListWorkers>()).Sender.Tell(new ManagerQueries.Workers(Settled: false, []));

        Assert.Equal(2, (await Host.Backup.NextAsync<GatewayEvents.WorkersAnswered>()).Message.Ticket);
    }

    [Fact]
    public async Task A_stopping_server_closes_its_self_link_immediately()
    {
        var server = (await ReportedAsync(clients: 1)).Server;

        Host.Gateway.Tell(GatewayCommands.Leave.Instance, Host.Backup.Ref);

        var (closed, _) = await Host.Manager.NextAsync<ManagerEvents.LinkClosed>();
        Assert.Equal((server.Link, true), (closed.Link, closed.Left));
        await Host.Backup.NextAsync<GatewayEvents.Left>();
    }

    [Fact]
    public async Task A_server_that_leaves_answers_its_last_command_first()
    {
        await ReportedAsync(clients: 1);
        _link.Tell(new LinkCommands.Send(AddTwo));
        var (received, link) = await Host.Authority.NextAsync<CommandEvents.Received>();
        Host.Gateway.Tell(GatewayCommands.Leave.Instance, Host.Backup.Ref);

        link.Tell(new CommandEvents.Answered(Reply.Done() with { Seq = "t_1" }, received.Request));

        await Host.Manager.NextAsync<ManagerEvents.CommandAnswered>();
        await Host.Manager.NextAsync<ManagerEvents.LinkClosed>();
        await Host.Backup.NextAsync<GatewayEvents.Left>();
    }

    private void HoldAuthority()
    {
        var newest = Host.Gate.Newest!;
        Host.Gate.Publish(newest with { State = newest.State.ObserveLeader(Name, Gates.Epoch, TimeSpan.Zero) });
    }

    private static ServerReport ReportOf(int clients) => new() { Node = "node-1", ClientCount = clients };

    private void Report(int clients) => _link.Tell(new LinkEvents.SendReport(ReportOf(clients)));

    private async Task<ManagerEvents.ServerReported> ReportedAsync(int clients)
    {
        Host.Gateway.Tell(new GatewayCommands.SendReport(ReportOf(clients)));
        return (await Host.Manager.NextAsync<ManagerEvents.ServerReported>()).Message;
    }
}
