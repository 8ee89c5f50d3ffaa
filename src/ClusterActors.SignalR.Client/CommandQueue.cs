using System.Globalization;

namespace ClusterActors.SignalR.Client;

/// <summary>Sends the commands of one connection in order, and repeats them until each has an outcome. Thread-safe.</summary>
/// <remarks>
/// A key names this queue, the user, the command's number, and the oldest command that still waits, so that a room can forget the earlier keys.
/// No further command is sent while one is being repeated. live.js has the same rules.
/// </remarks>
/// <param name="channel">The connection.</param>
/// <param name="page">Names this queue in its keys: 32 random hexadecimal digits.</param>
/// <param name="time">Measures the deadlines and the pauses.</param>
internal sealed class CommandQueue(ICommandChannel channel, string page, TimeProvider time)
{
    private enum Phase
    {
        Checking,
        Waiting,
        Sent,
        Delaying,
    }

    private sealed class Command(string method, object?[] args, Type resultType, DateTimeOffset deadline)
    {
        public string Method => method;

        public object?[] Args => args;

        public Type ResultType => resultType;

        /// <summary>On the clock of the day, which goes on while the machine sleeps.</summary>
        public DateTimeOffset Deadline => deadline;

        public TaskCompletionSource<object?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The tag of the user who has given it.</summary>
        public required Task<string> User { get; init; }

        public long Number { get; set; }

        /// <summary>The number of the oldest command that was waiting at its first attempt.</summary>
        public long? Oldest { get; set; }

        public Phase Phase { get; set; }

        public int Attempts { get; set; }

        /// <summary>The attempts that are in flight, or have ended without a proof that they have changed nothing.</summary>
        public int Doubts { get; set; }

        public int Faults { get; set; }

        public Exception? LastFailure { get; set; }

        public void GiveUp(Exception? cause = null)
        {
            cause ??= LastFailure;
            var reason = WithAdvice(cause?.Message ?? "There was no result in time.");
            if (Doubts > 0)
                Fail($"{method}: outcome unknown. {reason}", CommandException.OutcomeUnknown, mayHaveHappened: true, cause);
            else if (Faults >= MaxFaults)
                Fail($"{method}: the room has failed. {reason}", "failed", mayHaveHappened: false, cause);
            else
                Fail($"{method}: the server was not available. Nothing has changed.", "unavailable", mayHaveHappened: false, cause);
        }

        public void FailUnserializable(Exception cause) =>
            Fail($"{method}: an argument cannot be serialized. {cause.Message}", "invalid-argument", mayHaveHappened: Doubts > 0, cause);

        public void Fail(string message, string? code, bool mayHaveHappened, Exception? cause) =>
            Result.TrySetException(new CommandException(message, cause) { Code = code, MayHaveHappened = mayHaveHappened });
    }

    private const int MaxInFlight = 32;
    private const int MaxWaiting = 10_000;

    // An unexpected exception may come from an instance that is stopping. One that keeps coming is a bug, and must not hold up the others.
    private const int MaxFaults = 4;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(12);

    private readonly Lock _gate = new();
    private readonly LinkedList<Command> _commands = [];
    private long _lastNumber;
    private bool _isSending;

