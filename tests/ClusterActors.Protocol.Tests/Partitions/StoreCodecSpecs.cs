using System.Buffers;
using System.Text;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Protocol.Tests.Partitions;

public class StoreCodecSpecs
{
    [Fact]
    public void A_request_has_the_documented_bytes()
    {
        var bytes = new ArrayBufferWriter<byte>();

        StoreCodec.Write(bytes, new StoreRequest(300, StoreOperation.Put, 7, "k"u8.ToArray()) { Value = "v"u8.ToArray(), Condition = EntryCondition.Absent });

        // id, operation, partition + 1, key, value, condition, lifetime, number
        Assert.Equal("AC02" + "02" + "08" + "016B" + "0176" + "01" + "00" + "00", Convert.ToHexString(bytes.WrittenSpan));
    }

    [Fact]
    public void Items_survive_a_round_trip_and_no_truncated_item_is_accepted()
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var version = new EntryVersion(random.NextInt64(), random.Next(), random.NextInt64());
            var request = new StoreRequest(random.NextInt64(), StoreOperation.Add, random.Next(-1, 256), new byte[random.Next(200)])
            {
                Condition = EntryCondition.Of(version),
                Number = random.NextInt64(long.MinValue, long.MaxValue),
            };
            var response = new StoreResponse(request.Id, StoreStatus.Done) { Version = version, Acks = AckLevel.One, Number = request.Number, Value = request.Key };
            var (requests, responses) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
            StoreCodec.Write(requests, request);
            StoreCodec.Write(responses, response);

            Assert.Equal(request, Assert.Single(StoreCodec.ReadRequests(requests.WrittenMemory)!) with { Key = request.Key, Value = default });
            Assert.Equal(response, Assert.Single(StoreCodec.ReadResponses(responses.WrittenMemory)!) with { Key = default, Value = request.Key });
            Assert.Null(StoreCodec.ReadRequests(requests.WrittenMemory[..random.Next(1, requests.WrittenCount)]));
            Assert.Null(StoreCodec.ReadResponses(responses.WrittenMemory[..random.Next(1, responses.WrittenCount)]));
        }
    }

    [Fact]
    public void The_partition_of_a_key_never_changes()
    {
        // CRC-32C of "123456789" is 0xE3069283.
        Assert.Equal((int)(unchecked(0xE3069283u * 2654435761u) >> 24), FleetPartitions.Of("123456789"u8, 256));
        Assert.Equal(FleetPartitions.Of("123456789"u8, 256), FleetPartitions.Of("cart/{123456789}/{other}"u8, 256));
        Assert.Equal(FleetPartitions.Of("123456789"u8, 256), FleetPartitions.OfPrefix("cart/{123456789}"u8, 256));
        Assert.Null(FleetPartitions.OfPrefix("cart/{123"u8, 256));
        Assert.Null(FleetPartitions.OfPrefix("cart/{}"u8, 256));
    }

    [Fact]
    public void Similar_keys_spread_evenly()
    {
        var counts = Enumerable.Range(0, 16_000).CountBy(i => FleetPartitions.Of(Encoding.UTF8.GetBytes($"user/{i}"), 16)).ToArray();

        Assert.Equal(16, counts.Length);
        Assert.All(counts, count => Assert.InRange(count.Value, 850, 1150));
    }
}
