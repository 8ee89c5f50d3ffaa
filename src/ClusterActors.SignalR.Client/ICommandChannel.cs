namespace ClusterActors.SignalR.Client;

/// <summary>What a <see cref="CommandQueue"/> needs from its connection. Thread-safe.</summary>
internal interface ICommandChannel
{
    bool IsConnected { get; }

    /// <summary>The attempts that may be in flight.</summary>
    int MaxInFlight => 32;

    /// <summary>Why the server of the present connection takes no commands, if it has said so.</summary>
    AttemptFailure.Refusal? Refusal => null;

    void ThrowIfDisposed();

    /// <inheritdoc cref="ConnectionMonitor.PauseAsync"/>
    Task PauseAsync();

    /// <inheritdoc cref="ConnectionUser.GetTagAsync"/>
    Task<string> GetUserTagAsync();

    /// <inheritdoc cref="ArgumentCheck.FindProblemAsync"/>
    Task<Exception?> FindProblemAsync(object?[] args, CancellationToken cancel);

    /// <summary>Makes one attempt.</summary>
    /// <exception cref="UnserializableException">The attempt was not sent because of its arguments.</exception>
    Task<object?> InvokeAsync(string method, Type resultType, object?[] args);
}

/// <summary>Carries the exception of a serializer that has rejected the arguments of an attempt.</summary>
internal sealed class UnserializableException(Exception cause) : Exception(cause.Message, cause);