    public async Task<object?> RunAsync(string method, object?[] args, Type resultType, TimeSpan? timeout, CancellationToken cancel)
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
        var place = Add(command);
        using var ended = new CancellationTokenSource();
        try
        {
            using var timer = time.CreateTimer(_ => GiveUp(command), null, limit, Timeout.InfiniteTimeSpan);
            using var cancellation = cancel.Register(() => Cancel(command, cancel));
            _ = CheckAsync(command, ended.Token);
            return await command.Result.Task.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
                _commands.Remove(place);
            await ended.CancelAsync().ConfigureAwait(false);
            Continue();
        }
    }

    // SignalR names no cause for these two failures, unless detailed errors are on.
    private static string WithAdvice(string reason)
    {
        if (reason.EndsWith(" due to an error on the server.", StringComparison.Ordinal))
            return $"{reason} Check that the hub method takes these arguments, and then a string for the key.";
        if (reason.EndsWith("Connection closed with an error.", StringComparison.Ordinal))
            return $"{reason} Check that the arguments fit the hub's MaximumReceiveMessageSize, and see the server's log.";
        return reason;
    }

    private LinkedListNode<Command> Add(Command command)
    {
        lock (_gate)
        {
            if (_commands.Count >= MaxWaiting)
                throw new CommandException($"{MaxWaiting} commands are waiting, which is the limit. Await some of them first.") { Code = "too-many" };
            command.Number = ++_lastNumber;
            return _commands.AddLast(command);
        }
    }

    // The lock keeps an attempt from beginning after the command has been reported as not having happened.
    private void Cancel(Command command, CancellationToken cancel)
    {
        lock (_gate)
            command.Result.TrySetException(new CommandCanceledException(mayHaveHappened: command.Doubts > 0, cancel));
    }

    private void GiveUp(Command command, Exception? cause = null)
    {
        lock (_gate)
            command.GiveUp(cause);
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

        SetPhase(command, Phase.Waiting);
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
            Command? command;
            var isReady = channel.IsConnected;
            lock (_gate)
            {
                command = NextDue();
                _isSending = command is not null;
                if (command is null)
                    return;
                isReady &= command.User.IsCompleted;
                if (isReady)
                {
                    command.Phase = Phase.Sent;
                    command.Attempts++;
                    command.Doubts++;
                    command.Oldest ??= _commands.First!.Value.Number;
                }
            }

            if (isReady)
                _ = SendAsync(command);
            else
                await WaitForConnectionAsync(command).ConfigureAwait(false);
        }
    }

    private Command? NextDue()
    {
        foreach (var command in _commands.Take(MaxInFlight).Where(command => !command.Result.Task.IsCompleted))
        {
            if (command.Phase == Phase.Waiting)
                return command;
            if (command.Phase is Phase.Checking or Phase.Delaying || command.Attempts > 1)
                break;
        }

        return null;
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
    }

    private async Task SendAsync(Command command)
    {
        try
        {
            var giver = await command.User.ConfigureAwait(false) is { Length: > 0 } tag ? $"{page}-user-{tag}" : page;
            object?[] args = [.. command.Args, string.Create(CultureInfo.InvariantCulture, $"command({giver},{command.Number},{command.Oldest})")];
            if (time.GetUtcNow() >= command.Deadline)
            {
                command.Doubts--;
                GiveUp(command);
                return;
            }

            command.Result.TrySetResult(await channel.InvokeAsync(command.Method, command.ResultType, args).ConfigureAwait(false));
            return;
        }
        catch (Exception failure)
        {
            command.LastFailure = failure;
            EndUnlessRepeatable(command, failure);
        }

        SetPhase(command, Phase.Delaying);
        await Task.Delay(RetryForever.DelayAfter(command.Attempts - 1), time).ConfigureAwait(false);
        SetPhase(command, Phase.Waiting);
        Continue();
    }

    private static void EndUnlessRepeatable(Command command, Exception failure)
    {
        if (failure is UnserializableException { InnerException: { } cause })
        {
            command.Doubts--;
            command.FailUnserializable(cause);
            return;
        }

        var attempt = AttemptFailure.Of(failure);
        if (attempt.HasProof)
            command.Doubts--;
        switch (attempt)
        {
            case AttemptFailure.Refusal refusal:
                command.Fail(WithAdvice(refusal.Reason), refusal.Code, command.Doubts > 0 || refusal.Code == CommandException.OutcomeUnknown, failure);
                break;
            case AttemptFailure.Fault when ++command.Faults >= MaxFaults:
                command.GiveUp();
                break;
        }
    }

    private void SetPhase(Command command, Phase phase)
    {
        lock (_gate)
            command.Phase = phase;
    }
}
