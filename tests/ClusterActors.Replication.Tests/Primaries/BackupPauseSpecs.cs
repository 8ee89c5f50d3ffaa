using System.Text;
using Akka.TestKit;
using ClusterActors.Actors.Data;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Primaries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Primaries;

/// <summary>An export has paused a primary, and a write has been committed since.</summary>
public sealed class BackupPauseSpecs : PrimarySpecBase
{
    private readonly TestProbe _export;

    public BackupPauseSpecs()
    {
        _export = CreateTestProbe();
        Commit("before");
        Assert.Null(Ask(_export, new BackupMessage.Pause()));
        Commit("during");
    }

    [Fact]
    public void A_write_stays_invisible_until_the_pause_ends_and_never_enters_the_snapshot()
    {
        Advance(Primary.MaxPause * 0.9);
        Assert.Null(Outcome);
        Assert.Null(Primary.Entries.Get("during"u8));

        Assert.Null(Ask(_export, new BackupMessage.Resume()));

        Assert.Equal(DataResult.Written, Outcome?.Result);
        Primary.TryHandle(new PeerLinkEvents.Came(_export, new BackupMessage.FetchEntries(default, 4096), 0));
        var records = Assert.IsType<BackupMessage.Fetched>(_export.ExpectMsg<PeerLinkCommands.Send>(Eventually.Limit).Message).Records.Span;
        Assert.Equal(RecordStatus.Done, RecordReader.TryRead(ref records, out var record, out _));
        Assert.Equal(("before", 0), (Encoding.UTF8.GetString(record.Key), records.Length));
    }

    [Theory]
    [InlineData("silence")]
    [InlineData("lost link")]
    [InlineData("move")]
    public void A_pause_ends_without_its_export_which_then_learns_that(string cause)
    {
        if (cause == "silence")
            Advance(Primary.MaxPause);
        else if (cause == "lost link")
            Primary.TryHandle(new PeerLinkEvents.Ended(_export, "the export was killed"));
        else
            Primary.TryHandle(new PeerLinkEvents.Came(CreateTestProbe(), new BackupMessage.Fence(2), 0));

        Assert.Equal(DataResult.Written, Outcome?.Result);
        Assert.StartsWith("its pause has ended early", Ask(_export, new BackupMessage.Resume()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_primary_that_was_frozen_beyond_its_lease_neither_confirms_nor_begins_a_pause()
    {
        Advance(Rules.Lease, ticks: false);

        Assert.Equal("it has lost its lease during the pause", Ask(_export, new BackupMessage.Resume()));
        Assert.NotNull(Ask(_export, new BackupMessage.Pause()));
    }

    [Fact]
    public void Another_export_can_neither_extend_nor_end_the_pause()
    {
        var other = CreateTestProbe();

        Assert.Equal("another backup has paused it", Ask(other, new BackupMessage.Pause()));
        Assert.NotNull(Ask(other, new BackupMessage.Resume()));
        Primary.TryHandle(new PeerLinkEvents.Ended(other, "it tries again later"));

        Assert.Null(Outcome);
    }

    private void Commit(string key)
    {
        Write(key);
        while (Primary.State.Committed < Primary.State.Log.Last.Sequence)
            Acknowledge();
    }

    private string? Ask(TestProbe link, BackupMessage request)
    {
        Primary.TryHandle(new PeerLinkEvents.Came(link, request, 0));
        return Assert.IsType<BackupMessage.Paused>(link.ExpectMsg<PeerLinkCommands.Send>(Eventually.Limit).Message).Refused;
    }
}
