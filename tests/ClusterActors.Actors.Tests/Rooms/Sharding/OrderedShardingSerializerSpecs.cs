using Akka.Actor;
using Akka.Cluster.Sharding;
using ClusterActors.Rooms.Sharding;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

public sealed class OrderedShardingSerializerSpecs
{
    private const int ShardingIdentifier = 13;
    private const string CoordinatorState = "AA";

    // Field 4 of the state, which has the shards without a region.
    private const byte UnallocatedShard = 0x22;

    [Fact]
    public async Task The_state_of_the_coordinator_is_written_in_one_order_and_in_the_format_of_Akka()
    {
        var system = ActorSystem.Create("ordered", ShardedRooms.Serializers().WithFallback(ClusterSharding.DefaultConfig()));
        try
        {
            var fields = Enumerable.Range('a', 26).Select(name => new byte[] { UnallocatedShard, 1, (byte)name }).ToList();
            var state = system.Serialization.Deserialize([.. Enumerable.Reverse(fields).SelectMany(field => field)], ShardingIdentifier, CoordinatorState);

            var serializer = system.Serialization.FindSerializerFor(state);

            Assert.Equal(ShardingIdentifier, serializer.Identifier);
            Assert.Equal(fields.SelectMany(field => field), serializer.ToBinary(state));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Theory]
    [InlineData("BH", "BeginHandOff", 2)]
    [InlineData("BE", "ShardHome", 1)]
    public async Task The_messages_of_a_move_are_published_for_the_shards_of_rooms(string manifest, string type, int events)
    {
        var system = ActorSystem.Create("ordered", ShardedRooms.Serializers().WithFallback(ClusterSharding.DefaultConfig()));
        try
        {
            using var inbox = Inbox.Create(system);
            system.EventStream.Subscribe(inbox.Receiver, typeof(ShardMoved));

            foreach (var shard in "abc 128 127".Split(' '))
            {
                var message = system.Serialization.Deserialize([0x0A, 3, .. shard.Select(digit => (byte)digit)], ShardingIdentifier, manifest);
                Assert.Equal(type, message.GetType().Name);
                system.Serialization.Serialize(message);
            }

            for (var count = 0; count < events; count++)
                Assert.Equal(new ShardMoved(127, IsHandOff: manifest == "BH"), await inbox.ReceiveAsync(Eventually.Limit));
        }
        finally
        {
            await system.Terminate();
        }
    }
}
