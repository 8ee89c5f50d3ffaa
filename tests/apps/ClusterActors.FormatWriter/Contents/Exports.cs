using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Export(string Query) : IRoomCall;

public sealed record Finish(string Result) : IRoomCall;

public sealed record GetResult : IRoomCall<string>;

[Room("export")]
public sealed class ExportRoom : Room<string>
{
    public void Handle(Export call) => Jobs.Start("export", call);

    public void Handle(Finish call)
    {
        Save(call.Result);
        Jobs.Stop("export");
    }

    public string Handle(GetResult call) => State;

    protected override string Initial() => "";
}

public sealed class ExportJob(Effects effects) : IRoomJob<Export>
{
    public async Task RunAsync(Export input, RoomJobContext job, CancellationToken cancel)
    {
        await effects.AddAndHoldAsync($"job {input.Query}", cancel);
        await job.Room.CallAsync(new Finish(job.Attempt > 1 ? $"{input.Query}, restarted" : input.Query), cancel);
    }
}

/// <summary>A job that is running.</summary>
public sealed class Exports : Content
{
    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        await node.Room<ExportRoom>("running").CallAsync(new Export("orders"));
        await node.Effects.WaitForAsync("job orders");
    }

    protected override void AddTo(IServiceCollection services) => services.AddRoom<ExportRoom>().AddRoomJob<ExportJob>();
}
