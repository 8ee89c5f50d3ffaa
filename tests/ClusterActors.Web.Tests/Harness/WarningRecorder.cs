using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Web.Tests.Harness;

/// <summary>Records the warnings and errors of an actor system.</summary>
internal static class WarningRecorder
{
    private sealed class RecorderActor(ConcurrentQueue<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Enqueue(message.ToString()!);
    }

    /// <summary>Starts recording, and returns the queue that receives the lines.</summary>
    public static ConcurrentQueue<string> Start(ActorSystem system)
    {
        var lines = new ConcurrentQueue<string>();
        var recorder = system.ActorOf(Props.Create(() => new RecorderActor(lines)));
        system.EventStream.Subscribe(recorder, typeof(Warning));
        system.EventStream.Subscribe(recorder, typeof(Error));
        return lines;
    }
}
