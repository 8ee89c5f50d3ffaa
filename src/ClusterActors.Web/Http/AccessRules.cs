using System.Collections.Immutable;
using System.Text;
using ClusterActors.Actors.Configuration;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Web.Http;

/// <summary>Who may see the fleet over http, and who may steer it: the secrets decide by which consoles prove who they are. Immutable.</summary>
internal sealed record AccessRules
{
    /// <summary>What those may do who prove nothing: nothing, see the fleet (viewer), or steer it too (operator).</summary>
    public required AccessScope Everyone { get; init; }

    /// <summary>The secrets of those who may steer.</summary>
    public ImmutableArray<SharedSecret> Operators { get; init; } = [];

    /// <summary>The secrets of those who may see.</summary>
    public ImmutableArray<SharedSecret> Viewers { get; init; } = [];

    /// <summary>Whether anybody can prove anything.</summary>
    public bool HasSecrets => Operators.Length + Viewers.Length > 0;

    /// <summary>Returns whether a user may see events. They name operators, so they need a secret wherever one exists.</summary>
    public bool MaySeeEvents(WebUser user) => user.MaySee && (user.HasProven || !HasSecrets);

    /// <summary>Those of a node.</summary>
    /// <param name="security">Its secrets.</param>
    /// <param name="isOnLoopback">Whether only this machine reaches the port.</param>
    public static AccessRules Of(SecuritySettings security, bool isOnLoopback) => security.Secret is null
        ? new AccessRules { Everyone = isOnLoopback || security.Insecure ? AccessScope.Operator : AccessScope.Viewer }
        : new AccessRules
        {
            Everyone = security.AnonymousView ? AccessScope.Viewer : AccessScope.Anonymous,
            Operators = [.. new[] { security.OperatorSecret, security.Secret }.OfType<SharedSecret>()],
            Viewers = [.. new[] { security.ViewerSecret }.OfType<SharedSecret>()],
        };

    /// <summary>What somebody may do who shows a secret; <see cref="AccessScope.Anonymous"/>: it is none.</summary>
    /// <param name="text">The content of the file with the secret.</param>
    public AccessScope ScopeOf(string text)
    {
        if (!SharedSecret.TryCreate(Encoding.UTF8.GetBytes(text), out var secret, out _))
            return AccessScope.Anonymous;

        // All are compared, whichever it is.
        var (mayAll, maySee) = (Operators.Count(secret.Equals), Viewers.Count(secret.Equals));
        return mayAll > 0 ? AccessScope.Operator : maySee > 0 ? AccessScope.Viewer : AccessScope.Anonymous;
    }
}

/// <summary>Who asks for something.</summary>
/// <param name="Scope">What the user may do.</param>
/// <param name="Name">What the user is called in the audit trail.</param>
/// <param name="HasProven">Whether the user has shown a secret.</param>
internal sealed record WebUser(AccessScope Scope, string Name, bool HasProven)
{
    /// <summary>Whether the user may see the fleet.</summary>
    public bool MaySee => Scope >= AccessScope.Viewer;

    /// <summary>Whether the user may command it.</summary>
    public bool MaySteer => Scope >= AccessScope.Operator;
}
