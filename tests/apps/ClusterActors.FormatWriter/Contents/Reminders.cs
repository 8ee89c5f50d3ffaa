using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Remind(string Name, int Minutes) : IRoomCall;

public sealed record GetDue(string Name) : IRoomCall<DateTimeOffset?>;

[Room("reminder")]
public sealed class ReminderRoom(Effects effects) : Room<bool>
{
    public ValueTask HandleAsync(Remind call, CancellationToken cancel)
    {
        Alarms.Set(call.Name, TimeSpan.FromMinutes(call.Minutes));
        return default;
    }

    public ValueTask<DateTimeOffset?> HandleAsync(GetDue call, CancellationToken cancel) => new(Alarms.Get(call.Name));

    protected override bool Initial() => false;

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        effects.Add($"alarm {Id}/{name}");
        return default;
    }
}

/// <summary>Alarms with their entries in the index.</summary>
public sealed class Reminders : Content
{
    public override async Task WriteBeforeStopAsync(WritingNode node)
    {
        await node.Room<ReminderRoom>("far").CallAsync(new Remind("due", Minutes: 30));
        await node.Room<ReminderRoom>("far").CallAsync(new Remind("tomorrow", Minutes: 24 * 60));
    }

    // An entry that is due within five minutes has a token of its own kind.
    public override Task WriteBeforeCrashAsync(WritingNode node) => node.Room<ReminderRoom>("near").CallAsync(new Remind("due", Minutes: 4));

    protected override void AddTo(IServiceCollection services) => services.AddRoom<ReminderRoom>();
}
