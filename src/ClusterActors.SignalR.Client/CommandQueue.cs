namespace ClusterActors.SignalR.Client;

/// <summary>Sends commands in the order of their lanes, and repeats them until each has an outcome. Thread-safe.</summary>
/// <remarks>A connection has one queue for the commands to its own hub, and one for its calls to rooms. <c>command-queue.ts</c> has the same rules.</remarks>
/// <param name="channel">The connection.</param>
/// <param name="time">Measures the deadlines and the pauses.</param>
internal sealed class CommandQueue(ICommandChannel channel, TimeProvider time)
{
    private const int MaxWaiting = 10_000;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(12);
    private static readonly AttemptFailure.Refusal OnlyQueued =
        new("it has waited in the client's queue behind earlier calls until its timeout.", "unavailable");

    private readonly Lock _gate = new();
    private readonly LinkedList<CommandLane> _busyLanes = [];
    private int _waiting;
    private int _inFlight;
    private bool _isSending;

    // When the queue has last stopped waiting for a connection. It is in the future during such a wait.
    private DateTimeOffset _connectedAt;

    public async Task<object?> RunAsync(CommandLane lane, string method, object?[] args, Type resultType, TimeSpan? timeout, CancellationToken cancel)
    {
        ArgumentException.ThrowIfNullOrEmpty(method);
        ArgumentNullException.ThrowIfNull(args);
        var limit = timeout ?? DefaultTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero, nameof(timeout));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxTimeout, nameof(timeout));
        if (cancel.IsCancellationRequested)
            throw new CommandCanceledException(mayHaveHappened: false, cancel);
        channel.ThrowIfDisposed();

        var command = new Command(method, [.. args], resultType, time.GetUtcNow() + limit) { User = channel.GetUserTagAsync() };
        var place = Add(lane, command);
        using var ended = new CancellationTokenSource();
        try
        {
            using var timer = time.CreateTimer(_ => Expire(command), null, limit, Timeout.InfiniteTimeSpan);
            using var cancellation = cancel.Register(() => Cancel(command, cancel));
            _ = CheckAsync(command, ended.Token);
            return await command.Result.Task.ConfigureAwait(false);
        }
        finally
        {
            Remove(lane, place);
            await ended.CancelAsync().ConfigureAwait(false);
            Continue();
        }
    }

    private LinkedListNode<Command> Add(CommandLane lane, Command command)
    {
        lock (_gate)
        {
            if (_waiting >= MaxWaiting)
                throw new CommandException($"{MaxWaiting} commands are waiting, which is the limit. Await some of them first.") { Code = "too-many" };
            _waiting++;
            if (lane.Commands.Count == 0)
                _busyLanes.AddLast(lane.Place);
            return lane.Add(command);
        }
    }

    private void Remove(CommandLane lane, LinkedListNode<Command> place)
    {
        lock (_gate)
        {
            _waiting--;
            lane.Commands.Remove(place);
            if (lane.Commands.Count == 0)
                _busyLanes.Remove(lane.Place);
        }
    }

    // The lock keeps an attempt from beginning after the command has been reported as not having happened.
    private void Cancel(Command command, CancellationToken cancel)
    {
        lock (_gate)
            command.Result.TrySetException(new CommandCanceledException(mayHaveHappened: command.Doubts > 0, cancel));
    }

    private void GiveUp(Command command, Exception cause)
    {
        lock (_gate)
            command.GiveUp(cause);
    }

    private void Expire(Command command)
    {
        var (isConnected, refusal) = (channel.IsConnected, channel.Refusal);
        lock (_gate)
        {
            var hasOnlyQueued = command.HasNoFailure && isConnected && _connectedAt < command.Deadline;
            command.GiveUp(obstacle: hasOnlyQueued ? OnlyQueued : refusal);
        }
    }

    private async Task CheckAsync(Command command, CancellationToken ended)
    {
        try
        {
            if (await channel.FindProblemAsync(command.Args, ended).ConfigureAwait(false) is { } problem)
                command.FailUnserializable(problem);
        }
        catch (Exception failure) when (failure is ObjectDisposedException or OperationCanceledException)
        {
            GiveUp(command, failure);
        }

        Release(command);
    }

    private void Release(Command command)
    {
        lock (_gate)
            command.Phase = CommandPhase.Waiting;
        Continue();
    }

    private void Continue()
    {
        lock (_gate)
        {
            if (_isSending)
                return;
            _isSending = true;
        }

        _ = SendAllAsync();
    }

    /// <summary>Sends the commands that are due. It runs once at a time, which keeps them in order.</summary>
    private async Task SendAllAsync()
    {
        while (true)
        {
            (CommandLane Lane, Command Command) due;
            var isReady = channel.IsConnected;
            var maxInFlight = channel.MaxInFlight;
            var now = time.GetUtcNow();
            lock (_gate)
            {
                var next = NextDue(maxInFlight);
                _isSending = next is not null;
                if (next is null)
                    return;
                due = next.Value;
                isReady &= due.Command.User.IsCompleted;
                if (!isReady)
                    _connectedAt = DateTimeOffset.MaxValue;
                else if (now < due.Command.Deadline)
                    BeginAttempt(due.Lane, due.Command);
            }

            if (!isReady)
                await WaitForConnectionAsync(due.Command).ConfigureAwait(false);
            else if (now < due.Command.Deadline)
                _ = SendAsync(due.Lane, due.Command);
            else
                Expire(due.Command);
        }
    }

    private (CommandLane Lane, Command Command)? NextDue(int maxInFlight)
    {
        foreach (var lane in _busyLanes)
        {
            if (lane.NextDue(_inFlight, maxInFlight) is { } command)
                return (lane, command);
        }

        return null;
    }

    private void BeginAttempt(CommandLane lane, Command command)
    {
        command.Phase = CommandPhase.Sent;
        command.Attempts++;
        command.Doubts++;
        lane.NoteAttempt(command);
        _inFlight++;
    }

    private async Task WaitForConnectionAsync(Command command)
    {
        try
        {
            var pause = channel.PauseAsync();
            await (command.User.IsCompleted ? pause : Task.WhenAny(pause, command.User, channel.GetUserTagAsync())).ConfigureAwait(false);
        }
        catch (ObjectDisposedException failure)
        {
            GiveUp(command, failure);
        }

        lock (_gate)
            _connectedAt = time.GetUtcNow();
    }

    private async Task SendAsync(CommandLane lane, Command command)
    {
        object? result = null;
        Exception? failure = null;
        try
        {
            object?[] args = [.. command.Args, lane.KeyOf(command, await command.User.ConfigureAwait(false))];
            result = await channel.InvokeAsync(command.Method, command.ResultType, args).ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            failure = thrown;
        }

        // Another room may wait for the place of this attempt. If that has ended its command, RunAsync continues the queue.
        if (!EndAttempt(command, result, failure))
            Continue();
        if (failure is null)
            return;

        // A call behind another one waits for that, and needs no pause of its own.
        if (command.Follows)
            command.Attempts--;
        else
            await Task.Delay(RetryForever.DelayAfter(command.Attempts - 1), time).ConfigureAwait(false);
        Release(command);
    }

    /// <summary>Returns whether the attempt has ended its command.</summary>
    private bool EndAttempt(Command command, object? result, Exception? failure)
    {
        lock (_gate)
        {
            _inFlight--;
            if (command.HasEnded)
                return false;
            if (failure is null)
                return command.Result.TrySetResult(result);
            command.Phase = CommandPhase.Delaying;
            command.NoteFailure(failure);
            return command.HasEnded;
        }
    }
}
