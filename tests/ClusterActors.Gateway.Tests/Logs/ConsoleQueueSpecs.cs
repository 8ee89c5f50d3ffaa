using System.Collections.Concurrent;
using ClusterActors.Core.Logs;

namespace ClusterActors.Gateway.Tests.Logs;

public sealed class ConsoleQueueSpecs
{
    private readonly ConcurrentQueue<string> _written = new();

    [Fact]
    public void A_line_is_written_when_the_call_returns_also_after_a_write_has_failed()
    {
        var queue = new ConsoleQueue(capacity: 2, Eventually.Limit);

        queue.Write(() => throw new IOException("The disk is full."), _written.Enqueue);
        queue.Write(() => _written.Enqueue("first"), _written.Enqueue);

        Assert.Equal(["first"], _written);
    }

    [Fact]
    public async Task A_blocked_console_holds_up_no_caller_and_the_dropped_lines_are_counted()
    {
        var queue = new ConsoleQueue(capacity: 2, TimeSpan.FromMilliseconds(10));
        using SemaphoreSlim blocked = new(0), resumed = new(0);
        queue.Write(
            () =>
            {
                blocked.Release();
                resumed.Wait();
            },
            _written.Enqueue);
        await blocked.WaitAsync(Eventually.Limit);

        foreach (var line in new[] { "1", "2", "3", "4", "5" })
            queue.Write(() => _written.Enqueue(line), _written.Enqueue);
        resumed.Release();

        await Eventually.EqualsAsync(3, () => _written.Count, "lines");
        Assert.Equal(["1", "2", "Dropped 3 log lines, because the console was blocked"], _written);
    }
}
