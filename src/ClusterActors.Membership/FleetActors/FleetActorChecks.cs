using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace ClusterActors.Membership.FleetActors;

/// <summary>Adds the health checks of <c>AddFleetActors</c> to those of the application. Each one runs against the newest membership system.</summary>
/// <remarks>
/// Only a validation runs after all other steps of the options. Akka.Hosting adds the checks of the application's own actor system in the
/// last of those, and a name that occurs twice would fail every request.
/// </remarks>
internal sealed class FleetActorChecks(FleetActorHost host) : IValidateOptions<HealthCheckServiceOptions>
{
    private sealed class NotStarted : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(new HealthCheckResult(context.Registration.FailureStatus, "The actor system of AddFleetActors has not started yet."));
    }

    private readonly Lazy<IReadOnlyList<HealthCheckRegistration>> _checks = new(host.ListChecks);

    public ValidateOptionsResult Validate(string? name, HealthCheckServiceOptions options)
    {
        foreach (var check in _checks.Value)
        {
            var isTaken = options.Registrations.Any(other => other.Name.Equals(check.Name, StringComparison.OrdinalIgnoreCase));
            options.Registrations.Add(new HealthCheckRegistration(
                isTaken ? $"fleet-actors.{check.Name}" : check.Name,
                scope => host.CreateCheck(check.Name, scope) ?? new NotStarted(),
                check.FailureStatus,
                check.Tags,
                check.Timeout));
        }

        return ValidateOptionsResult.Skip;
    }
}
