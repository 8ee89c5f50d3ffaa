using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public enum Severity
{
    Low,
    High,
}

public sealed record Opened(string Text, Severity Severity);

public sealed record Closed(string Text);

public sealed record Escalate(Severity Severity) : IRoomCall<Severity>;

public sealed record ChargeLater : IRoomCall;

/// <summary>Its alarm calls another room, and in the writer it then fails.</summary>
[Room("incident")]
public sealed class IncidentRoom(Effects effects, IRooms rooms) : Room<Severity>
{
    public Severity Handle(Escalate call)
    {
        var before = State;
        Save(call.Severity);
        History.Append(new Opened("opened", call.Severity));
        History.Append(new Closed("closed"));
        return before;
    }

    public void Handle(ChargeLater call) => Alarms.Set("charge", TimeSpan.Zero);

    protected override Severity Initial() => Severity.Low;

    protected override async ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        var account = await rooms.Get<AccountRoom>("fees").CallAsync(new Deposit(3, "fee"), cancel);
        effects.Add($"fees {account.Notes.Length}");
        if (effects.IsWriter)
            throw new InvalidOperationException("The writer completes no alarm.");
    }
}

/// <summary>Enums by name, the classes of entries in a segment and in the record, and the id of an alarm that has called another room.</summary>
public sealed class Incidents : Content
{
    public const int Count = 40;

    public override async Task WriteBeforeStopAsync(WritingNode node)
    {
        for (var count = 0; count < Count; count++)
            await node.Room<IncidentRoom>("outage").CallAsync(new Escalate(Severity.High));
    }

    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        await node.Room<IncidentRoom>("billed").CallAsync(new ChargeLater());
        await node.Effects.WaitForAsync("fees 1");
    }

    protected override void AddTo(IServiceCollection services) => services.AddRoom<IncidentRoom>();
}
