using Akka.Actor;
using Akka.Dispatch;
using ClusterActors.Core.Hosting;
using ClusterActors.TestHarness;

namespace ClusterActors.Gateway.Tests.Hosting;

public sealed class WorkChainSpecs
{
    private sealed class Runner : UntypedActor
    {
        protected override void OnReceive(object message) => ((Action)message)();
    }

    [Fact]
    public async Task A_successor_runs_after_its_step_on_the_same_thread_and_without_its_contexts()
    {
        var user = new AsyncLocal<string?>();
        var seen = NewResult<(bool IsSameThread, bool IsAfter, string? User, SynchronizationContext? Context)>();

        Start(() =>
        {
            var thread = Thread.CurrentThread;
            var hasEnded = false;
            user.Value = "alice";
            SynchronizationContext.SetSynchronizationContext(new SynchronizationContext());
            Continue(() => seen.SetResult((Thread.CurrentThread == thread, hasEnded, user.Value, SynchronizationContext.Current)));
            hasEnded = true;
        });

        Assert.Equal((true, true, null, null), await seen.Task.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task A_successor_that_blocks_delays_no_further_work_of_its_step()
    {
        using var released = new ManualResetEventSlim();
        var wasReleased = NewResult<bool>();

        Start(() =>
        {
            Continue(() => wasReleased.SetResult(released.Wait(Eventually.Limit)));
            Continue(released.Set);
        });

        Assert.True(await wasReleased.Task);
    }

    [Fact]
    public async Task The_last_step_of_a_long_chain_leaves_its_successor_to_the_pool()
    {
        using var released = new ManualResetEventSlim();
        var wasReleased = NewResult<bool>();

        Start(() => Step(1));

        Assert.True(await wasReleased.Task);

        void Step(int number)
        {
            Continue(number < WorkChain.MaxSteps ? () => Step(number + 1) : released.Set);
            if (number == WorkChain.MaxSteps)
                wasReleased.SetResult(released.Wait(Eventually.Limit));
        }
    }

    [Fact]
    public async Task A_step_can_wait_for_an_actor_that_it_has_sent_an_ordinary_message()
    {
        using var system = ActorSystem.Create("chain", SleepingDispatcher.Settings(lease: TimeSpan.FromHours(1)).WithFallback(NodeAkka.Defaults));
        var actor = system.ActorOf(Props.Create(() => new Runner()).WithDispatcher(SleepingDispatcher.Name));
        await actor.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
        using var replied = new ManualResetEventSlim();
        var hasReplied = NewResult<bool>();

        Start(() =>
        {
            actor.Tell(new Action(replied.Set), ActorRefs.NoSender);
            hasReplied.SetResult(replied.Wait(Eventually.Limit));
        });

        Assert.True(await hasReplied.Task);
    }

    private static TaskCompletionSource<T> NewResult<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static void Start(Action step) => WorkChain.Start(new ActionRunnable(step), preferLocal: false);

    private static void Continue(Action step) => WorkChain.Continue(new ActionRunnable(step));
}
