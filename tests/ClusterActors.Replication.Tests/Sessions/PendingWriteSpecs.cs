using System.Buffers;
using System.Text;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.Replication.Tests.Sessions;

public sealed class PendingWriteSpecs
{
    private sealed class Owed : IDeferral
    {
        public int Times { get; private set; }

        public void Done() => Times++;
    }

    [Fact]
    public void Only_the_first_outcome_of_a_write_is_used()
    {
        var owed = new Owed();
        var write = new PendingWrite(owed, MessageKind.Text, null);

        write.Told(DataOutcome.Written(new EntryVersion(1, 1, 1), AckLevel.All));
        write.Told(DataOutcome.NotFound);

        var reply = new ArrayBufferWriter<byte>();
        write.WriteReply(reply);
        Assert.Equal((1, "ok=1&version=1.1.1&acks=all"), (owed.Times, Encoding.UTF8.GetString(reply.WrittenSpan)));
    }
}
