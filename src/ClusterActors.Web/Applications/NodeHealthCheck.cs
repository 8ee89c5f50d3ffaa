using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Web.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ClusterActors.Web.Applications;

/// <summary>Reports the verdict of <c>/readyz</c> to the application's health checks, and any other impairment as degraded.</summary>
internal sealed class NodeHealthCheck(NodeContext node) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var readiness = Readiness.Of(node.System);
        if (string.Join("; ", HealthEndpoints.WhyNotReady(node.Startup, readiness)) is { Length: > 0 } reasons)
            return Task.FromResult(new HealthCheckResult(context.Registration.FailureStatus, reasons));

        var outages = string.Join("; ", readiness.Impairments.Values.Select(static impairment => impairment.Reason));
        return Task.FromResult(outages.Length > 0 ? HealthCheckResult.Degraded(outages) : HealthCheckResult.Healthy());
    }
}
