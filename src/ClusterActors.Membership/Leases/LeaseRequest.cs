using System.Buffers.Binary;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using Akka.Serialization;

namespace ClusterActors.Membership.Leases;

/// <summary>A message of the lease protocol.</summary>
internal interface ILeaseMessage : IDeadLetterSuppression
{
    /// <summary>The random id of the sender's actor system, which distinguishes members at one address.</summary>
    long Uid { get; }
}

/// <summary>Asks another member to renew the sender's lease.</summary>
/// <param name="Uid">The id of the sender's actor system.</param>
/// <param name="SentAt">The sender's clock. The reply echoes it, because a lease runs from the moment of the request.</param>
/// <param name="Suspects">The number of members whose heartbeats the sender is missing.</param>
internal sealed record LeaseRequest(long Uid, TimeSpan SentAt, int Suspects) : ILeaseMessage;

/// <summary>Confirms that the requester is a member of the sender's cluster and has not been downed there.</summary>
/// <param name="Uid">The id of the sender's actor system.</param>
/// <param name="SentAt">The time in the request.</param>
/// <param name="Kind">What else the sender can confirm.</param>
/// <param name="Duration">The length of the lease, as far as the sender knows it.</param>
/// <param name="Quorum">If the sender is a voter that knows of no acting leader, the size of a majority of voters; otherwise 0.</param>
internal sealed record LeaseReply(long Uid, TimeSpan SentAt, LeaseReplyKind Kind, TimeSpan Duration, int Quorum) : ILeaseMessage
{
    /// <summary>The epoch of the leader (M3, M4); 0 from other members.</summary>
    public long Epoch { get; init; }
}

/// <summary>The numbers are part of the wire format.</summary>
internal enum LeaseReplyKind : byte
{
    /// <summary>The sender holds no lease itself.</summary>
    Member = 0,

    /// <summary>The sender holds a lease itself.</summary>
    LeasedMember = 1,

    /// <summary>The sender is the leader, and renews the lease.</summary>
    Granted = 2,

    /// <summary>The sender is the leader, and is going to down the requester.</summary>
    Revoked = 3,
}

/// <summary>Writes lease messages as fixed little-endian fields. Readers ignore additional bytes, so fields can be appended.</summary>
internal sealed class LeaseSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string Request = "q";
    private const string Reply = "r";
    private const int RequestBytes = 20;
    private const int ReplyBytes = 37;

    public override int Identifier => 9391;

    public override string Manifest(object o) => o is LeaseRequest ? Request : Reply;

    public override byte[] ToBinary(object obj)
    {
        if (obj is LeaseRequest request)
            return Begin(RequestBytes, request.Uid, request.SentAt, request.Suspects);
        var reply = (LeaseReply)obj;
        var bytes = Begin(ReplyBytes, reply.Uid, reply.SentAt, reply.Quorum);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(20), reply.Duration.Ticks);
        bytes[28] = (byte)reply.Kind;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(29), reply.Epoch);
        return bytes;
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (manifest is not (Request or Reply) || bytes.Length < (manifest == Request ? RequestBytes : ReplyBytes))
            throw new SerializationException($"The lease message '{manifest}' of {bytes.Length} bytes is unknown or too short.");
        var uid = BinaryPrimitives.ReadInt64LittleEndian(bytes);
        var sentAt = new TimeSpan(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(8)));
        var count = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(16));
        return manifest == Request
            ? new LeaseRequest(uid, sentAt, count)
            : new LeaseReply(uid, sentAt, (LeaseReplyKind)bytes[28], new TimeSpan(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(20))), count)
            {
                Epoch = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(29)),
            };
    }

    private static byte[] Begin(int length, long uid, TimeSpan sentAt, int count)
    {
        var bytes = new byte[length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, uid);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), sentAt.Ticks);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(16), count);
        return bytes;
    }
}
