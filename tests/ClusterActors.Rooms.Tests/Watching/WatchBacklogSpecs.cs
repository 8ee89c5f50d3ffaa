using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A room whose replies to a watching worker wait for the network. The test is that worker.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed class WatchBacklogSpecs : IAsyncLifetime
{
    private sealed class SlowPath : IQueuedReplyTarget
    {
        private readonly Channel<RoomReply> _replies = Channel.CreateUnbounded<RoomReply>();

        public bool IsQueued { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public void OnReply(RoomReply reply)
        {
            IsQueued = true;
            _replies.Writer.TryWrite(reply);
        }

        public Task<RoomReply> NextAsync() => _replies.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);
    }

    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly Script _script = new();
    private readonly RoomHarness _host;

    public WatchBacklogSpecs() =>
        _host = new RoomHarness(script: _script, services: services => _script.AddTo(services.AddSingleton(new RoomClock(_time))));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Resends_of_a_poll_keep_at_most_one_copy_of_a_push_in_the_queue()
    {
        var first = Poll(1);
        var push = await first.NextAsync();
        Assert.Empty((await Poll(1).NextAsync()).Json);

        first.IsQueued = false;

        Assert.Equal(push.Json, (await Poll(1).NextAsync()).Json);
        Assert.Empty((await Poll(1).NextAsync()).Json);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_room_forgets_a_silent_worker_only_after_its_last_reply_has_left(bool isQueued)
    {
        _script.OnView = (_, _) => new Tally { Text = new string('x', WatchReply.MaxPartBytes) };
        var first = Poll(1);
        Assert.Equal(RoomStatus.Done, (await first.NextAsync()).Status);
        await _host.FinishMessagesAsync();
        first.IsQueued = isQueued;

        _time.Advance(TimeSpan.FromMilliseconds(WatchPoll.Timeout + 1));
        await _host.FinishMessagesAsync();

        // An empty reply makes the worker begin again.
        Assert.Equal(isQueued, (await Poll(2).NextAsync()).Json.Length > 0);
    }

    private SlowPath Poll(int sequence)
    {
        var (path, now) = (new SlowPath(), _host.Runtime.Clock.Now);
        var poll = new WatchPoll(1, sequence, sequence == 1 ? new() { [1] = Topics.OfViewer(null) } : [], []) { Credit = 65_536 };
        _host.Router.Send(new RoomRequest(RoomHarness.Key, new WatchRequest(poll), new RoomCallId(1, 0, sequence), now, now + WatchPoll.Timeout)
        {
            ReplyTo = path,
        });
        return path;
    }
}
