using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.ActorTestKit;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Tests.Exchange;

public class EntryPageImporterSpecs
{
    private static readonly PageEntry[] Entries = [new("a"u8.ToArray(), "1"u8.ToArray(), 0), new("b"u8.ToArray(), new byte[] { 0xff }, 60)];

    [Fact]
    public void Importing_a_page_is_idempotent_and_replies_with_its_count_and_checksum()
    {
        var store = new MemoryStore();
        var adoption = new EntryPageImporter(store, NoLogger.Instance);

        for (var i = 0; i < 2; i++)
            Assert.Equal($"2 {EntryPage.Checksum(Entries)}", adoption.Adopt("w-2", EntryPage.Write(Entries)).Text);

        Assert.Equal("1", store.Read("a"));
        Assert.Equal($"0 {EntryPage.Checksum([])}", adoption.Adopt("w-2", default).Text);
    }

    [Fact]
    public void A_store_failure_and_a_malformed_page_are_refused_with_a_reason()
    {
        var adoption = new EntryPageImporter(new MemoryStore { WriteRefusal = DataRefusal.Unavailable("the disk is full") }, NoLogger.Instance);

        Assert.Equal(("refused", "the entries were not written, unavailable: the disk is full"), Failure(EntryPage.Write(Entries)));
        Assert.Equal(("bad-request", "the page of entries is malformed: 3 bytes are left at byte 0, too few for an entry"), Failure(new byte[3]));

        (string?, string?) Failure(byte[] page)
        {
            var reply = adoption.Adopt("w-2", page);
            return (reply.Code, reply.Reason);
        }
    }
}
