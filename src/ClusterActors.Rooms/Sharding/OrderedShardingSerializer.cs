using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding.Serialization;
using Akka.Event;
using ClusterActors.Rooms.Calls;
using Google.Protobuf;

namespace ClusterActors.Rooms.Sharding;

/// <summary>A shard begins its hand-off, or a region learns its new home. A user's region with a shard of that name causes this too.</summary>
internal sealed record ShardMoved(int Shard, bool IsHandOff = true) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>Akka's serializer for sharding, except that equal states of the coordinator get equal bytes. The format is the same.</summary>
/// <remarks>
/// Members compare their copies of that state by a hash of its bytes. Akka writes the shards in the order of their hash codes, which
/// differs in each process. The copies would never seem equal, and each member would exchange the whole state every two seconds.
/// <para>
/// It also publishes <see cref="ShardMoved"/>, because Akka has no such event. The coordinator's worker writes those messages, and the others read them.
/// </para>
/// </remarks>
internal sealed class OrderedShardingSerializer(ExtendedActorSystem system) : ClusterShardingMessageSerializer(system)
{
    // These are part of Akka's wire format.
    private const int ShardingIdentifier = 13;
    private const string CoordinatorState = "AA";
    private const string ShardHome = "BE";
    private const string BeginHandOff = "BH";

    /// <inheritdoc/>
    public override int Identifier => ShardingIdentifier;

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj)
    {
        var (bytes, manifest) = (base.ToBinary(obj), Manifest(obj));
        if (manifest == BeginHandOff)
            PublishMove(bytes, manifest);
        return manifest == CoordinatorState ? SortFields(bytes) : bytes;
    }

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        var message = base.FromBinary(bytes, manifest);
        if (manifest is BeginHandOff or ShardHome)
            PublishMove(bytes, manifest);
        return message;
    }

    // Each field is an element of a set or a map, so their order has no meaning.
    private static byte[] SortFields(byte[] message)
    {
        var fields = new List<byte[]>();
        using var input = new CodedInputStream(message);
        for (var start = 0; input.ReadTag() != 0; start = (int)input.Position)
        {
            input.SkipLastField();
            fields.Add(message[start..(int)input.Position]);
        }

        fields.Sort((left, right) => left.AsSpan().SequenceCompareTo(right));
        return [.. fields.SelectMany(field => field)];
    }

    // The shard's name is the first field.
    private void PublishMove(byte[] message, string manifest)
    {
        using var input = new CodedInputStream(message);
        if (input.ReadTag() != 0 && uint.TryParse(input.ReadString(), CultureInfo.InvariantCulture, out var shard) && shard < RoomShards.Count)
            system.EventStream.Publish(new ShardMoved((int)shard, manifest == BeginHandOff));
    }
}
