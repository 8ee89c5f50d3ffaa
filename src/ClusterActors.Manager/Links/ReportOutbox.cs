using System.Collections.Concurrent;
using Akka.Actor;
using ClusterActors.Manager.Registry;

namespace ClusterActors.Manager.Links;

/// <summary>
/// Batches the reports that one lane's links pass to the manager. The first report is sent immediately and starts a pause.
/// Reports that arrive during the pause are sent together, because with ten thousand workers, waking the manager for each
/// report costs more than processing it.
/// </summary>
/// <remarks>
/// Used only on the lane's thread. The link that starts a pause ends it, after <see cref="Pause"/> or when it stops.
/// </remarks>
internal sealed class ReportOutbox
{
    /// <summary>The maximum time that a report waits in a batch.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly List<ManagerEvents.ReportFrom> _gathered = [];
    private bool _isPausing;

    /// <summary>Sends a report or adds it to the batch. Returns true if it starts a pause.</summary>
    public bool Add(IActorRef manager, ManagerEvents.ServerReported report, IActorRef link)
    {
        if (_isPausing)
        {
            _gathered.Add(new ManagerEvents.ReportFrom(report, link));
            return false;
        }

        manager.Tell(report, link);
        return _isPausing = true;
    }

    /// <summary>Ends the pause and sends the batch.</summary>
    public void EndPause(IActorRef manager)
    {
        _isPausing = false;
        SendGathered(manager);
    }

    /// <summary>Sends the batch, so that the next message to the manager cannot overtake it.</summary>
    public void SendGathered(IActorRef manager)
    {
        if (_gathered is [var (report, link)])
            manager.Tell(report, link);
        else if (_gathered.Count > 1)
            manager.Tell(new ManagerEvents.ReportsGathered([.. _gathered]), ActorRefs.NoSender);
        _gathered.Clear();
    }
}

/// <summary>The outbox of every lane.</summary>
internal sealed class ReportOutboxes
{
    private readonly ConcurrentDictionary<int, ReportOutbox> _ofLanes = new();

    public ReportOutbox Of(int lane) => _ofLanes.GetOrAdd(lane, static _ => new ReportOutbox());
}
