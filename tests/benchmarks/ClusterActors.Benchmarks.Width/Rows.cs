namespace ClusterActors.Benchmarks.Width;

/// <summary>A feature beside its floor.</summary>
/// <param name="Name">Selects the row.</param>
/// <param name="Subject">Describes both sides, with <c>#</c> for the size.</param>
/// <param name="Sizes">The sizes.</param>
/// <param name="Feature">Prepares the feature at a size.</param>
/// <param name="Floor">Prepares the floor at a size.</param>
/// <param name="Goal">The highest ratio that is allowed at each size.</param>
internal sealed record Row(string Name, string Subject, int[] Sizes, Func<int, Task<Load>> Feature, Func<int, Task<Load>> Floor, double? Goal = null)
{
    /// <summary>Whether all turns are added up, so that rare work counts. Such a row also compares the bytes that are written to files.</summary>
    public bool IsTotal { get; init; }

    /// <summary>Whether it needs an instance whose idle rooms stop immediately.</summary>
    public bool StopsRooms { get; init; }
}

internal static class Rows
{
    public static Row[] Of(Loads loads) =>
    [
        new("query", "a query beside # personal views / unwatched", [20, 200],
            views => loads.QueryAsync<BoardRoom>(50, views), _ => loads.QueryAsync<BoardRoom>(50), Goal: 3),
        new("query-rules", "a query beside # personal views with access rules / unwatched", [20, 200],
            views => loads.QueryAsync<GuardedBoardRoom>(50, views), _ => loads.QueryAsync<GuardedBoardRoom>(50), Goal: 3),
        new("query-mutable", "a query of a mutable board of # KB / an immutable one", [40, 400],
            size => loads.QueryAsync<MutableBoardRoom>(size), size => loads.QueryAsync<BoardRoom>(size)),
        new("existing", "a page's query of # KB with RoomIds.Existing / Any", [2, 50, 400],
            size => loads.PageQueryAsync<ExistingBoardRoom>("existing", size), size => loads.PageQueryAsync<BoardRoom>("board", size), Goal: 2),
        new("list", "ListAsync of 10 boards among # / among 10", [30, 300], loads.ListAsync, _ => loads.ListAsync(10), Goal: 2),

        new("save", "one card of a board of # KB / its JSON put into the fleet store", [40, 400], loads.SaveAsync<BoardRoom>, loads.PutAsync),
        new("save-mutable", "one card of a mutable board of # KB / the same put", [40, 400], loads.SaveAsync<MutableBoardRoom>, loads.PutAsync),
        new("projection", "one card of a board of # KB with a projection / without", [40, 400],
            loads.SaveAsync<ProjectedBoardRoom>, loads.SaveAsync<BoardRoom>),
        new("history-line", "a history line beside # KB / beside 2 KB", [40, 400], loads.AppendAsync, _ => loads.AppendAsync(2)),
        new("history-read", "the last 50 of # history lines / of 50", [1000, 10_000], loads.ReadHistoryAsync, _ => loads.ReadHistoryAsync(50)),

        new("readers", "a change for # readers of WatchAsync / of WatchChangesAsync", [20, 200], loads.WholeViewsAsync, loads.SharedChangesAsync, Goal: 4),
        new("personal-views", "a change for # personal views / one shared view", [20, 200], loads.PersonalChangesAsync, loads.SharedChangesAsync),
        new("pages", "a change for # pages / a save and a message to their group", [20, 200], count => loads.WatchingPagesAsync(count), loads.GroupAsync),
        new("followers", "a history line for # followers / for one", [20, 200], loads.FollowAsync, _ => loads.FollowAsync(1)),
        new("letter", "a letter in the middle of a text of # KB / at its end", [5, 50],
            size => loads.TypeAsync(size, isAtEnd: false), size => loads.TypeAsync(size, isAtEnd: true), Goal: 2),

        new("table-edit", "an edit among # rows / among 100", [50_000],
            loads.RandomEditsAsync, _ => loads.RandomEditsAsync(100), Goal: 1.5) { IsTotal = true },
        new("table-queries", "an edit beside # queries that it does not affect / unwatched", [200],
            loads.EditBesideAsync, _ => loads.EditBesideAsync(0), Goal: 2),
        new("table-pages", "an edit for # pages with one query / a change for as many pages of a shared view", [20, 200],
            count => loads.QueryingPagesAsync(count, areDifferent: false), count => loads.WatchingPagesAsync(count, kilobytes: 5), Goal: 3),
        new("table-own-pages", "an edit for # pages with a query each / the same change", [20, 200],
            count => loads.QueryingPagesAsync(count, areDifferent: true), count => loads.WatchingPagesAsync(count, kilobytes: 5), Goal: 3),
        new("table-start", "the start of a room with # rows / parsing their JSON", [420_000],
            loads.StartAsync, Loads.ParseAsync, Goal: 3) { StopsRooms = true },

        new("send-to-many", "each of # Sends to as many rooms / each of 10", [100, 1000],
            count => loads.SendAsync(senders: 1, targets: count, each: 1), _ => loads.SendAsync(senders: 1, targets: 10, each: 1), Goal: 1.5),
        new("send-to-one", "each of # Sends to one room / each of 100", [1000],
            count => loads.SendAsync(senders: 1, targets: 1, each: count), _ => loads.SendAsync(senders: 1, targets: 1, each: 100), Goal: 1.5),
        new("send-from-many", "each Send of # rooms to one / of 100 rooms", [200, 2000],
            count => loads.SendAsync(senders: count, targets: 1, each: 1), _ => loads.SendAsync(senders: 100, targets: 1, each: 1)),

        new("alarms", "an alarm set among # / alone", [10, 100], loads.AlarmAsync, _ => loads.AlarmAsync(1)),
        new("jobs", "a job among # running ones / alone", [9, 90], loads.JobAsync, _ => loads.JobAsync(0)),
        new("keys", "a call with a key among # keys / a call without", [1000, 10_000], loads.KeyAsync, _ => loads.KeyAsync(0)),

        new("subscribers", "a message to # known subscribers / to unknown ones", [100, 1000],
            count => loads.PublishAsync<PresenceRoom>(count, new Shout()), count => loads.PublishAsync<CounterRoom>(count, new Shout())),
        new("publish-to", "PublishTo each of # subscribers / one Publish", [100, 1000],
            count => loads.PublishAsync<PresenceRoom>(count, new Whisper()), count => loads.PublishAsync<PresenceRoom>(count, new Shout())),
        new("presence", "an arrival and a departure among # subscribers / alone", [90, 900], loads.VisitAsync, _ => loads.VisitAsync(0)),
    ];
}
