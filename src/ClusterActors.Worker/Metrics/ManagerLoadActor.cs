using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership;

namespace ClusterActors.Worker.Metrics;

/// <summary>Samples the load of a dedicated manager for its status. Such a node sends no reports, because they would register it as a worker.</summary>
internal sealed class ManagerLoadActor(IMachineSampler sampler, LeadershipGate gate, TimeSpan interval) : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded;

    public static Props Props(IMachineSampler sampler, LeadershipGate gate, TimeSpan interval) =>
        Akka.Actor.Props.Create(() => new ManagerLoadActor(sampler, gate, interval));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), interval);

    protected override void OnReceive(object message)
    {
        if (message is not Tick)
        {
            Unhandled(message);
            return;
        }

        var sample = sampler.Sample();
        gate.Load = new ManagerLoad(sample.CpuUsage, sample.ProcessCpuUsage, sample.MemoryTotal, sample.MemoryUsed, sample.ProcessMemory);
    }
}
