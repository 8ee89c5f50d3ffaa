using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

/// <summary>Writes another text each time, as a converter that encrypts does.</summary>
public sealed class NonceConverter : JsonConverter<string>
{
    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()!.Split(':', 2)[1];

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue($"{Guid.NewGuid():N}:{value}");
}

public sealed record Swipe([property: JsonConverter(typeof(NonceConverter))] string Card) : IRoomCall<int>;

[Room("cards")]
public sealed class CardRoom : Room<int>
{
    public int Handle(Swipe call)
    {
        Save(State + 1);
        return State;
    }

    protected override int Initial() => 0;
}

/// <summary>The alias by which a room recognizes a repeated call whose JSON varies.</summary>
public sealed class Aliases : Content
{
    public static Task<int> ChargeAsync(IRooms rooms, string key) => rooms.Get<CardRoom>("till").As("ann").CallOnceAsync(new Swipe(Accounts.OddNote), key);

    public override Task WriteBeforeCrashAsync(WritingNode node) => ChargeAsync(node.Get<IRooms>(), "stored");

    protected override void AddTo(IServiceCollection services) => services.AddRoom<CardRoom>();
}
