using System.Buffers;
using System.Text;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

public class InventorySpecs
{
    public static IEnumerable<object[]> Requests => new TheoryData<string, Message>
    {
        { "action=75", new InventoryRequest.View() },
        { "action=76&seq=1&by=ann", new InventoryRequest.RecordBackup("ann") { Seq = "1" } },
        { "action=77&origin=w-1&by=ann", new InventoryRequest.Retire("w-1", "ann") },
        { "action=78&on=1&node=w-1", new CommandRequest(new ServerCommand.Decommission(true)) { Node = "w-1" } },
        { "action=79&node=w-1", new InventoryRequest.Stopping("w-1") },
        { "action=87&node=w-1&by=ann", new InventoryRequest.Dismiss("w-1", "ann") },
        { "action=88&by=ann", new InventoryRequest.Bootstrap("ann") },
        { "action=11&what=keep&origin=w-1&force=0", new CommandRequest(new ServerCommand.Backup(BackupOrder.Keep, "w-1", false)) },
        { "action=11&what=discard&origin=w-1&force=0", new CommandRequest(new ServerCommand.Backup(BackupOrder.Discard, "w-1", false)) },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    internal void A_request_is_written_and_read(string wire, Message request)
    {
        var written = new ArrayBufferWriter<byte>();
        MessageWriter.Write(written, request);

        Assert.Equal(wire, Encoding.UTF8.GetString(written.WrittenSpan));
        Assert.True(MessageReader.TryRead(written.WrittenSpan, out var read, out _));
        Assert.Equal(request, read);
    }

    [Theory]
    [InlineData("action=77", "action 77 needs origin")]
    [InlineData("action=77&origin=%00", "origin ")]
    [InlineData("action=78&node=w", "action 78 needs on")]
    [InlineData("action=79", "action 79 needs node")]
    [InlineData("action=11&what=discard", "action 11 needs")]
    [InlineData("action=1&decommissioned=2", "decommissioned ")]
    public void An_invalid_request_is_refused(string wire, string start)
    {
        Assert.False(MessageReader.TryRead(Encoding.UTF8.GetBytes(wire), out _, out var refusal));
        Assert.StartsWith(start, refusal!.Msg, StringComparison.Ordinal);
    }

    [Fact]
    public void The_view_survives_the_wire()
    {
        var store = new StoreView("w-1", OriginState.Waiting)
        {
            Primary = "w-2",
            IsInCustody = true,
            Acks = AckLevel.One,
            Needed = 1,
            Wanted = 2,
            Sequence = 9,
            ScrubbedMs = 5,
            Repaired = 1,
            ProgressDone = 3,
            Move = "m",
            Problem = "a & b",
            Action = "Run 'x'",
        };
        var (replica, worker) = (new CopyView("w-3", true, 1, 2, false), new DataWorkerView("w-2") { Address = "h:1", IsLive = true, IsLeaving = true, FreeBytes = 7 });
        var view = new DataView("m") { IsSettled = true, StoreId = "id", LastBackupAt = DateTimeOffset.UnixEpoch.AddDays(1) };

        Assert.True(DataView.TryRead((view with { LocalStores = [store with { Replicas = [replica] }], Workers = [worker] }).ToReply(), out var read, out var reason), reason);

        Assert.Equal(view, read! with { Partitions = view.Partitions, LocalStores = view.LocalStores, Workers = view.Workers });
        Assert.Equal(store, read.LocalStores.Single() with { Replicas = store.Replicas });
        Assert.Equal((replica, worker), (read.LocalStores[0].Replicas.Single(), read.Workers.Single()));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("{")]
    [InlineData("{}")]
    [InlineData("""{"leader":"m"},{"leader":"m"}""")]
    [InlineData("""{"leader":"m","partitions":[{"name":"fleet/0"}]}""")]
    [InlineData("""{"leader":"m","lastBackup":9000000000000000000}""")]
    public void A_malformed_view_has_a_reason(string json)
    {
        Assert.False(DataView.TryRead(Reply.Done(new Parameter("data", json)), out _, out var reason));
        Assert.NotEmpty(reason!);
    }
}
