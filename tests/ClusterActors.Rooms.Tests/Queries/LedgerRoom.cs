using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Rooms.Tests.Queries;

public sealed record Entry(string Id, int Group, int Amount, string Owner = "ann", ImmutableArray<string>? Labels = null);

public sealed record Ledger(int Threshold, ImmutableHashSet<string> Banned);

/// <summary>Puts rows, removes those with a negative amount, and then refuses if asked to.</summary>
public sealed record Change(Entry[] Entries, string Table = "entries", bool Refuses = false) : IRoomCall<int>;

public sealed record Configure(int Threshold = 0, string? Bans = null, bool Clears = false, bool Deletes = false) : IRoomCall<int>;

/// <summary>Runs one of the <see cref="LedgerRoom.Queries"/>.</summary>
public sealed record Ask(string Name, int Number = 0, string Text = "") : IRoomQuery<IEnumerable<string>>;

public sealed record AskLater : IRoomQuery<int>;

/// <summary>A room whose queries read its tables in all the ways that programs do. It counts their runs.</summary>
[Room("ledger")]
public class LedgerRoom(ILogger<LedgerRoom>? logger = null) : Room<Ledger>, IRoomAccess
{
    private static readonly ConcurrentDictionary<(string Room, Ask Query), int> Runs = new();

    [RoomTable("entries")]
    private readonly RoomTable<Entry> _entries = new();

    [RoomTable("links")]
    private readonly RoomTable<Entry> _links = new();

    /// <summary>The queries whose results depend only on the rows, the state and the caller.</summary>
    public static string[] Queries { get; } =
    [
        "key", "prefix", "group", "first", "count", "all", "mine", "mine-late", "state-late", "join", "nested", "loop", "distinct", "skip", "chain",
        "catches", "labels", "cleared-set",
    ];

    /// <summary>Stands for <c>DateTime.UtcNow</c>, by the id of the room.</summary>
    public static ConcurrentDictionary<string, int> Clocks { get; } = new();

    /// <summary>What the query "ranked" has built to sort its rows, by the id of the room.</summary>
    public static ConcurrentDictionary<string, WeakReference> Rankings { get; } = new();

    public static int RunsOf(string room, Ask query) => Runs.GetValueOrDefault((room, query));

    public bool Allows(string? user, RoomAccess access) => !State.Banned.Contains($"{user}") && !State.Banned.Contains($"{user} {access}");

    public int Handle(Change call)
    {
        var table = call.Table == "entries" ? _entries : _links;
        foreach (var entry in call.Entries)
        {
            if (entry.Amount < 0)
                table.Remove(entry.Id);
            else
                table.Put(entry.Id, entry);
        }

        return call.Refuses ? throw Refuse("No.") : table.Count;
    }

    public int Handle(Configure call)
    {
        Save(new(call.Threshold, call.Bans is null ? [] : [call.Bans]));
        if (call.Clears)
            _entries.Clear();
        if (call.Deletes)
            Delete();
        return 0;
    }

    public async Task<int> HandleAsync(AskLater _) => await Task.FromResult(_entries.Count);

    public IEnumerable<string> Handle(Ask query)
    {
        Runs.AddOrUpdate((Id, query), 1, (_, count) => count + 1);
        logger?.BeginScope(query)?.Dispose();
        var number = query.Number;
        return query.Name switch
        {
            "key" => _entries.TryGetValue(query.Text, out var entry) ? Show([entry]) : [],
            "prefix" => Show(_entries.StartingWith(query.Text[..1])),
            "group" => Show(_entries.Where(each => each.Group == number)),
            "first" => Show(_entries.Where(each => each.Group == number).Take(2)),
            "count" => [$"{_entries.Count}"],
            "all" => _entries.Select(pair => $"{pair.Key}={pair.Value.Amount}"),
            "mine" => Show(_entries.Where(each => each.Owner == Caller)),
            "mine-late" => Show(_entries.Where(each => each.Group == number && each.Amount > 6 && each.Owner == Caller)),
            "state-late" => Show(_entries.Where(each => each.Group == number && each.Amount > 6 && State.Threshold > 2)),
            "join" => Show(_entries.Where(each => each.Group == number && _links.ContainsKey(each.Id))),
            "nested" => Show(_entries.Where(each => each.Group == number && _links.Where(link => link.Amount == each.Amount).Any())),
            "labels" => Show(_entries.Where(each => each.Labels?.Any(label => label == query.Text) == true)),
            "time" => [$"{Now.Year} {_entries.ContainsKey("none")}"],
            "throws" => Show(_entries.Where(each => 10 / each.Amount > 100)),
            "unexpired" => [$"{_entries.Where(each => each.Amount > Clocks.GetValueOrDefault(Id)).Count()}"],
            "ranked" => Ranked(number),
            "large" => [new string('x', number)],
            _ => WithVariables(query),
        };
    }

    protected override Ledger Initial() => new(0, []);

    private static IEnumerable<string> Show(IEnumerable<Entry> entries) => entries.Select(entry => $"{entry.Id}={entry.Amount}");

    // Both lambdas share one closure.
    private IEnumerable<string> Ranked(int group)
    {
        var found = _entries.Where(each => each.Group == group).ToList();
        var ranking = found.ToDictionary(each => each.Id, each => each.Amount);
        Rankings[Id] = new(ranking);
        return Show(found.OrderBy(each => ranking[each.Id]).Take(1));
    }

    // These predicates capture variables that change.
    private List<string> WithVariables(Ask query)
    {
        List<string> found = [];
        HashSet<int> seen = [];
        var count = 0;
        switch (query.Name)
        {
            case "loop":
                for (var group = 0; group < 3; group++)
                    found.Add($"{_entries.Where(each => each.Group == group).Count()}");
                return found;
            case "distinct":
                return [.. Show(_entries.Where(each => seen.Add(each.Amount)))];
            case "skip":
                return [.. Show(_entries.Where(each => each.Group == query.Number && ++count == 2))];
            case "chain":
                for (var amount = query.Number; count < 3 && _entries.Where(each => each.Amount == amount).FirstOrDefault() is { } next; count++)
                    found.Add($"{next.Id} {amount = next.Group}");
                return found;
            case "cleared-set":
                seen.Add(query.Number);
                found.AddRange(Show(_entries.Where(each => seen.Contains(each.Group))));
                seen.Clear();
                return found;
            default:
                return Catching();
        }
    }

    private List<string> Catching()
    {
        try
        {
            return [.. Show(_entries.Where(each => 10 / each.Amount > 100))];
        }
        catch (DivideByZeroException)
        {
            return ["zero"];
        }
    }
}

public sealed record Bump : IRoomCall<int>;

public sealed record CountBumps : IRoomQuery<int?>;

/// <summary>Has a field whose changes no query can track.</summary>
[Room("bumped")]
public sealed class BumpedRoom : Room<int>
{
    private int? _bumps;

    public int Handle(Bump _) => (_bumps = (_bumps ?? 0) + 1).Value;

    public int? Handle(CountBumps _) => _bumps;

    protected override int Initial() => 0;
}
