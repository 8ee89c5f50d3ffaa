using ClusterActors.ActorTestKit;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Tests.Threads;

/// <summary>Processors are kept awake while messages come often.</summary>
public sealed class ProcessorSpecs : ActorKit
{
    private readonly TemporaryFiles _files = new();
    private long _rounds;
    private long _more = 1000;

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _files.Dispose();
    }

    private static LoopActivity Follow(LoopActivity busyness, params int[] rounds) => rounds.Aggregate(busyness, (now, more) => now.At(now.Rounds + more));

    [Fact]
    public void The_busy_state_lasts_from_the_first_busy_sample_until_a_second_after_the_last()
    {
        var quiet = Follow(default, 49, 3, 0);
        Assert.False(quiet.IsBusy);

        var busy = Follow(quiet, 50);
        Assert.True(busy.IsBusy);
        Assert.True(Follow(busy, 0, 0, 0, 0, 0, 0, 0, 0, 0).IsBusy);
        Assert.True(Follow(busy, 0, 0, 0, 0, 0, 0, 0, 0, 0, 50, 0).IsBusy);
        Assert.False(Follow(busy, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0).IsBusy);
    }

    [Fact]
    public void A_falling_round_count_after_a_loop_exits_does_not_count_as_busy() => Assert.False(Follow(new LoopActivity(10_000, 0, false), -9_000, 10).IsBusy);

    [Fact]
    public async Task Zero_CPU_latency_is_requested_only_while_the_loops_are_busy()
    {
        Requires.Linux("/proc");
        var device = Path.Combine(_files.Root, "latency");
        await File.WriteAllBytesAsync(device, []);
        Sys.ActorOf(ProcessorActor.Props(() => Interlocked.Add(ref _rounds, Volatile.Read(ref _more)), new ProcessorLatency(device)));

        await Eventually.HoldsAsync(() => IsHeld(device), "it is asked");
        Assert.Equal(new byte[4], await File.ReadAllBytesAsync(device));

        Volatile.Write(ref _more, 1);
        await Eventually.HoldsAsync(() => !IsHeld(device), "it is asked no more");
    }

    [Fact]
    public async Task An_inaccessible_latency_device_logs_one_warning()
    {
        var missing = Path.Combine(_files.Root, "missing");

        await EventFilter.Warning(contains: "cannot be kept awake").ExpectOneAsync(
            () => Task.FromResult(Sys.ActorOf(ProcessorActor.Props(() => 0, new ProcessorLatency(missing)))));
    }

    private static bool IsHeld(string path) => Directory.EnumerateFiles("/proc/self/fd").Any(link => new FileInfo(link).LinkTarget == path);
}
