using ClusterActors.Core.Telemetry;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Exceptions whose own code fails when their text is read.</summary>
public class UnreadableExceptionSpecs
{
    private sealed class UnreadableException : Exception
    {
        public override string Message => throw new FormatException();
    }

    private sealed class SilentException : Exception
    {
        public override string Message => null!;
    }

    private sealed class FailingProjection : IRoomProjection<Tally>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel) => throw new UnreadableException();
    }

    private const string Problem = "has thrown UnreadableException, whose text throws FormatException.";

    private readonly Script _script = new();

    [Fact]
    public void An_unreadable_exception_hides_no_other_error_from_the_dashboard()
    {
        var log = new ErrorLog();
        Exception[] failures =
        [
            new UnreadableException(), new IOException("outer", new UnreadableException()),
            new SilentException(), new IOException("outer", new SilentException()),
        ];
        foreach (var (index, failure) in failures.Index())
            log.Add(index, new ErrorKind("hub", "ShopHub", $"{index}", Type: null), failure);

        var errors = log.Read(failures.Length, "app-1", withDetails: true);

        Assert.Equal(
            ["outer", "", "The code has thrown IOException, whose text throws FormatException.", $"The code {Problem}"],
            errors.Select(error => error.Message));
        Assert.All(errors, error => Assert.NotNull(error.Trace));
    }

    [Fact]
    public async Task A_call_that_throws_one_fails_and_the_room_continues()
    {
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);
        Action<ScriptRoom> fail = _ => throw new UnreadableException();

        var failure = await Assert.ThrowsAsync<RoomException>(async () => await room.CallAsync(_script.Step(fail)));

        Assert.Contains(Problem, failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, await room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task A_view_that_throws_one_fails_its_reader()
    {
        _script.OnView = (_, _) => throw new UnreadableException();
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);

        var failure = await Assert.ThrowsAsync<RoomException>(async () => await room.GetViewAsync<Tally>());

        Assert.Contains(Problem, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_projection_that_throws_one_reports_its_failure()
    {
        await using var room = TestRoom.Start<ScriptRoom>(services: services =>
        {
            _script.AddTo(services);
            services.AddRoomProjection<ScriptRoom, FailingProjection>();
        });
        await room.CallAsync(new Increment());

        var failure = await Assert.ThrowsAnyAsync<Exception>(async () => await room.WaitForProjectionsAsync());

        Assert.Contains(Problem, failure.Message, StringComparison.Ordinal);
    }
}
