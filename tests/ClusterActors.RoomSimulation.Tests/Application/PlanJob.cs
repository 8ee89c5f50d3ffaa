using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Application;

internal sealed record Work(int Plan);

/// <summary>Works for a while, and then has its room run a plan, which also stops the job.</summary>
internal sealed class PlanJob(World world, Instance instance) : IRoomJob<Work>
{
    public async Task RunAsync(Work input, RoomJobContext job, CancellationToken cancel)
    {
        var plan = world.Plans[input.Plan];
        world.Journal.Note($"{instance} begins attempt {job.Attempt} of {plan}");
        world.Starts.CheckAttempt(instance, plan, job.Attempt);
        await Task.Delay(TimeSpan.FromMilliseconds(plan.Delay), instance.Clock, cancel);
        world.Ledger.NoteReply(instance, plan, await job.Room.CallAsync(new Do(plan.Id), cancel));
    }
}
