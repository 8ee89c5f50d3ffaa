using System.Diagnostics;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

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

    private sealed class FailingProjection(Exception failure) : IRoomProjection<Tally>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel) => throw failure;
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

    [Theory]
    [InlineData(true, nameof(InvalidDataException), "The row is too long.")]
    [InlineData(false, nameof(InvalidOperationException), Problem)]
    public async Task The_error_of_a_projection_has_the_type_of_its_exception_unless_that_is_unreadable(bool isReadable, string type, string text)
    {
        RoomRuntime? runtime = null;
        await using var room = TestRoom.Start<ScriptRoom>(services: services =>
        {
            _script.AddTo(services);
            services.AddSingleton<Exception>(isReadable ? new InvalidDataException(text) : new UnreadableException());
            services.AddSingleton<IRooms>(provider => runtime = provider.GetRequiredService<RoomRuntime>());
            services.AddRoomProjection<ScriptRoom, FailingProjection>();
        });
        await room.CallAsync(new Increment());

        var failure = await Assert.ThrowsAnyAsync<Exception>(async () => await room.WaitForProjectionsAsync());

        Assert.Contains(text, failure.Message, StringComparison.Ordinal);
        Assert.Equal(type, Assert.Single(runtime!.Monitor.Errors.Read(Stopwatch.GetTimestamp(), "app-1", withDetails: false)).Type);
    }
}
