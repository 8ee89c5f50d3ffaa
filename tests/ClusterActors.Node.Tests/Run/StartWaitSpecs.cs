using System.Collections.Concurrent;
using ClusterActors.Actors;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Tests.Run;

public class StartWaitSpecs
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task The_wait_continues_and_reports_the_reason_until_the_ports_are_open()
    {
        var startup = new Startup(clusterPort: true, businessPorts: 0);
        var said = new ConcurrentQueue<string>();
        var isReady = await StartWait.IsReadyAsync(startup, new TaskCompletionSource().Task, Pause, Say, CancellationToken.None);

        Assert.True(isReady);
        Assert.All(said, reason => Assert.StartsWith("its ports are not open yet", reason, StringComparison.Ordinal));

        void Say(string reason)
        {
            said.Enqueue(reason);
            if (said.Count == 3)
                startup.ClusterPortOpened(9292);
        }
    }

    [Fact]
    public async Task The_wait_reports_the_reason_that_startup_gives()
    {
        var startup = new Startup(clusterPort: true, businessPorts: 1) { WaitsFor = "its data is at worker-2" };
        var said = new TaskCompletionSource<string>();
        var ended = new TaskCompletionSource();
        var wait = StartWait.IsReadyAsync(startup, ended.Task, Pause, reason => said.TrySetResult(reason), CancellationToken.None);

        Assert.Equal("its data is at worker-2", await said.Task);
        ended.SetResult();
        Assert.False(await wait);
    }

    [Fact]
    public async Task A_failed_start_completes_the_wait_and_Ready_throws()
    {
        var startup = new Startup(clusterPort: true, businessPorts: 0);
        startup.Failed("port 9292 is taken");
        Assert.True(await StartWait.IsReadyAsync(startup, new TaskCompletionSource().Task, Pause, _ => { }, CancellationToken.None));
        await Assert.ThrowsAsync<StartupException>(() => startup.Ready);
    }
}
