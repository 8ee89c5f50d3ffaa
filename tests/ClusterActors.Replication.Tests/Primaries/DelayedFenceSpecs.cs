using Akka.TestKit;
using ClusterActors.Actors.Data;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Writes;

namespace ClusterActors.Replication.Tests.Primaries;

/// <summary>A primary is fenced while a write waits for its replica. The test plays the successor.</summary>
public sealed class DelayedFenceSpecs : PrimarySpecBase
{
    private readonly TestProbe _successor;

    public DelayedFenceSpecs()
    {
        _successor = CreateTestProbe();
        Write("key");
        Primary.TryHandle(new PeerLinkEvents.Came(_successor, new BackupMessage.Fence(2), 0));
    }

    [Fact]
    public async Task A_slow_replica_delays_the_fence_and_the_write_succeeds()
    {
        Advance(Rules.Validity * 0.9);
        Assert.False(Primary.State.IsFenced);

        while (Outcome is null)
            Acknowledge();

        Assert.Equal(DataResult.Written, Outcome.Value.Result);
        await _successor.ExpectMsgAsync<PeerLinkCommands.Send>(send => send.Message is BackupMessage.Fenced { Refused: null }, Eventually.Limit);
    }

    [Fact]
    public async Task A_silent_replica_delays_the_fence_only_until_the_lease_ends()
    {
        Advance(Rules.Validity);

        Assert.Equal(PrimaryWriter.Unknown, Outcome?.Refusal);
        await _successor.ExpectMsgAsync<PeerLinkCommands.Send>(send => send.Message is BackupMessage.Fenced { Refused: null }, Eventually.Limit);
    }
}
