namespace ClusterActors.SignalR.Client;

/// <summary>Thrown when the cancellation token of a command has ended it.</summary>
/// <param name="mayHaveHappened">Whether the command had been sent.</param>
/// <param name="cancel">The token.</param>
public sealed class CommandCanceledException(bool mayHaveHappened, CancellationToken cancel)
    : TaskCanceledException($"The command was canceled. It {(mayHaveHappened ? "may have taken effect" : "was not sent")}.", null, cancel)
{
    /// <summary>Whether the command had been sent, so that it may have taken effect, or still may.</summary>
    public bool MayHaveHappened { get; } = mayHaveHappened;
}
