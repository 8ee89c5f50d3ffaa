using System.Collections.Concurrent;
using System.Globalization;
using ClusterActors.TestBank;

namespace ClusterActors.FleetTests.Bank;

/// <summary>The promises of the bank.</summary>
public enum Promise
{
    EachCommandOnce,
    ConstantMoney,
    RowsEqualRooms,
    NothingAfterRemoval,
}

/// <summary>A broken promise.</summary>
internal sealed record Finding(Promise Promise, string Detail);

/// <summary>What a command has done to the balance of one room.</summary>
internal sealed record Effect(string Room, long Amount);

/// <summary>What the pages were told. Thread-safe.</summary>
internal sealed class BankJournal
{
    private readonly ConcurrentDictionary<string, Effect[]> _commands = [];
    private readonly ConcurrentDictionary<string, long> _newestReceived = [];
    private readonly ConcurrentDictionary<string, long> _removedAt = [];
    private int _lastId;

    public int Removals => _removedAt.Count;

    /// <summary>How many lines the histories have when all money has arrived.</summary>
    public int Lines => _commands.Values.Sum(effects => effects.Length);

    public string NextId() => Interlocked.Increment(ref _lastId).ToString(CultureInfo.InvariantCulture);

    public void Resolved(string command, params Effect[] effects) => _commands[command] = effects;

    public void Refused(string command) => _commands[command] = [];

    /// <summary>Notes that a page has received a line, or the view that was saved with it.</summary>
    public void Received(string user, long line) => _newestReceived.AddOrUpdate(user, line, (_, newest) => Math.Max(newest, line));

    public void Removed(string user, long line) => _removedAt[user] = line;

    /// <summary>Compares the outcomes of the commands with the histories of the rooms.</summary>
    public IEnumerable<Finding> CheckCommands(IReadOnlyDictionary<string, Line[]> histories)
    {
        var actual = histories
            .SelectMany(room => room.Value.Select(line => (line.Command, Effect: new Effect(room.Key, line.Amount))))
            .ToLookup(line => line.Command, line => line.Effect);
        return
            from command in _commands.Keys.Union(actual.Select(effects => effects.Key))
            let expected = Describe(_commands.GetValueOrDefault(command, []))
            let found = Describe(actual[command])
            where expected != found
            select new Finding(Promise.EachCommandOnce, $"command {command} should have done [{expected}], and has done [{found}]");

        static string Describe(IEnumerable<Effect> effects) =>
            string.Join(", ", effects.Select(effect => $"{effect.Room} {effect.Amount:+0;-0}").Order(StringComparer.Ordinal));
    }

    public IEnumerable<Finding> CheckReaders() =>
        from removal in _removedAt
        where _newestReceived[removal.Key] >= removal.Value
        select new Finding(Promise.NothingAfterRemoval, $"{removal.Key} was removed in line {removal.Value}, and received {_newestReceived[removal.Key]}");

    public override string ToString()
    {
        var refused = _commands.Values.Count(effects => effects.Length == 0);
        return $"{_commands.Count - refused} commands resolved, {refused} refused, {Removals} guests removed";
    }
}
