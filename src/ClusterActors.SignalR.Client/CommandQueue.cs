using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Sends the commands of one connection in order, and repeats them until each has an outcome. Thread-safe.</summary>
/// <remarks>
/// A key names this queue, the command's number, and the oldest command that still waits, so that a room can forget the earlier keys.
/// No further command is sent while one is being repeated. live.js has the same rules.
/// </remarks>
internal sealed partial class CommandQueue(HubConnection connection)
{
    private enum Phase
    {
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

        public long Number { get; set; }

        public string? Key { get; set; }

        public Phase Phase { get; set; }

        public int Attempts { get; set; }

        public int Faults { get; set; }

        public Exception? LastFailure { get; set; }

        public void GiveUp(Exception? cause = null)
        {
            cause ??= LastFailure;
            var message = $"{method}: outcome unknown. {WithAdvice(cause?.Message ?? "There was no result in time.")}";
            Result.TrySetException(new CommandException(message, cause) { Code = CommandException.OutcomeUnknown, MayHaveHappened = true });
        }
    }

    private const int MaxInFlight = 32;
    private const int MaxWaiting = 10_000;

    // An unexpected exception may come from an instance that is stopping. One that keeps coming is a bug, and must not hold up the others.
    private const int MaxFaults = 4;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(12);
    private static readonly ConditionalWeakTable<HubConnection, CommandQueue> Queues = [];

    private readonly ConnectionMonitor _monitor = ConnectionMonitor.Of(connection);
    private readonly string _page = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private readonly Lock _gate = new();
    private readonly LinkedList<Command> _commands = [];
    private long _lastNumber;
    private bool _isSending;

    public static CommandQueue Of(HubConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return Queues.GetValue(connection, key => new CommandQueue(key));
    }

    public async Task<object?> RunAsync(string method, object?[] args, Type resultType, TimeSpan? timeout, CancellationToken cancel)
    {
        ArgumentException.ThrowIfNullOrEmpty(method);
        ArgumentNullException.ThrowIfNull(args);
        var limit = timeout ?? DefaultTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero, nameof(timeout));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxTimeout, nameof(timeout));
        cancel.ThrowIfCancellationRequested();
        _monitor.ThrowIfDisposed();

        var command = new Command(method, [.. args], resultType, TimeProvider.System.GetUtcNow() + limit);
        var place = Add(command);
        try
        {
            using var timer = TimeProvider.System.CreateTimer(_ => command.GiveUp(), null, limit, Timeout.InfiniteTimeSpan);
            using var cancellation = cancel.Register(() => command.Result.TrySetCanceled(cancel));
            Continue();
            return await command.Result.Task.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
                _commands.Remove(place);
            Continue();
        }
    }

    // The words of SignalR for an exception that the hub has not meant for its client, for a result that does not fit its type, and for a
    // message that the server cannot read, such as one that is too large.
    [GeneratedRegex(
        "^(An (unexpected )?error occurred(?!.* HubException: )|Error trying to deserialize|The server closed .*: Connection closed with an error)",
        RegexOptions.Singleline)]
    private static partial Regex Fault();

    // A room's refusal has no prefix. Any other comes from the hub or from SignalR.
    [GeneratedRegex(
        @"^(?:(?<hub>An (?:unexpected )?error occurred.*? HubException: )|(?<hub>(?=Failed to invoke )))?"
        + @"(?<reason>.*?)(?: \((?<code>[A-Za-z0-9._-]{1,64})?(?<effects>; may have happened)?\))?\z",
        RegexOptions.Singleline)]
    private static partial Regex Refusal();

    // SignalR names no cause for these two failures, unless detailed errors are on.
    private static string WithAdvice(string reason)
    {
        if (reason.EndsWith(" due to an error on the server.", StringComparison.Ordinal))
            return $"{reason} Check that the hub method takes these arguments, and then a string for the key.";
        if (reason.EndsWith("Connection closed with an error.", StringComparison.Ordinal))
            return $"{reason} Check that the arguments fit the hub's MaximumReceiveMessageSize.";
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
            var isConnected = connection.State == HubConnectionState.Connected;
            lock (_gate)
            {
                command = NextDue();
                _isSending = command is not null;
                if (command is null)
                    return;
                if (isConnected)
                {
                    command.Phase = Phase.Sent;
                    command.Attempts++;
                    command.Key ??= string.Create(CultureInfo.InvariantCulture, $"command({_page},{command.Number},{_commands.First!.Value.Number})");
                }
            }

            if (isConnected)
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
            if (command.Phase == Phase.Delaying || command.Attempts > 1)
                break;
        }

        return null;
    }

    private async Task WaitForConnectionAsync(Command command)
    {
        try
        {
            await _monitor.PauseAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (ObjectDisposedException failure)
        {
            command.GiveUp(failure);
        }
    }

    private async Task SendAsync(Command command)
    {
        try
        {
            object?[] args = [.. command.Args, command.Key];
            if (TimeProvider.System.GetUtcNow() >= command.Deadline)
                command.GiveUp();
            else
                command.Result.TrySetResult(await connection.InvokeCoreAsync(command.Method, command.ResultType, args).ConfigureAwait(false));
            return;
        }
        catch (Exception failure)
        {
            command.LastFailure = failure;
            EndUnlessRepeatable(command, failure);
        }

        SetPhase(command, Phase.Delaying);
        await Task.Delay(RetryForever.DelayAfter(command.Attempts - 1)).ConfigureAwait(false);
        SetPhase(command, Phase.Waiting);
        Continue();
    }

    private static void EndUnlessRepeatable(Command command, Exception failure)
    {
        if (failure is JsonException or NotSupportedException || (failure is HubException && Fault().IsMatch(failure.Message)))
        {
            if (++command.Faults >= MaxFaults)
                command.GiveUp();
        }
        else if (failure is HubException && !failure.Message.StartsWith("The server closed the connection", StringComparison.Ordinal))
        {
            var parts = Refusal().Match(failure.Message).Groups;
            var code = parts["code"].Success ? parts["code"].Value : null;
            var mayHaveHappened = parts["effects"].Success || (command.Attempts > 1 && parts["hub"].Success);
            var reason = WithAdvice(parts["reason"].Value);
            if (code != CommandException.OutcomeUnknown)
                command.Result.TrySetException(new CommandException(reason, failure) { Code = code, MayHaveHappened = mayHaveHappened });
        }
    }

    private void SetPhase(Command command, Phase phase)
    {
        lock (_gate)
            command.Phase = phase;
    }
}
