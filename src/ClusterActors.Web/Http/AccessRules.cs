using System.Collections.Immutable;
using System.Text;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Web.Http;

/// <summary>Decides who may view and command the fleet over HTTP, by the same secrets as the command line. Thread-safe.</summary>
internal sealed record AccessRules
{
    /// <summary>The scope of a caller without a secret.</summary>
    public required AccessScope AnonymousScope { get; init; }

    /// <summary>Returns the secrets of a kind that are accepted now.</summary>
    public Func<SecretKind, ImmutableArray<SharedSecret>> Secrets { get; init; } = _ => [];

    /// <summary>The reply to a secret that is not accepted.</summary>
    public string WrongSecret { get; init; } =
        "The secret is wrong. Use the content of the file in security.operatorSecretFile, viewerSecretFile or secretFile.";

    public bool HasSecrets => SecretKinds.All.Any(kind => !Secrets(kind).IsEmpty);

    /// <summary>Returns whether a user may see events. They name operators, so they need a secret wherever one exists.</summary>
    public bool MaySeeEvents(WebUser user) => user.MaySee && (user.IsAuthenticated || !HasSecrets);

    /// <summary>
    /// Returns the rules of a node. <paramref name="isOnLoopback"/> means that only this machine can reach the port.
    /// </summary>
    public static AccessRules Of(Func<SecuritySettings> current, bool isOnLoopback) => current() is var security && security.Secret is null
        ? new AccessRules { AnonymousScope = isOnLoopback || security.Insecure ? AccessScope.Operator : AccessScope.Viewer }
        : new AccessRules { AnonymousScope = security.AnonymousView ? AccessScope.Viewer : AccessScope.Anonymous, Secrets = kind => current().Accepted(kind) };

    /// <summary>Returns whether a text is the content of the push secret file.</summary>
    public bool IsPusher(string text) => SecretIn(text) is { } secret && Count(SecretKind.Push, secret) > 0;

    /// <summary>Returns the user who presents the content of a secret file, or <see langword="null"/> if it is wrong.</summary>
    public WebUser? SignIn(string text, string name) => SecretIn(text) is { } secret && ScopeOf(secret) is var scope and not AccessScope.Anonymous
        ? new WebUser(scope, name, IsAuthenticated: true) { Secret = secret }
        : null;

    /// <summary>Returns whether the secret with which a user has signed in no longer grants that access.</summary>
    public bool IsWithdrawn(WebUser user) => user.Secret is { } secret && ScopeOf(secret) < user.Scope;

    private static SharedSecret? SecretIn(string text) => SharedSecret.TryCreate(Encoding.UTF8.GetBytes(text), out var secret, out _) ? secret : null;

    private int Count(SecretKind kind, SharedSecret secret) => Secrets(kind).Count(secret.Equals);

    private AccessScope ScopeOf(SharedSecret secret)
    {
        // Compare all secrets, so that timing does not reveal which one matched.
        var (mayAll, maySee) = (Count(SecretKind.Fleet, secret) + Count(SecretKind.Operator, secret), Count(SecretKind.Viewer, secret));
        return mayAll > 0 ? AccessScope.Operator : maySee > 0 ? AccessScope.Viewer : AccessScope.Anonymous;
    }
}

/// <summary>The caller of a request.</summary>
/// <param name="Scope">What the caller may do.</param>
/// <param name="Name">The name in the audit log.</param>
/// <param name="IsAuthenticated">Whether the caller has presented a secret.</param>
internal sealed record WebUser(AccessScope Scope, string Name, bool IsAuthenticated)
{
    /// <summary>The secret that the caller has presented, if any.</summary>
    public SharedSecret? Secret { get; init; }

    /// <summary>Returns whether the caller's session has ended since the request began. A long request must keep checking it.</summary>
    public Func<bool> HasSessionEnded { get; init; } = () => false;

    public bool MaySee => Scope >= AccessScope.Viewer;

    public bool MayCommand => Scope >= AccessScope.Operator;

    /// <summary>A caller with the push secret, which grants nothing else.</summary>
    public static WebUser Backend { get; } = new(AccessScope.Anonymous, "backend", IsAuthenticated: true) { IsBackend = true };

    public bool IsBackend { get; private init; }

    public bool MayPush => IsBackend || MayCommand;
}
