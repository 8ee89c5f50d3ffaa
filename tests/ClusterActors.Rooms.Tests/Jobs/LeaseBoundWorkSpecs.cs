using ClusterActors.Rooms.Jobs;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class LeaseBoundWorkSpecs
{
    [Fact]
    public async Task Jobs_are_cancelled_without_the_pool_even_if_the_callback_of_one_blocks_or_throws()
    {
        var work = new LeaseBoundWork();
        using var blocking = new CancellationTokenSource();
        using var throwing = new CancellationTokenSource();
        using var plain = new CancellationTokenSource();
        using var ended = new CancellationTokenSource();
        var onPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        blocking.Token.Register(() => onPool.Task.Wait(Eventually.Limit));
        throwing.Token.Register(() => throw new FormatException());
        plain.Token.Register(() => onPool.SetResult(Thread.CurrentThread.IsThreadPoolThread));
        Array.ForEach([blocking, throwing, plain], source => work.Add(source));
        work.Add(ended).Dispose();

        await Eventually.HoldsAsync(
            () =>
            {
                work.Cancel();
                return onPool.Task.IsCompleted && blocking.IsCancellationRequested && throwing.IsCancellationRequested;
            },
            "all are cancelled");

        Assert.False(await onPool.Task);
        Assert.False(ended.IsCancellationRequested);
    }
}
