using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Hosting;
using ClusterActors.Web.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ClusterActors.Web.Applications;

/// <summary>Reports the verdict of <c>/readyz</c> to the application's health checks.</summary>
internal sealed class NodeHealthCheck(NodeContext node) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        string.Join("; ", HealthEndpoints.WhyNotReady(node.Startup, Readiness.Of(node.System))) is { Length: > 0 } reasons
            ? new HealthCheckResult(context.Registration.FailureStatus, reasons)
            : HealthCheckResult.Healthy());
}
