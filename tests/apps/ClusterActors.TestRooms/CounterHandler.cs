using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.TestRooms;

public sealed record Counter(long Value = 0, int AlarmsSet = 0, int AlarmsFired = 0);

public sealed record Add(int Amount) : IRoomCall<long>;

/// <summary>A counter that always has an alarm after an increment. The alarm outlasts the idle time, so it must wake the room.</summary>
[Room("counter")]
public sealed class CounterRoom : Room<Counter>
{
    public ValueTask<long> HandleAsync(Add call, CancellationToken cancel)
    {
        if (call.Amount == 0)
            return new(State.Value);
        var needsAlarm = State.AlarmsSet == State.AlarmsFired;
        if (needsAlarm)
            Alarms.Set("check", TimeSpan.FromSeconds(5));
        Save(State with { Value = State.Value + call.Amount, AlarmsSet = State.AlarmsSet + (needsAlarm ? 1 : 0) });
        return new(State.Value);
    }

    protected override Counter Initial() => new();

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        Save(State with { AlarmsFired = State.AlarmsFired + 1 });
        return default;
    }
}

/// <summary>
/// Runs <c>TOKEN ROOM AMOUNT</c> without waiting for earlier calls. It replies <c>TOKEN ok VALUE</c>, <c>TOKEN failed REASON</c>
/// or <c>TOKEN unknown REASON</c>.
/// </summary>
public sealed class CounterHandler(IRooms rooms) : IBusinessHandler
{
    public bool NeverBlocks => true;

    public static void ConfigureServices(IServiceCollection services) =>
        services.AddRoom<CounterRoom>().Configure<RoomOptions>(options => options.IdleTimeout = TimeSpan.FromSeconds(3));

    public void OnMessage(IClient client, in ClientMessage message) => _ = CallAsync(client, message.Text.Split(' '));

    private async Task CallAsync(IClient client, string[] words)
    {
        try
        {
            client.Send($"{words[0]} ok {await rooms.Get<CounterRoom>(words[1]).CallAsync(new Add(int.Parse(words[2], null)))}");
        }
        catch (RoomException failure)
        {
            client.Send($"{words[0]} {(failure.MayHaveHappened ? "unknown" : "failed")} {failure.Message}");
        }
    }
}
