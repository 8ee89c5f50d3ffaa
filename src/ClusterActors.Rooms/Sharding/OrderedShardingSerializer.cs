using Akka.Actor;
using Akka.Cluster.Sharding.Serialization;
using Google.Protobuf;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Akka's serializer for sharding, except that equal states of the coordinator get equal bytes. The format is the same.</summary>
/// <remarks>
/// Members compare their copies of that state by a hash of its bytes. Akka writes the shards in the order of their hash codes, which
/// differs in each process. The copies would never seem equal, and each member would exchange the whole state every two seconds.
/// </remarks>
internal sealed class OrderedShardingSerializer(ExtendedActorSystem system) : ClusterShardingMessageSerializer(system)
{
    // Both are part of Akka's wire format.
    private const int ShardingIdentifier = 13;
    private const string CoordinatorState = "AA";

    /// <inheritdoc/>
    public override int Identifier => ShardingIdentifier;

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => Manifest(obj) == CoordinatorState ? SortFields(base.ToBinary(obj)) : base.ToBinary(obj);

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
}
