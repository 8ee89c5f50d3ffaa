using System.Collections.Immutable;
using System.Text;
using ClusterActors.Actors.Configuration;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Web.Http;

/// <summary>Decides who may view and command the fleet over HTTP, by the same secrets as the command line. Immutable.</summary>
internal sealed record AccessRules
{
    /// <summary>The scope of a caller without a secret.</summary>
    public required AccessScope Everyone { get; init; }

    public ImmutableArray<SharedSecret> Operators { get; init; } = [];

    public ImmutableArray<SharedSecret> Viewers { get; init; } = [];

    /// <summary>The secret of backends, which allows only the push API.</summary>
    public SharedSecret? Pusher { get; init; }

    public bool HasSecrets => Operators.Length + Viewers.Length > 0;

    /// <summary>Returns whether a user may see events. They name operators, so they need a secret wherever one exists.</summary>
    public bool MaySeeEvents(WebUser user) => user.MaySee && (user.IsAuthenticated || !HasSecrets);

    /// <summary>
    /// Returns the rules of a node. <paramref name="isOnLoopback"/> means that only this machine can reach the port.
    /// </summary>
    public static AccessRules Of(SecuritySettings security, bool isOnLoopback) => security.Secret is null
        ? new AccessRules { Everyone = isOnLoopback || security.Insecure ? AccessScope.Operator : AccessScope.Viewer }
        : new AccessRules
        {
            Everyone = security.AnonymousView ? AccessScope.Viewer : AccessScope.Anonymous,
            Operators = [.. new[] { security.OperatorSecret, security.Secret }.OfType<SharedSecret>()],
            Viewers = [.. new[] { security.ViewerSecret }.OfType<SharedSecret>()],
            Pusher = security.PushSecret,
        };

    /// <summary>Returns whether a text is the content of the push secret file.</summary>
    public bool IsPusher(string text) => Pusher is not null && SharedSecret.TryCreate(Encoding.UTF8.GetBytes(text), out var secret, out _) && secret.Equals(Pusher);

    /// <summary>
    /// Returns the scope that the content of a secret file grants, or <see cref="AccessScope.Anonymous"/> if it is wrong.
    /// </summary>
    public AccessScope ScopeOf(string text)
    {
        if (!SharedSecret.TryCreate(Encoding.UTF8.GetBytes(text), out var secret, out _))
            return AccessScope.Anonymous;

        // Compare all secrets, so that timing does not reveal which one matched.
        var (mayAll, maySee) = (Operators.Count(secret.Equals), Viewers.Count(secret.Equals));
        return mayAll > 0 ? AccessScope.Operator : maySee > 0 ? AccessScope.Viewer : AccessScope.Anonymous;
    }
}

/// <summary>The caller of a request.</summary>
/// <param name="Scope">What the caller may do.</param>
/// <param name="Name">The name in the audit log.</param>
/// <param name="IsAuthenticated">Whether the caller has presented a secret.</param>
internal sealed record WebUser(AccessScope Scope, string Name, bool IsAuthenticated)
{
    public bool MaySee => Scope >= AccessScope.Viewer;

    public bool MayCommand => Scope >= AccessScope.Operator;

    /// <summary>A caller with the push secret, which grants nothing else.</summary>
    public static WebUser Backend { get; } = new(AccessScope.Anonymous, "backend", IsAuthenticated: true) { IsBackend = true };

    public bool IsBackend { get; private init; }

    public bool MayPush => IsBackend || MayCommand;
}
