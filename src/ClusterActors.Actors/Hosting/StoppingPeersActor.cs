using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Follows the stops of the other workers for a node that is stopping (PROTOCOL.md section 4.25). It asks them directly, because the
/// leader may be stopping too. It has one behavior, and its links end with it.
/// </summary>
internal sealed class StoppingPeersActor(IActorRef gateway, LeadershipGate gate) : PartActor
{
    /// <summary>Asks for <see cref="Waited"/> when all stopping workers have reached a step, or after a limit.</summary>
    public sealed record Wait(StopStep Step, TimeSpan Limit) : INoSerializationVerificationNeeded;

    /// <summary>The wait is over. <c>Stopping</c> names the workers that stop too.</summary>
    public sealed record Waited(IReadOnlyList<string> Stopping) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Tells the parent that the leader has replied, and so has received this node's earlier reports, or that there is no leader.</summary>
    public sealed record Listed : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record AskAgain(string Node) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record SilentTooLong : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record WaitedTooLong : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The action that asks a worker for its <see cref="StopStep"/>.</summary>
    public const int Action = 86;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // A worker that is busy with thousands of saves replies late, and a frozen one never.
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(5);

    private readonly StopProgress _own = StopProgress.Of(Context.System);
    private readonly Dictionary<string, (IActorRef Link, TimeSpan AskedAt)> _questions = [];
    private StoppingPeers _peers = StoppingPeers.None;
    private StopStep? _awaited;
    private bool _isListed;
    private bool _hasLogged;

    public static Props Props(IActorRef gateway, LeadershipGate gate) => Akka.Actor.Props.Create(() => new StoppingPeersActor(gateway, gate));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(SilentTooLong), new SilentTooLong(), SilenceLimit);

        // All workers have a link to the leader, so it needs no list.
        if (gate is { Epoch: null, Newest: { } newest })
            gateway.Tell(new GatewayCommands.AskWorkers(1, newest.Node));
        else
            Dial([]);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GatewayEvents.WorkersAnswered or GatewayEvents.WorkersUnavailable when !_isListed:
                Dial((message as GatewayEvents.WorkersAnswered)?.Workers ?? []);
                break;
            case ExchangeLinkEvents.Opened opened:
                Ask(opened.To, opened.Link);
                break;
            case AskAgain again:
                Ask(again.Node, _questions[again.Node].Link);
                break;
            case ExchangeLinkEvents.Answered answered:
                HandleReply(answered);
                break;
            case ExchangeLinkEvents.Failed failed:
                _peers = _peers.Remove(failed.To);
                break;
            case ExchangeLinkEvents.Ended ended:
                _peers = _peers.Remove(ended.To);
                break;
            case ExchangeEvents.PeerLeft:
                break;
            case SilentTooLong:
                (_peers, _isListed) = (_peers.RemoveSilent(), true);
                break;
            case Wait wait:
                _awaited = wait.Step;
                Timers.StartSingleTimer(nameof(WaitedTooLong), new WaitedTooLong(), wait.Limit);
                break;
            case WaitedTooLong:
                EndWait();
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_isListed && _awaited is { } step)
            ContinueWait(_peers.Before(step));
    }

    private void Dial(IEnumerable<LivingWorker> listed)
    {
        var newest = gate.Newest;
        var linked = from server in newest?.Servers.Values ?? []
                     where server.IsLinked && server.IsWorker
                     select new LivingWorker(server.Status.Node, server.Status.Address);
        foreach (var worker in listed.Concat(linked).DistinctBy(worker => worker.Node))
        {
            if (worker.Node == newest?.Node || !HostAndPort.TryParse(worker.Address, out var address))
                continue;
            _peers = _peers.Add(worker.Node);
            gateway.Tell(new ExchangeLinkCommands.Dial(address, worker.Node));
        }

        _isListed = true;
        Context.Parent.Tell(new Listed());
    }

    private void Ask(string node, IActorRef link)
    {
        _questions[node] = (link, _own.Elapsed);
        link.Tell(new ExchangeLinkCommands.Ask(Action));
    }

    private void HandleReply(ExchangeLinkEvents.Answered answered)
    {
        var node = answered.To;
        _peers = Enum.TryParse<StopStep>(answered.Reply.Answer?.Text, out var step) ? _peers.Apply(node, step, _questions[node].AskedAt) : _peers.Remove(node);
        if (_peers.Steps.GetValueOrDefault(node) < StopStep.Flushed)
            Timers.StartSingleTimer(new AskAgain(node), new AskAgain(node), Interval);
    }

    private void ContinueWait(IReadOnlyList<string> awaited)
    {
        if (awaited.Count == 0)
        {
            EndWait();
        }
        else if (!_hasLogged && awaited.Intersect(_peers.Stopping).FirstOrDefault() is { } worker)
        {
            _hasLogged = true;
            Log.Info("Waiting for the last calls and writes of {Node}, and of any other worker that stops too", worker);
        }
    }

    private void EndWait()
    {
        var (late, stopping) = (_peers.Before(_awaited!.Value), _peers.Stopping);
        if (!late.IsEmpty)
            Log.Warning("This node cannot wait any longer for the stop of {Workers}, whose last calls and writes may fail", string.Join(", ", late));
        (_peers, _awaited) = (late.Aggregate(_peers, (peers, node) => peers.Remove(node)), null);
        Timers.Cancel(nameof(WaitedTooLong));
        Context.Parent.Tell(new Waited(stopping));
    }
}
