using Akka.Actor;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway.Tests.Hosting;

public class NativeHeapActorSpecs() : ActorKit("""akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit" """)
{
    private long _compiled;
    private int _trims;

    [Fact]
    public void After_the_compiler_has_worked_the_native_heap_is_trimmed_for_a_limited_time()
    {
        var actor = ActorOfAsTestActorRef<NativeHeapActor>(NativeHeapActor.Props(() => _compiled, () => _trims++));

        Assert.Equal(NativeHeapActor.TrimsAfterCompiling, TrimsAfter(actor, methods: 5000));
        Assert.Equal(0, TrimsAfter(actor, methods: 60));
        Assert.Equal(NativeHeapActor.TrimsAfterCompiling, TrimsAfter(actor, methods: 60));
    }

    private int TrimsAfter(TestActorRef<NativeHeapActor> actor, int methods)
    {
        _compiled += methods;
        _trims = 0;
        for (var sample = 0; sample < 3 * NativeHeapActor.TrimsAfterCompiling; sample++)
            actor.Tell(new NativeHeapActor.Sample(), ActorRefs.NoSender);
        return _trims;
    }
}
