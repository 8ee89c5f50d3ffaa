using System.Buffers;
using System.Runtime.Serialization;
using Akka.Actor;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

public class RoomCodecSpecs
{
    private static readonly Address Peer = Address.Parse("akka.tcp://fleet@[::1]:9393");

    private static readonly RoomRequest Request = new(
        new RoomKey("auction", "拍卖/7"), new OneWayRequest(new SerializedCall("bid", [1, 2]), new CallPosition(6, 7)), new RoomCallId(1L << 60, 2, 3), 4, 5)
    {
        IsResend = true,
        Callers = [new RoomKey("a", "1"), new RoomKey("b", "2")],
        Trace = new("00-trace", Hops: 15),
    };

    private static readonly RoomReply Reply = new(Request.Id, RoomStatus.Failed, [3]) { IsRecorded = true, Error = "é", ErrorType = "" };

    [Fact]
    public void A_batch_keeps_its_items_and_skips_unknown_ones()
    {
        var batch = new ArrayBufferWriter<byte>();
        RoomCodec.Write(batch, Request, wantsReply: true);
        batch.Write<byte>([99, 2, 0, 0, 0, 7, 7]);
        RoomCodec.Write(batch, 127, Reply);
        RoomCodec.Write(batch, Request with { Trace = null, Callers = [] }, wantsReply: false);

        object[] expected = [new RoutedRequest(Request, Peer), new RoomCodec.ShardReply(127, Reply), new RoutedRequest(Request with { Trace = null, Callers = [] }, null)];
        Assert.Equal(expected.Select(Describe), RoomCodec.Read(batch.WrittenSpan, Peer).Select(Describe));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_for_a_version_and_its_reply_keep_it(bool isStored)
    {
        var (batch, version) = (new ArrayBufferWriter<byte>(), new RoomVersion(Epoch: 1L << 52, Count: 7) { IsStored = isStored });
        RoomCodec.Write(batch, Request with { WantsVersion = true }, wantsReply: true);
        RoomCodec.Write(batch, 127, Reply with { Version = version });

        var items = RoomCodec.Read(batch.WrittenSpan, Peer);

        Assert.True(items[0] is RoutedRequest { Request: { WantsVersion: true, Trace.Hops: 15 } });
        Assert.Equal(version, ((RoomCodec.ShardReply)items[1]).Reply.Version);
    }

    [Fact]
    public void A_forwarded_request_keeps_its_caller()
    {
        var (serializer, routed) = (new RoomSerializer(null!), new RoutedRequest(Request, Peer));

        Assert.Equal(Describe(routed), Describe(serializer.FromBinary(serializer.ToBinary(routed), serializer.Manifest(routed))));
    }

    [Fact]
    public void A_damaged_batch_is_read_or_rejected_with_one_kind_of_exception()
    {
        var batch = new ArrayBufferWriter<byte>();
        RoomCodec.Write(batch, Request, wantsReply: true, Peer.ToString());
        RoomCodec.Write(batch, 1, Reply);

        Assert.Throws<SerializationException>(() => RoomCodec.Read(batch.WrittenSpan[..^1], Peer));
        for (var index = 0; index < batch.WrittenCount; index++)
        {
            foreach (var value in new byte[] { 0, 0x7f, 0xff })
            {
                var damaged = batch.WrittenSpan.ToArray();
                damaged[index] = value;
                Assert.True(Record.Exception(() => RoomCodec.Read(damaged, Peer)) is null or SerializationException, $"byte {index} = {value}");
            }
        }
    }

    // A change of these values would run a room twice during an upgrade.
    [Theory]
    [InlineData("auction", "lot-7", 25)]
    [InlineData("$alarms", "0", 119)]
    [InlineData("a", "拍卖", 103)]
    public void The_shard_of_a_room_never_changes(string type, string id, int shard)
    {
        var room = new RoomKey(type, id);

        Assert.Equal(shard, RoomShards.Of(room));
        Assert.Equal($"{shard}", new RoomExtractor(link: null!).ShardId(room.ToString()));
    }

    [Fact]
    public void Similar_ids_are_spread_evenly()
    {
        var shards = Enumerable.Range(0, 128_000).CountBy(number => RoomShards.Of(new RoomKey("counter", $"room-{number}"))).ToList();

        Assert.Equal(RoomShards.Count, shards.Count);
        Assert.All(shards, shard => Assert.InRange(shard.Value, 850, 1150));
    }

    private static string Describe(object item) => item switch
    {
        RoutedRequest(var request, _) =>
            $"{item} {request.Body.Wire} {Convert.ToHexString(request.Body.Wire.Payload)} {string.Join(',', request.Callers)} {request.Trace is null}",
        RoomCodec.ShardReply(_, var reply) => $"{item} {Convert.ToHexString(reply.Json)} {reply.ErrorType is null}",
        _ => throw new ArgumentException($"{item} is not an item", nameof(item)),
    };
}
