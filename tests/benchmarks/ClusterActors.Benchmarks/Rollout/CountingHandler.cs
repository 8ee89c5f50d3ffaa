using System.Globalization;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Benchmarks.Rollout;

public sealed record Tally(long Value = 0);

public sealed record Increment : IRoomCall<long>;

[Room("tally")]
public sealed class TallyRoom : Room<Tally>
{
    public ValueTask<long> HandleAsync(Increment call, CancellationToken cancel)
    {
        Save(new Tally(State.Value + 1));
        return new(State.Value);
    }

    protected override Tally Initial() => new();
}

/// <summary>Increments a room for <c>room/ID</c>, and otherwise that key of the fleet store. Replies with the new value.</summary>
public sealed class CountingHandler(IRooms rooms, IFleetStore store) : IAsyncBusinessHandler
{
    public static void ConfigureServices(IServiceCollection services) => services.AddRoom<TallyRoom>();

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var value = message.Text.Split('/') is ["room", var id]
            ? await rooms.Get<TallyRoom>(id).CallAsync(new Increment(), cancellation)
            : await store.AddAsync(message.Text, 1, cancellation);
        client.Send(value.ToString(CultureInfo.InvariantCulture));
    }
}
