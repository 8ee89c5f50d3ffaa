using ClusterActors.Rooms.Projections;

namespace ClusterActors.Rooms.Tests;

/// <summary>When a worker may remove a projection's marker (R16).</summary>
public class MarkerLedgerSpecs
{
    private const long Lifetime = 20_000;
    private const long Version = 7;

    private static readonly AlarmEntry Entry = new(Shard: 1, Due: 1, Token: 1, new RoomKey("script", "a"));

    [Theory]
    [InlineData(Version, Version - 1, Version, true)]
    [InlineData(Version - 1, Version - 1, Version, false)] // The save is not delivered.
    [InlineData(Version, Version, Version, false)] // It is not newer than the last pass.
    [InlineData(Version, Version - 1, Version - 1, false)] // The stored highest version does not cover it.
    public void A_marker_stays_until_its_last_save_is_delivered_newer_than_the_pass_and_covered(long delivered, long pass, long highest, bool isRemoved)
    {
        var ledger = new MarkerLedger(Lifetime);
        ledger.NoteStored(0);
        ledger.EndSave(ledger.BeginSave(Entry, now: 0), Version, isQueued: true);

        ledger.NoteDelivered("a", delivered);
        ledger.EndRead(ledger.BeginRead(), pass);
        ledger.NoteStored(highest);

        Assert.Equal(isRemoved, ledger.TakeRemovable(Lifetime, isStuck: _ => false).Contains(Entry));
    }
}
