using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

/// <summary>The rules, each bent by itself.</summary>
internal static class BentRules
{
    public sealed class LongValidity(double share) : LeadershipRules
    {
        public override LeadershipSettings Settings(TimeSpan lease) => base.Settings(lease) with { Validity = lease * share };
    }

    public sealed class AnyOlderRelease : LeadershipRules
    {
        public override bool IsReleased(long? released, long promised) => released <= promised;
    }

    public sealed class RenewalOnlyFromTheOneVotedFor : LeadershipRules
    {
        public override bool AcceptsRenewal(Ballot ballot, VoterRequest.Renew renewal) =>
            renewal.Epoch > ballot.Promised || (renewal.Epoch == ballot.Promised && ballot.VotedFor == renewal.From);
    }

    public sealed class PreVoteWithoutExemptions : LeadershipRules
    {
        public override bool GrantsPreVoteDespiteLease(bool exempt) => false;
    }

    public sealed class VoteShortensLease : LeadershipRules
    {
        public override TimeSpan LeaseAfterVote(TimeSpan until, TimeSpan voteEnds, bool handedOver) => voteEnds;
    }

    public sealed class TakeDoesNotRaise : LeadershipRules
    {
        public override Fence Raise(Fence? fence, WorkerRequest request) =>
            request is WorkerRequest.Claim ? fence! : base.Raise(fence, request);
    }

    public sealed class HalfReadmissionConfirms : LeadershipRules
    {
        public override bool IsFirstContact(Incarnation known, string own) => known.Id == own;
    }

    public sealed class FirstContactIsFresh : LeadershipRules
    {
        public override bool IsFromFreshVoter(IncarnationMessage.Confirmed confirmed) => true;
    }

    public sealed class FreshDespiteFence : LeadershipRules
    {
        public override bool StartsEmpty(bool hasBallotFile, long highestSeen) => !hasBallotFile;
    }

    public sealed class ReadmittedAtZero : LeadershipRules
    {
        public override long PromisedWhenReadmitted(long highest) => 0;
    }

    /// <summary>A voter without its ballot goes on answering, and its answers count.</summary>
    public sealed class WipedVoterCounts : LeadershipRules
    {
        public override bool MayAnswer(Ballot ballot) => true;

        public override bool Counts(IncarnationTable known, string voter, string incarnation) => true;
    }
}
