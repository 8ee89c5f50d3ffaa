namespace ClusterActors.Actors.Tests.Groups;

/// <summary>The notices with which workers on a database wake each other's watches, over real links.</summary>
public sealed class StoreNoticeSpecs
{
    [Fact]
    public async Task A_listener_hears_of_another_workers_write_and_the_writes_while_it_is_busy_share_one_notice()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var (notices, isReady) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        fleet.One.Door.Listen(() =>
        {
            Interlocked.Increment(ref notices);
            return isReady.Task;
        });

        // The first notices can precede the subscription.
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (Volatile.Read(ref notices) == 0)
        {
            fleet.Two.Door.Announce(isWatched: true);
            await Task.Delay(10, limit.Token);
        }

        for (var write = 0; write < 10; write++)
            fleet.Two.Door.Announce(isWatched: true);
        await fleet.Two.Door.ListLocalAsync("");
        isReady.SetResult();

        await Eventually.HoldsAsync(() => Volatile.Read(ref notices) >= 2, "the later writes are announced too");
        await fleet.AgreesAsync("tea", 0);
        Assert.Equal(2, Volatile.Read(ref notices));
    }
}
