using Akka.Event;
using ClusterActors.Gateway;

namespace ClusterActors.Worker.Clients;

/// <summary>Stands for a handler's services that could not be registered. The node is ready until a call needs them. Thread-safe.</summary>
/// <param name="problem">The failure, as a sentence.</param>
/// <param name="readiness">The node's readiness.</param>
/// <param name="log">The handler's log.</param>
internal sealed class FailedServices(string problem, Readiness readiness, ILoggingAdapter log)
{
    private const string Part = "services";
    private const string Reason = "the handler needs its services, but ConfigureServices or its configuration failed at the start";

    private int _isReported;

    /// <summary>Makes the node unready, and returns the exception for the call.</summary>
    public InvalidOperationException ReportUse()
    {
        if (Interlocked.Exchange(ref _isReported, 1) == 0)
        {
            // Any client can read the reason in /healthz, and the failure may quote a connection string.
            readiness.Report(Part, new Impairment($"{Reason}; see the log", IsLocal: true));
            log.Error("This node is not ready ({Part}): {Reason}: {Problem} Correct that, and restart the node.", Part, Reason, problem);
        }

        return new InvalidOperationException($"client.Services is not available, because the services could not be registered: {problem}");
    }
}
