using System.Net;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Hosting;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>What is served over http, and to whom: by a node, or by a process that only shows the fleet.</summary>
internal sealed record WebPlan
{
    /// <summary>Who may do what.</summary>
    public required AccessRules Access { get; init; }

    /// <summary>How the port is called.</summary>
    public required HostNames Names { get; init; }

    /// <summary>The proxies whose forwarded headers are trusted, if any.</summary>
    public TrustedProxies? Proxies { get; init; }

    /// <summary>Who is asked about the fleet.</summary>
    public required ManagerPool Managers { get; init; }

    /// <summary>What the last hour was like.</summary>
    public required HistoryKeeper History { get; init; }

    /// <summary>Who answers.</summary>
    public required WebIdentity Identity { get; init; }

    /// <summary>Signs in who started this process; <see langword="null"/>: there is no need.</summary>
    public TicketEndpoint? Ticket { get; init; }

    /// <summary>The node that serves it; <see langword="null"/>: none does.</summary>
    public RunningNode? Node { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Logs a refusal: its kind, and the address it went to.</summary>
    public required Action<string, IPAddress?> Refused { get; init; }

    /// <summary>Logs that the connection of a peer was closed to make room for a new one.</summary>
    public required Action<IPAddress?> Evicted { get; init; }
}

/// <summary>Who answers over http.</summary>
/// <param name="Node">Node id; of a process that only shows the fleet its user.</param>
/// <param name="Role">1 worker, 2 manager, 3 both, as in reports; 0: neither.</param>
internal sealed record WebIdentity(string Node, int Role)
{
    /// <summary>The version of this program.</summary>
    public static string Version { get; } = typeof(WebIdentity).Assembly.GetName().Version?.ToString(3) ?? "0";
}
