using System.Net;
using Akka.Actor;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Gateway.Tests;

public sealed class PortActorSpecs : ActorKit
{
    private sealed class NoConnections : IConnectionFactory
    {
        public Props Props(Connection connection) => throw new InvalidOperationException("nobody is to connect");
    }

    private readonly LoopGroup _loops = new(new ConnectionSettings());
    private readonly TestProbe _parent;

    public PortActorSpecs()
        : base("akka { loglevel = OFF, stdout-loglevel = OFF }") => _parent = CreateTestProbe();

    [Fact]
    public void The_port_opens_after_the_loops_are_ready_and_its_number_is_reported()
    {
        var io = CreateTestProbe();
        var port = Start(io.Ref);
        io.ExpectMsg<IoActor.WhenReady>(Eventually.Limit);
        _parent.ExpectNoMsg(TimeSpan.Zero);

        port.Tell(IoActor.Ready.Instance, io.Ref);

        Assert.InRange(_parent.ExpectMsg<PortEvents.Opened>(Eventually.Limit).Port, 1, 65535);
    }

    [Fact]
    public void The_port_can_be_reopened_after_its_actor_stops()
    {
        var io = Sys.ActorOf(IoActor.Props(_loops, 1, PollEngine.Auto, TimeProvider.System), "io");
        var first = Start(io);
        var port = _parent.ExpectMsg<PortEvents.Opened>(Eventually.Limit).Port;
        _parent.Watch(first);
        Sys.Stop(first);
        _parent.ExpectTerminated(first, Eventually.Limit);

        Start(io, port);

        Assert.Equal(port, _parent.ExpectMsg<PortEvents.Opened>(Eventually.Limit).Port);
    }

    [Fact]
    public void A_port_in_use_fails_with_a_readable_reason()
    {
        using var other = TcpPort.Open();
        var io = Sys.ActorOf(IoActor.Props(_loops, 1, PollEngine.Auto, TimeProvider.System), "io");

        Start(io, other.Port);

        var failed = _parent.ExpectMsg<PortEvents.Failed>(Eventually.Limit);
        Assert.Equal("port-in-use", failed.Code);
        Assert.Contains("in use", failed.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_port_that_needs_privileges_is_out_of_range()
    {
        Requires.Linux("privileged ports");
        Skip.If(Environment.IsPrivilegedProcess, "root may open every port");
        var io = Sys.ActorOf(IoActor.Props(_loops, 1, PollEngine.Auto, TimeProvider.System), "io");

        Start(io, 81);

        Assert.Equal("out-of-range", _parent.ExpectMsg<PortEvents.Failed>(Eventually.Limit).Code);
    }

    [Fact]
    public void Binding_to_a_non_local_address_is_an_internal_failure()
    {
        var io = Sys.ActorOf(IoActor.Props(_loops, 1, PollEngine.Auto, TimeProvider.System), "io");

        _parent.ChildActorOf(PortActor.Props(
            io, new IPEndPoint(IPAddress.Parse("192.0.2.1"), 0), new ListenSettings(), _loops, new NoConnections()));

        Assert.Equal("internal", _parent.ExpectMsg<PortEvents.Failed>(Eventually.Limit).Code);
    }

    [Fact]
    public void The_actor_confirms_a_close_command_and_stops()
    {
        var io = Sys.ActorOf(IoActor.Props(_loops, 1, PollEngine.Auto, TimeProvider.System), "io");
        var actor = Start(io);
        var port = _parent.ExpectMsg<PortEvents.Opened>(Eventually.Limit).Port;
        _parent.Watch(actor);

        actor.Tell(new PortCommands.Close(DrainAfter: null));

        Assert.Equal(port, _parent.ExpectMsg<PortEvents.Closed>(Eventually.Limit).Port);
        _parent.ExpectTerminated(actor, Eventually.Limit);
    }

    [Fact]
    public void Opening_a_port_fails_when_the_event_loops_cannot_start()
    {
        var io = CreateTestProbe();
        Start(io.Ref, 7070);

        Sys.Stop(io.Ref);

        Assert.Equal(
            "port 7070 cannot be opened: the event loops could not be started",
            _parent.ExpectMsg<PortEvents.Failed>(Eventually.Limit).Reason);
    }

    private IActorRef Start(IActorRef io, int port = 0) => _parent.ChildActorOf(
        PortActor.Props(io, new IPEndPoint(IPAddress.Loopback, port), new ListenSettings(), _loops, new NoConnections()));
}
