using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Price(int Cents) : IRoomCall;

[Room("product")]
public sealed class ProductRoom : Room<Price>
{
    public void Handle(Price call) => Save(call);

    protected override Price Initial() => new(0);
}

public sealed class ProductRows(Effects effects) : IRoomProjection<Price>
{
    public Task ApplyAsync(IReadOnlyList<SavedRoom<Price>> rooms, CancellationToken cancel) =>
        Task.WhenAll(rooms.Select(room => effects.AddAndHoldAsync($"row {room.Id} {room.State?.Cents}", cancel)));
}

/// <summary>A state that its projection has not received, so that only a marker leads to it.</summary>
public sealed class Projections : Content
{
    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        await node.Room<ProductRoom>("lamp").CallAsync(new Price(1999));
        await node.Effects.WaitForAsync("row lamp 1999");
    }

    protected override void AddTo(IServiceCollection services) => services.AddRoom<ProductRoom>().AddRoomProjection<ProductRoom, ProductRows>();
}
