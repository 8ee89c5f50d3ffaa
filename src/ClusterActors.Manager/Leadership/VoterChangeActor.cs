using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>
/// Adds or removes one voter for an operator (A14). It stores the next voter set in a register, passes it to its parent, and
/// replies when the new voters have elected this leader again. It changes their lease in the same way (A15). It has no
/// children and one behavior.
/// </summary>
internal sealed class VoterChangeActor(LeadershipGate gate) : PartActor
{
    /// <summary>All voters are configured with a new lease. The parent repeats this until the lease has changed.</summary>
    public sealed record LeaseDue : INoSerializationVerificationNeeded;

    private sealed record Tick : INoSerializationVerificationNeeded;

    /// <summary>The request in progress.</summary>
    private sealed record Change(IActorRef Requester, string Address, bool Adds, TimeSpan Since)
    {
        /// <summary>Whether a set was sent to the register, so that the voters may change.</summary>
        public bool HasProposed { get; init; }
    }

    /// <summary>The register that holds the newest agreed set: its version, with a changed lease in milliseconds, and then its voters, one per line.</summary>
    public const string RegisterName = "$voters";

    // Shorter than a link's reply timeout.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private Change? _change;
    private VoterSet? _writing;

    public static Props Props(LeadershipGate gate) => Akka.Actor.Props.Create(() => new VoterChangeActor(gate));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LeadershipQueries.ChangeVoters query:
                Begin(query);
                break;
            case Tick when _change is not null:
                Continue(_change);
                break;
            case LeaseDue when _change is null && _writing is null:
                ChangeLease();
                break;
            case LeadershipQueries.RegisterAnswer answer when _writing is { } next:
                _writing = null;
                if (answer.Reply.IsDone)
                    Context.Parent.Tell(new LeadershipInput.Received(new VoterSetMessage.Announcement(gate.Newest!.State.Self, next)));
                break;
        }
    }

    /// <summary>Returns the stored set if it follows the present one, because an earlier change was interrupted.</summary>
    private static VoterSet? Unfinished(string? stored, VoterSet voters)
    {
        if (stored?.Split('\n') is not [var head, .. var names] || VoterSet.Validate([.. names]) is not null)
            return null;
        var next = LeaseIn(head) is { } lease ? voters.WithLease(lease) : voters.Next(names);
        return (next.Follows(voters) || next.ChangesLeaseOf(voters)) && Write(next, voters) == stored ? next : null;
    }

    private static TimeSpan? LeaseIn(string head) =>
        head.Split(' ') is [_, var text] && int.TryParse(text, CultureInfo.InvariantCulture, out var milliseconds)
        && TimeSpan.FromMilliseconds(milliseconds) is var lease && lease >= LeadershipLimits.MinLease && lease <= LeadershipLimits.MaxLease
            ? lease
            : null;

    // Other servers may already use an unfinished set, so no other one may take its place.
    private static VoterChangeStep NextStep(Change change, LeadershipSnapshot newest, string? stored) =>
        newest.State.LeaderState is { VotersChangedAt: null } && Unfinished(stored, newest.State.Voters) is { } next
            ? new VoterChangeStep.Propose(next)
            : VoterChanges.Plan(change.Address, change.Adds, newest);

    private static string Write(VoterSet next, VoterSet present)
    {
        var lease = next.Lease == present.Lease ? "" : string.Create(CultureInfo.InvariantCulture, $" {(long)next.Lease.TotalMilliseconds}");
        return string.Create(CultureInfo.InvariantCulture, $"{next.Id.Version}{lease}\n{string.Join('\n', next.Voters)}");
    }

    private void ChangeLease()
    {
        var registers = gate.Registers;
        var newest = gate.Newest!;
        if (registers is null || ChangeOfLease.Plan(newest, gate.Now) is not { } next)
            return;
        var stored = registers.GetValueOrDefault(RegisterName);
        Propose(Unfinished(stored?.Value, newest.State.Voters) ?? next, newest.State.Voters, stored?.Revision ?? 0);
    }

    private void Propose(VoterSet next, VoterSet present, long revision)
    {
        _writing = next;
        Context.Parent.Tell(new LeadershipQueries.Register(new RegisterRequest(RegisterName) { Revision = revision, Value = Write(next, present) }));
    }

    private void Begin(LeadershipQueries.ChangeVoters query)
    {
        var (request, newest) = (query.Request, gate.Newest!);
        if (gate.Epoch is null)
        {
            Sender.Tell(new LeadershipQueries.Answer(LeadershipReplies.NotAuthority(gate)));
            return;
        }

        Log.Info(
            "audit: {Change} the voter {Node} by {By} from {From}",
            request.Adds ? "add" : "remove", Wording.Name(request.Node), Wording.Name(request.By ?? "anonymous"), query.From);
        if (_change is not null)
        {
            Answer(Sender, Reply.Failed(FailureCode.Conflict, "another change of the voters is in progress; wait for its result"));
        }
        else if (VoterChanges.AddressOf(request.Node, newest) is { } address)
        {
            _change = new Change(Sender, address, request.Adds, gate.Now);
            Timers.StartPeriodicTimer(new Tick(), new Tick(), TimeSpan.Zero, Interval);
        }
        else
        {
            var unknown = VoterChanges.Unknown(request, newest);
            Answer(Sender, Reply.Failed(unknown.Code, unknown.Reason));
        }
    }

    private void Continue(Change change)
    {
        // The state is read after the register, so it is at least as new. If the register changes later, the write fails.
        var (registers, newest) = (gate.Registers, gate.Newest!);
        var stored = registers?.GetValueOrDefault(RegisterName);
        var next = _writing is not null || registers is null
            ? new VoterChangeStep.Wait(gate.Epoch is null ? "this server is no longer the leader" : gate.RegistersProblem ?? "too few voters are responding")
            : NextStep(change, newest, stored?.Value);
        switch (next)
        {
            case VoterChangeStep.Done:
                End(Reply.Done(new Parameter("voters", string.Join(',', newest.State.Voters.Voters))));
                break;
            case VoterChangeStep.Refuse refusal:
                End(Reply.Failed(refusal.Code, refusal.Reason));
                break;
            case VoterChangeStep.Propose proposal when gate.Now - change.Since < Limit:
                _change = change with { HasProposed = true };
                Propose(proposal.Next, newest.State.Voters, stored?.Revision ?? 0);
                break;
            case var step when gate.Now - change.Since >= Limit:
                var reason = (step as VoterChangeStep.Wait)?.Reason ?? "too few voters are responding";
                End(change.HasProposed
                    ? Reply.Failed(FailureCode.Timeout, $"the change has not finished, because {reason}. Repeat the command to finish it")
                    : Reply.Failed(FailureCode.Unreachable, $"nothing was changed, because {reason}"));
                break;
            case VoterChangeStep.Wait or VoterChangeStep.Propose:
                break;
        }
    }

    private void End(Reply reply)
    {
        Answer(_change!.Requester, reply);
        _change = null;
        Timers.Cancel(new Tick());
    }

    private void Answer(IActorRef asker, Reply reply)
    {
        Log.Info("audit: a change of the voters is {Outcome}", reply.IsDone ? "done" : $"not done, {reply.Code}: {reply.Msg}");
        asker.Tell(new LeadershipQueries.Answer(reply));
    }
}
