using System.Collections.Immutable;

namespace ClusterActors.Membership.Leases;

/// <summary>For each recent request of a member, the voters that replied that they know of no acting leader (M2). Pure.</summary>
/// <remarks>
/// A member without a grant asks at every tick, and its own voter replies at once. Several requests are therefore open whenever
/// another voter needs more than one tick to reply.
/// </remarks>
internal sealed class LeaderlessReplies
{
    public static readonly LeaderlessReplies None = new([]);

    private readonly ImmutableHashSet<(TimeSpan SentAt, string Voter)> _replies;

    private LeaderlessReplies(ImmutableHashSet<(TimeSpan SentAt, string Voter)> replies) => _replies = replies;

    /// <summary>Adds a reply, and forgets the requests that were sent before <paramref name="oldest"/>.</summary>
    public LeaderlessReplies With(string voter, TimeSpan sentAt, TimeSpan oldest) =>
        new([.. _replies.Append((SentAt: sentAt, Voter: voter)).Where(reply => reply.SentAt >= oldest)]);

    /// <summary>Forgets the replies of a voter that supports a leader again.</summary>
    public LeaderlessReplies Without(string voter) => new([.. _replies.Where(reply => reply.Voter != voter)]);

    /// <summary>Returns how many voters have replied to one request.</summary>
    public int CountFor(TimeSpan sentAt) => _replies.Count(reply => reply.SentAt == sentAt);
}
