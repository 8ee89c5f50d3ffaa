using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Actors;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Membership.Tests;

/// <summary>The lives of the actor system that is a member, whatever becomes of it; here one without a cluster.</summary>
public sealed class MembershipSystemActorSpecs : ActorKit
{
    private static readonly Config Quiet = ConfigurationFactory.ParseString(
        """
        akka { loglevel = OFF, stdout-loglevel = OFF, coordinated-shutdown { exit-clr = off, run-by-clr-shutdown-hook = off } }
        """);

    private readonly Startup _startup = new(clusterPort: true, businessPorts: 0);
    private readonly ConcurrentQueue<ActorSystem> _systems = [];
    private readonly IActorRef _membership;
    private string? _reason;

    public MembershipSystemActorSpecs()
        : base("akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [\"Akka.TestKit.TestEventListener, Akka.TestKit\"] }") =>
        _membership = Sys.ActorOf(MembershipSystemActor.Props(_startup, () => Task.FromResult(Create()), TimeProvider.System));

    private ActorSystem Create()
    {
        if (Volatile.Read(ref _reason) is { } reason)
            throw new StartupException(reason);
        var system = ActorSystem.Create("member", Quiet);
        _systems.Enqueue(system);
        return system;
    }

    private Task Lives(int count) => Eventually.EqualsAsync(count, () => _systems.Count, "lives of the membership");

    private Task LeaveAsync()
    {
        var left = new TaskCompletionSource();
        _membership.Tell(new MembershipSystemActor.Leave(left.SetResult));
        return left.Task.WaitAsync(Eventually.Limit);
    }

    protected override void AfterAll()
    {
        foreach (var system in _systems)
            system.Terminate();
        base.AfterAll();
    }

    [Fact]
    public async Task The_membership_system_starts_once_the_ports_are_open()
    {
        await _membership.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
        Assert.Empty(_systems);

        _startup.ClusterPortOpened(9292);

        await Lives(1);
    }

    [Fact]
    public async Task The_membership_system_starts_while_the_node_still_waits_for_its_data()
    {
        _startup.WaitsFor = "its data";

        await Lives(1);
    }

    [Fact]
    public async Task A_downed_membership_system_restarts_and_the_node_keeps_running()
    {
        _startup.ClusterPortOpened(9292);
        await Lives(1);

        await EventFilter.Warning(contains: "the other members could not reach it").ExpectOneAsync(
            () => CoordinatedShutdown.Get(_systems.Single()).Run(CoordinatedShutdown.ClusterDowningReason.Instance));

        await Lives(2);
        Assert.False(Sys.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_failed_start_of_the_membership_system_is_retried()
    {
        _reason = "the port is in use";
        await EventFilter.Warning(contains: "This server cannot join the Akka.Cluster: the port is in use; rejoining in").ExpectOneAsync(() =>
        {
            _startup.ClusterPortOpened(9292);
            return Task.CompletedTask;
        });

        Volatile.Write(ref _reason, null);

        await Lives(1);
    }

    [Fact]
    public async Task Leave_terminates_the_membership_system_and_starts_no_new_one()
    {
        _startup.ClusterPortOpened(9292);
        await Lives(1);

        await LeaveAsync();

        Assert.True(_systems.Single().WhenTerminated.IsCompleted);
        Assert.IsType<CoordinatedShutdown.ClrExitReason>(CoordinatedShutdown.Get(_systems.Single()).ShutdownReason);
        await LeaveAsync();
        Assert.Single(_systems);
    }

    [Fact]
    public async Task A_leave_that_cuts_a_shutdown_task_short_is_a_warning()
    {
        _startup.ClusterPortOpened(9292);
        await Lives(1);
        var (task, left) = (new TaskCompletionSource<Akka.Done>(), new TaskCompletionSource());
        CoordinatedShutdown.Get(_systems.Single()).AddTask(CoordinatedShutdown.PhaseServiceStop, "flush", () => task.Task);

        await EventFilter.Warning(contains: "so the stop cuts its actors and their shutdown tasks short").ExpectOneAsync(() =>
        {
            _membership.Tell(new MembershipSystemActor.Leave(left.SetResult, Extra: TimeSpan.FromSeconds(0.5) - MembershipSystemActor.LeaveTimeout));
            return left.Task.WaitAsync(Eventually.Limit);
        });

        task.SetResult(Akka.Done.Instance);
    }

    [Fact]
    public async Task Leave_before_the_start_completes_and_prevents_the_start()
    {
        await LeaveAsync();

        _startup.ClusterPortOpened(9292);
        await _membership.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
        Assert.Empty(_systems);
    }
}
