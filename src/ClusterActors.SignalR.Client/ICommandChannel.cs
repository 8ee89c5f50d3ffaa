namespace ClusterActors.SignalR.Client;

/// <summary>What a <see cref="CommandQueue"/> needs from its connection. Thread-safe.</summary>
internal interface ICommandChannel
{
    bool IsConnected { get; }

    void ThrowIfDisposed();

    /// <inheritdoc cref="ConnectionMonitor.PauseAsync"/>
    Task PauseAsync();

    /// <inheritdoc cref="ConnectionUser.GetTagAsync"/>
    Task<string> GetUserTagAsync();

    /// <inheritdoc cref="ArgumentCheck.FindProblemAsync"/>
    Task<Exception?> FindProblemAsync(object?[] args, CancellationToken cancel);

    /// <summary>Makes one attempt.</summary>
    Task<object?> InvokeAsync(string method, Type resultType, object?[] args);
}
