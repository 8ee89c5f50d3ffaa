namespace ClusterActors.SignalR.Client;

internal enum CommandPhase
{
    /// <summary>Its arguments are being checked.</summary>
    Checking,

    /// <summary>It waits for its turn or for a connection.</summary>
    Waiting,

    Sent,

    /// <summary>It pauses after a failed attempt.</summary>
    Delaying,
}

/// <summary>A command or a call to a room, until it has an outcome. The lock of its <see cref="CommandQueue"/> guards it.</summary>
/// <param name="method">The hub method, or the name of the call. Errors begin with it.</param>
/// <param name="args">The arguments before the key.</param>
/// <param name="resultType">The type of the hub's reply.</param>
/// <param name="deadline">On the clock of the day, which goes on while the machine sleeps.</param>
internal sealed class Command(string method, object?[] args, Type resultType, DateTimeOffset deadline)
{
    // An unexpected exception may come from an instance that is stopping. One that keeps coming is a bug, and must not hold up the others.
    private const int MaxFaults = 4;

    private int _faults;
    private Exception? _lastFailure;

    public string Method => method;

    public object?[] Args => args;

    public Type ResultType => resultType;

    public DateTimeOffset Deadline => deadline;

    public TaskCompletionSource<object?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool HasEnded => Result.Task.IsCompleted;

    /// <summary>The tag of the user who has given it.</summary>
    public required Task<string> User { get; init; }

    public long Number { get; set; }

    /// <summary>The number of the oldest command that its key names as still waiting.</summary>
    public long? Oldest { get; set; }

    /// <summary>Whether the last attempt was sent behind another call, which it depends on.</summary>
    public bool Follows { get; set; }

    public CommandPhase Phase { get; set; }

    public int Attempts { get; set; }

    /// <summary>The attempts that are in flight, or have ended without a proof that they have changed nothing.</summary>
    public int Doubts { get; set; }

    /// <summary>Whether it is ready to be sent, and no attempt has failed.</summary>
    public bool HasNoFailure => Phase != CommandPhase.Checking && _lastFailure is null;

    public static CommandException Unserializable(string method, bool mayHaveHappened, Exception cause) =>
        new($"{method}: an argument cannot be serialized. {cause.Message}", cause) { Code = "invalid-argument", MayHaveHappened = mayHaveHappened };

    /// <summary>Records the failure of an attempt, and ends the command unless it is to be repeated.</summary>
    public void NoteFailure(Exception failure)
    {
        _lastFailure = failure;
        if (failure is UnserializableException { InnerException: { } cause })
        {
            Doubts--;
            FailUnserializable(cause);
            return;
        }

        var attempt = AttemptFailure.Of(failure);
        if (attempt.HasProof)
            Doubts--;
        switch (attempt)
        {
            case AttemptFailure.Refusal refusal:
                Fail(WithAdvice(refusal.Reason), refusal.Code, Doubts > 0 || refusal.Code == CommandException.OutcomeUnknown, failure);
                break;
            case AttemptFailure.Fault when ++_faults >= MaxFaults:
                GiveUp();
                break;
            case AttemptFailure.Fault or AttemptFailure.NoOutcome:
                break;
        }
    }

    /// <summary>Ends it without a result.</summary>
    /// <param name="cause">The default is the failure of its last attempt.</param>
    /// <param name="obstacle">What has kept it from the room, if that was not an unavailable server.</param>
    public void GiveUp(Exception? cause = null, AttemptFailure.Refusal? obstacle = null)
    {
        cause ??= _lastFailure;
        var reason = WithAdvice(cause?.Message ?? "There was no result in time.");
        obstacle ??= new("the server was not available.", "unavailable");
        if (Doubts > 0)
            Fail($"{method}: outcome unknown. {reason}", CommandException.OutcomeUnknown, mayHaveHappened: true, cause);
        else if (_faults >= MaxFaults)
            Fail($"{method}: the room has failed. {reason}", "failed", mayHaveHappened: false, cause);
        else
            Fail($"{method}: {obstacle.Reason} Nothing has changed.", obstacle.Code, mayHaveHappened: false, cause);
    }

    public void FailUnserializable(Exception cause) => Result.TrySetException(Unserializable(method, mayHaveHappened: Doubts > 0, cause));

    // SignalR names no cause for these two failures, unless detailed errors are on.
    private static string WithAdvice(string reason)
    {
        if (reason.EndsWith(" due to an error on the server.", StringComparison.Ordinal))
            return $"{reason} Check that the hub method takes these arguments, and then a string for the key.";
        if (reason.EndsWith("Connection closed with an error.", StringComparison.Ordinal))
            return $"{reason} Check that the arguments fit the hub's MaximumReceiveMessageSize, and see the server's log.";
        return reason;
    }

    private void Fail(string message, string? code, bool mayHaveHappened, Exception? cause) =>
        Result.TrySetException(new CommandException(message, cause) { Code = code, MayHaveHappened = mayHaveHappened });
}
