using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

public class BannedCallSpecs
{
    private const string SampleName = "ClusterActors.Architecture.Tests.Samples.Elsewhere.CallerOfBannedThings";

    /// <summary>Add a line here only with the reason why nothing else will do.</summary>
    private static readonly Allowance[] Allowances =
    [
        new("ClusterActors.Node.Operator.PlainText", "Spectre.Console.Text::.ctor", "it is the one way to a terminal"),
        new("ClusterActors.Membership.FleetActors.FleetActor`1", "Akka.Actor.Futures::Ask", "it is how a handler, which is not an actor, waits for the reply of a user's actor"),
        new("ClusterActors.Worker.Clients.Dispatch.HandlerCall", "System.Runtime.CompilerServices.ValueTaskAwaiter::GetResult", "it consumes a ValueTask that has completed"),
        new("ClusterActors.Store.Files.BusyFiles", "System.Threading.Thread::Sleep", "its callers block on the disk anyway, and Windows reports no closing of a file"),
        new("ClusterActors.Rooms.Context.ReadLane", "System.Threading.Tasks.TaskFactory::StartNew", "Task.Run takes no scheduler, and no step is asynchronous"),
        new("ClusterActors.SignalR.RoomHubs.HubPolicies", "System.Runtime.CompilerServices.TaskAwaiter::GetResult", "an endpoint's convention is synchronous"),
        new("ClusterActors.Web.Applications.Blocking", "System.Runtime.CompilerServices.TaskAwaiter::GetResult", "IDistributedCache has synchronous members"),
        new("ClusterActors.Web.Applications.Blocking", "System.Runtime.CompilerServices.TaskAwaiter`1::GetResult", "IXmlRepository has only synchronous members"),
    ];

    private static readonly Allowance[] RealTimeAllowances =
    [
        new("ClusterActors.Rooms.Hosting.ThreadPoolGuard", "System.Environment::get_TickCount64", "it watches the real thread pool"),
    ];

    [Fact]
    public void The_product_makes_no_banned_call()
    {
        Assert.NotEmpty(Assemblies.Product.SelectMany(type => type.Bodies()));
        Assert.Empty(BannedCallRule.Violations(Assemblies.Product, Allowances));
    }

    [Fact]
    public void Every_allowance_is_needed_and_has_a_reason()
    {
        Assert.All(Allowances, allowance => Assert.NotEmpty(allowance.Reason));
        Assert.All(Allowances, allowance => Assert.NotEmpty(
            BannedCallRule.Violations(Assemblies.Product, [.. Allowances.Where(other => other != allowance)])));
    }

    [Theory]
    [InlineData("WaitOnMonitor", "System.Threading.Monitor::Wait")]
    [InlineData("ReadLock", "System.Threading.ReaderWriterLockSlim::EnterReadLock")]
    [InlineData("StartNew", "System.Threading.Tasks.TaskFactory::StartNew")]
    [InlineData("Sleep", "System.Threading.Thread::Sleep")]
    [InlineData("<SleepInLambda>b__4_0", "System.Threading.Thread::Sleep")]
    [InlineData("MoveNext", "System.Threading.Thread::Sleep")] // in an async method
    [InlineData("Now", "System.DateTime::get_Now")]
    [InlineData("UtcNow", "System.DateTime::get_UtcNow")]
    [InlineData("OffsetUtcNow", "System.DateTimeOffset::get_UtcNow")]
    [InlineData("Ask", "Akka.Actor.Futures::Ask")]
    [InlineData("Result", "System.Threading.Tasks.Task`1::get_Result")]
    [InlineData("Wait", "System.Threading.Tasks.Task::Wait")]
    [InlineData("GetResult", "System.Runtime.CompilerServices.TaskAwaiter`1::GetResult")]
    public void The_rule_reports_each_banned_call(string method, string call) =>
        Assert.Contains(
            $"{SampleName} calls {call} (in {method})",
            BannedCallRule.Violations([Assemblies.Sample("CallerOfBannedThings")], []));

    [Theory]
    [InlineData("LockingActor", "LockOnObject", "System.Threading.Monitor::Enter")]
    [InlineData("LockingActor", "LockOnLock", "System.Threading.Lock::EnterScope")]
    [InlineData("LockingActor", "Run", "System.Threading.Tasks.Task::Run")]
    [InlineData("LockingActor", "MoveNext", "System.Threading.Tasks.Task::Run")] // in an async method
    [InlineData("LockingRoundEnd", "RoundEnded", "System.Threading.Lock::EnterScope")]
    public void The_rule_reports_a_lock_or_Task_Run_in_an_actor_or_an_event_loop(string type, string method, string call)
    {
        var sample = Assemblies.Sample(type);

        Assert.Contains($"{sample.FullName} calls {call} (in {method})", BannedCallRule.Violations([sample], []));
    }

    [Fact]
    public void The_rule_accepts_await_and_in_other_classes_a_lock_and_Task_Run() =>
        Assert.Empty(BannedCallRule.Violations([Assemblies.Sample("CallerOfNothingBanned")], []));

    [Fact]
    public void Rooms_use_real_time_only_through_their_clock()
    {
        var rooms = Assemblies.Product.Where(RealTimeRule.AppliesTo).ToList();

        Assert.Empty(RealTimeRule.Violations(rooms, RealTimeAllowances));
        Assert.All(RealTimeAllowances, allowance => Assert.NotEmpty(
            RealTimeRule.Violations(rooms, [.. RealTimeAllowances.Where(other => other != allowance)])));
    }

    [Fact]
    public void The_rule_reports_each_use_of_real_time_and_accepts_a_clock()
    {
        var sample = Assemblies.Sample("CallerOfRealTime");
        var violations = RealTimeRule.Violations([sample], []);

        Assert.All(sample.Methods, method => Assert.Single(violations, line => line.EndsWith($"(in {method.Name})", StringComparison.Ordinal)));
        Assert.Empty(RealTimeRule.Violations([Assemblies.Sample("CallerOfNothingBanned")], []));
    }

    [Fact]
    public void An_allowance_covers_one_call_of_one_type()
    {
        var sample = Assemblies.Sample("CallerOfBannedThings");
        var all = BannedCallRule.Violations([sample], []);
        var most = BannedCallRule.Violations([sample], [new(SampleName, "System.DateTime::get_Now", "a sample")]);

        Assert.Equal([$"{SampleName} calls System.DateTime::get_Now (in Now)"], all.Except(most));
        Assert.Equal(all, BannedCallRule.Violations([sample], [new("Another.Type", "System.DateTime::get_Now", "a sample")]));
    }
}
