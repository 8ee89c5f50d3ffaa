using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Draw(string Note) : IRoomCall<int>;

[Room("tickets")]
public sealed class TicketRoom : Room<int>
{
    public int Handle(Draw call)
    {
        Save(State + 1);
        return State;
    }

    protected override int Initial() => 0;
}

/// <summary>The keys of calls. There are enough of them that the older ones are in segments.</summary>
public sealed class Keys : Content
{
    public const int Count = 100;

    /// <summary>Makes the call whose first reply was its number.</summary>
    public static Task<int> DrawAsync(IRooms rooms, int number) =>
        rooms.Get<TicketRoom>("queue").As("ann").CallOnceAsync(new Draw(Accounts.OddNote), $"key-{number}");

    public override async Task WriteBeforeStopAsync(WritingNode node)
    {
        for (var number = 1; number < Count; number++)
            await DrawAsync(node.Get<IRooms>(), number);
    }

    public override Task WriteBeforeCrashAsync(WritingNode node) => DrawAsync(node.Get<IRooms>(), Count);

    protected override void AddTo(IServiceCollection services) =>
        services.AddRoom<TicketRoom>().Configure<RoomOptions>(rooms => rooms.KeyLifetime = TimeSpan.FromDays(1));
}
