using static ClusterActors.Manager.Leadership.Rules.LeadershipInput;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>The election by a majority of voters with ballot files (rules A1 to A16).</summary>
internal sealed class VoterElection : ILeaderElection
{
    public static readonly VoterElection Instance = new();

    public LeadershipStep Handle(LeadershipStep step, LeadershipInput input, TimeSpan now) => input switch
    {
        Received received => Inbox.HandleMessage(step, received, now),
        BallotWritten written => VoterRequestHandler.Written(step, written, now),
        BallotFailed failed => VoterRequestHandler.Failed(step, failed, now),
        TakeOver => Election.TakeOver(step, now),
        Leave => step.With(step.State with { Leaving = true }),
        Readmit or Force => VoterRequestHandler.Receive(step, input, now),
        _ => step,
    };

    public LeadershipStep SeekHigherEpoch(LeadershipStep step, TimeSpan now) => Election.Start(step, now);

    public LeadershipStep RunDue(LeadershipStep step, TimeSpan now)
    {
        step = Election.RunDue(step, now);
        step = LeaderRules.Renew(step, now);
        step = Admission.RunDue(step, now);
        return Fencing.RunDue(step, now);
    }

    public TimeSpan? DueAt(LeadershipState state) => LeadershipDecisions.Earliest(
        state.CandidateState?.Deadline, state.LeaderState?.NextRenewalAt, Election.StartsAt(state), Admission.DueAt(state), Fencing.DueAt(state));
}
