using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>Another worker of the fleet: which groups it wants, and what it knows of the groups here. Used by one actor.</summary>
/// <param name="link">The link to it.</param>
/// <param name="sender">Tells it which groups are wanted here.</param>
/// <param name="withheld">The messages that were sent before it was known, and that it will not get.</param>
internal sealed class GroupPeer(WorkerLink link, InterestSender sender, SendTimes withheld)
{
    // A list that has not been renewed for three heartbeats is out of date.
    private static readonly TimeSpan InterestLifetime = 3 * GroupFleet.HeartbeatInterval;

    private readonly PeerInterest _interest = new();
    private readonly Dictionary<ulong, int> _pinned = [];
    private TimeSpan _lastReceivedAt;

    /// <summary>Its node id.</summary>
    public string Node => link.To;

    /// <summary>The link to it.</summary>
    public WorkerLink Link => link;

    /// <summary>Tells it which groups are wanted here.</summary>
    public InterestSender InterestSender => sender;

    /// <summary>Whether it has ever confirmed a list of wanted groups, or sent its own.</summary>
    public bool HasAnswered { get; set; }

    /// <summary>When the next heartbeat is due.</summary>
    public TimeSpan HeartbeatAt { get; set; }

    /// <summary>Until when it is sent no list of wanted groups, because the last one failed.</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>When it last confirmed a list of wanted groups.</summary>
    public TimeSpan ConfirmedAt { get; set; }

    /// <summary>Whether it has failed to answer in time. Joins and questions do not wait for it until it answers again.</summary>
    public bool IsSilent { get; set; }

    /// <summary>The groups that got members here before it had confirmed them; <see langword="null"/> if there are none.</summary>
    public LateJoins? LateJoins { get; set; }

    /// <summary>The groups that had members here before it was known; <see langword="null"/> once it has said what they have missed.</summary>
    public LateJoins? EarlierJoins { get; set; }

    /// <summary>Applies its list of wanted groups.</summary>
    /// <returns>False if an earlier part is missing, so that it has to start again.</returns>
    public bool ApplyInterest(GroupContent.Interest interest, TimeSpan now)
    {
        _lastReceivedAt = now;
        return _interest.Take(interest);
    }

    /// <summary>Forgets its list. It gets all messages until it has sent a new one.</summary>
    public void ForgetInterest() => _interest.Forget();

    /// <summary>Whether the messages of a group must go to it.</summary>
    public bool Wants(ulong group, TimeSpan now) =>
        now - _lastReceivedAt > InterestLifetime || _interest.Wants(group) || _pinned.ContainsKey(group);

    /// <summary>Whether it has named a group. Unlike <see cref="Wants"/>, this is false while its list is unknown.</summary>
    public bool HasAskedFor(ulong group) => _interest.Contains(group);

    /// <summary>Sends it the messages of a group until <see cref="Unpin"/>, whether or not it has asked for them.</summary>
    public void Pin(ulong group) => _pinned[group] = _pinned.GetValueOrDefault(group) + 1;

    /// <summary>Undoes one <see cref="Pin"/>.</summary>
    public void Unpin(ulong group)
    {
        if (--_pinned[group] == 0)
            _pinned.Remove(group);
    }

    /// <summary>Records that a message of a group was not sent to it.</summary>
    public void Withhold(ulong group, TimeSpan now) => withheld.Add(group, now);

    /// <summary>Notes in a message how long ago one of its group was last withheld, so that a gap is known before the message is delivered.</summary>
    public GroupMessage WithWithheldAge(GroupMessage message, ulong group, TimeSpan now) =>
        withheld.LastOf(group) is { } at ? message with { Age = WireAge.Of(now - at + LateJoins.AgeOffset) } : message;

    /// <summary>Finds the groups of a question for which messages were withheld.</summary>
    public GroupContent.Gap FindWithheld(GroupContent.Withheld question, TimeSpan now)
    {
        var since = now - TimeSpan.FromMilliseconds(question.Age);
        return new GroupContent.Gap(
            question.Age, question.IsAll && withheld.Last >= since, [.. question.Groups.Where(group => withheld.LastOf(group) >= since)]);
    }
}

/// <summary>Groups whose members may have missed messages from a worker that did not know of them yet.</summary>
/// <param name="Since">When that worker last knew of all groups here.</param>
/// <param name="Groups">The groups.</param>
internal sealed record LateJoins(TimeSpan Since, GroupSet Groups)
{
    /// <summary>Added to the age of a withheld message on the wire, where 0 means that there is none.</summary>
    public static readonly TimeSpan AgeOffset = TimeSpan.FromMilliseconds(1);

    /// <summary>When the first such join completed, for each group that still has members.</summary>
    public Dictionary<string, TimeSpan> JoinedAt { get; } = new(StringComparer.Ordinal);

    /// <summary>The version of the interest that includes all of them.</summary>
    public long Version { get; set; }

    /// <summary>Whether the worker is being asked about them.</summary>
    public bool IsQueryPending { get; set; }

    /// <summary>Whether a message shows that the worker has withheld an earlier one from a member.</summary>
    /// <param name="message">The result of <see cref="GroupPeer.WithWithheldAge"/> on that worker.</param>
    /// <param name="sentBy">The latest time at which it can have been sent.</param>
    public bool ShowsGap(GroupMessage message, TimeSpan sentBy) => message.Age > 0
        && JoinedAt.TryGetValue(message.Group, out var joinedAt)
        && sentBy - TimeSpan.FromMilliseconds(message.Age) + AgeOffset >= joinedAt;
}
