using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Charge(int Cents) : IRoomCall;

[Room("invoice")]
public sealed class InvoiceRoom(Effects effects) : Room<bool>
{
    public void Handle(Charge call) => Jobs.Start("charge", call);

    protected override bool Initial() => false;

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        effects.Add("charge given up");
        return default;
    }
}

public sealed class ChargeJob(Effects effects) : IRoomJob<Charge>
{
    public Task RunAsync(Charge input, RoomJobContext job, CancellationToken cancel)
    {
        effects.Add($"charge {input.Cents}");
        return effects.IsWriter ? throw new PermanentJobException("The card was declined.") : Task.CompletedTask;
    }
}

public sealed class Billing : IScheduledJob
{
    public Task RunAsync(DateTimeOffset due, CancellationToken cancel) => Task.CompletedTask;
}

/// <summary>What waits for an operator: a job that is set aside, and a paused schedule.</summary>
public sealed class StoppedWork : Content
{
    public override async Task WriteBeforeStopAsync(WritingNode node)
    {
        await node.Room<InvoiceRoom>("1042").CallAsync(new Charge(500));
        await node.Effects.WaitForAsync("charge given up");
        await WritingNode.CommandAsync("jobs", "pause", nameof(Billing));
    }

    protected override void AddTo(IServiceCollection services) =>
        services.AddRoom<InvoiceRoom>().AddRoomJob<ChargeJob>().AddFleetSchedule<Billing>("0 * * * *");
}
