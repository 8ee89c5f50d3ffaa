using System.Threading.Channels;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A worker whose attempts the test carries to the rooms of another, in any order, and whose replies it can lose.</summary>
internal sealed class RelayedCaller : IRoomRouter, IAsyncDisposable
{
    private readonly Channel<RoomRequest> _attempts = Channel.CreateUnbounded<RoomRequest>();
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly RoomHarness _worker;

    public RelayedCaller() => _worker = new RoomHarness(route: _ => this, services: services => Host.Script.AddTo(services.AddSingleton(new RoomClock(_time))));

    public RoomHarness Host { get; } = new();

    public IRoomRef Room => _worker.Room;

    public bool HasAttempt => _attempts.Reader.Count > 0;

    /// <summary>Returns the next attempt, and moves the caller's clock until there is one.</summary>
    public RoomRequest NextAttempt()
    {
        for (var step = 0; step < 100 && !HasAttempt; step++)
            Pass(50);
        Assert.True(_attempts.Reader.TryRead(out var attempt), "The caller makes no further attempt.");
        return attempt;
    }

    public void Pass(int milliseconds) => _time.Advance(TimeSpan.FromMilliseconds(milliseconds));

    /// <summary>Lets the room answer an attempt. The caller does not get the reply.</summary>
    public Task<RoomReply> RunAsync(RoomRequest attempt)
    {
        var reply = new TaskCompletionSource<RoomReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        Host.Router.Send(attempt with { Body = RequestBody.Decode(attempt.Body.Wire), ReplyTo = new Relay(reply: reply.SetResult) });
        return reply.Task.WaitAsync(Eventually.Limit);
    }

    /// <summary>Lets the room answer an attempt, and passes the reply to the caller.</summary>
    public async Task DeliverAsync(RoomRequest attempt) => attempt.ReplyTo!.OnReply(await RunAsync(attempt));

    public async Task<int> RecordBytesAsync() => (await Host.Store.ReadAsync(RoomHarness.Key, CancellationToken.None))!.Json.Length;

    void IRoomRouter.Send(RoomRequest request) => _attempts.Writer.TryWrite(request);

    public async ValueTask DisposeAsync()
    {
        await _worker.DisposeAsync();
        await Host.DisposeAsync();
    }
}
