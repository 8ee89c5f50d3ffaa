using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Gateway;

namespace ClusterActors.Manager.Registry;

/// <summary>The instances of a fleet on PostgreSQL that have recently ended without a shutdown. Times are on the manager's clock.</summary>
/// <remarks>
/// Such an instance holds no data, and a platform may kill it at any time, so the registry does not wait for its return. Its loss is
/// a problem only if its replacements are lost too.
/// </remarks>
internal sealed record LostInstances
{
    private sealed record Loss(string Node, string? Run, TimeSpan StartedAt, TimeSpan LastReportAt);

    /// <summary>From this <see cref="Streak"/> on, the instances keep crashing. The alert rules have the same number.</summary>
    public const int CrashingStreak = 3;

    private const int MaxLosses = 1000;

    /// <summary>How long a loss is remembered. Kubernetes waits up to five minutes before it restarts a container that keeps crashing.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(30);

    public static readonly LostInstances None = new();

    /// <summary>The number of losses in a row: each instance was started after the one before it had ended.</summary>
    /// <remarks>A deployment or a scale-in kills instances that have run side by side, and so counts once.</remarks>
    public int Streak
    {
        get
        {
            var streak = 0;
            var previousEnd = TimeSpan.MinValue;
            foreach (var loss in Losses.OrderBy(loss => loss.LastReportAt))
            {
                if (loss.StartedAt < previousEnd)
                    continue;
                streak++;
                previousEnd = loss.LastReportAt;
            }

            return streak;
        }
    }

    /// <summary>The warning for the fleet's view (see <see cref="ServerNotes"/>); null unless the instances keep crashing.</summary>
    public string? Note => Streak is >= CrashingStreak and var streak
        ? string.Create(CultureInfo.InvariantCulture, $"crashes: has seen {streak} instances crash one after another within {Window.TotalMinutes} minutes. ")
            + $"Look for the cause in the log of {Losses[^1].Node}, and in the events of your platform"
        : null;

    private ImmutableList<Loss> Losses { get; init; } = [];

    /// <summary>Whether the registry gives a server up: its link has broken, or both its reports and its heartbeats have stopped.</summary>
    public static bool IsLost(ServerEntry server, ManagerSettings settings, TimeSpan now) =>
        settings.IsOnDatabase
        && server.Server.Kind == PeerKind.ClusterActors
        && (server.Presence == Presence.Lost
            || (server.Judge(settings, now) == Eligibility.Unreachable && server.Silence(now) > settings.LateAfter(server.Server.Kind)));

    public LostInstances With(ServerEntry server)
    {
        var startedAt = server.ReportedAt - TimeSpan.FromMilliseconds(Math.Min(server.Report.Uptime ?? int.MaxValue, int.MaxValue));
        var kept = Losses.Count < MaxLosses ? Losses : Losses.RemoveAt(0);
        return this with { Losses = kept.Add(new Loss(server.Node, server.Report.Run, startedAt, server.ReportedAt)) };
    }

    /// <summary>Takes back the loss of a process that reports again. It was only paused or cut off.</summary>
    public LostInstances Without(ServerEntry server) => Without(loss => loss.Node == server.Node && loss.Run == server.Report.Run);

    public LostInstances Expire(TimeSpan now) => Without(loss => now - loss.LastReportAt > Window);

    private LostInstances Without(Predicate<Loss> match) => Losses.Exists(match) ? this with { Losses = Losses.RemoveAll(match) } : this;
}
