using System.Collections.Immutable;
using ClusterActors.Protocol.Data;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>
/// Searches for one order of all requests to a key that respects real time and explains every reply. Linearizability is
/// compositional, so each key is checked alone. Unlike <see cref="KeyCheck"/>, it does not trust the order of versions.
/// </summary>
/// <remarks>
/// The search follows the clock and keeps every possible state (just-in-time linearization). A write with an unknown outcome
/// may take effect at any time after it was sent, or never.
/// </remarks>
internal sealed class Linearizability
{
    private const int Absent = -1;

    /// <param name="Value">The index of the put whose value the entry has, or <see cref="Absent"/>.</param>
    /// <param name="Early">The answered requests that have taken effect, but whose reply has not arrived yet.</param>
    /// <param name="Used">The writes with an unknown outcome that have taken effect.</param>
    private sealed record State(int Value, ImmutableSortedSet<int> Early, ImmutableSortedSet<int> Used);

    /// <summary>A set of states. A state that used more unknown writes than an otherwise equal one adds no possibility.</summary>
    private sealed class States
    {
        private readonly Dictionary<(int, string), List<State>> _all = [];

        public IEnumerable<State> All => _all.Values.SelectMany(similar => similar);

        public bool Add(State state)
        {
            var key = (state.Value, string.Join(',', state.Early));
            var similar = _all.TryGetValue(key, out var found) ? found : _all[key] = [];
            if (similar.Any(other => other.Used.IsSubsetOf(state.Used)))
                return false;
            similar.RemoveAll(other => state.Used.IsSubsetOf(other.Used));
            similar.Add(state);
            return true;
        }
    }

    private readonly Deed[] _deeds;

    private Linearizability(IEnumerable<Deed> deeds)
    {
        Deed[] relevant = [.. deeds.Where(deed => deed.Operation != DataOperation.Watch && deed.End != DeedEnd.Refused && (deed.IsWrite || deed.End != DeedEnd.Unknown))];
        var reads = relevant.Where(deed => deed.Shows is not null).ToLookup(deed => deed.Shows);

        // A put whose value was read has taken effect before that read was answered.
        _deeds =
        [
            .. relevant.Select(deed => deed is { End: DeedEnd.Unknown, Writes: { } label } && reads[label].MinBy(read => read.Answered) is { } read && read.Answered > deed.Sent
                ? deed with { End = DeedEnd.Done, Answered = read.Answered, Version = read.Version }
                : deed),
        ];
    }

    /// <returns>For each key that is not linearizable, the first reply that no order explains, and the requests around it.</returns>
    public static IReadOnlyList<string> Check(IEnumerable<Deed> deeds) =>
        [.. deeds.GroupBy(deed => deed.Key).Select(key => new Linearizability(key).Search()).OfType<string>()];

    private string? Search()
    {
        var events = _deeds.Index()
            .SelectMany(each => new[] { (Time: each.Item.Sent, each.Index, IsReply: false), (Time: each.Item.Answered, each.Index, IsReply: true) })
            .Where(each => each.Time != long.MaxValue)
            .OrderBy(each => each.Time);
        var inFlight = new List<int>();
        List<State> states = [new(Absent, [], [])];
        foreach (var (_, index, isReply) in events)
        {
            if (!isReply)
            {
                inFlight.Add(index);
                continue;
            }

            var next = Complete(states, inFlight, index);
            if (next.Count == 0)
                return Explain(_deeds[index], states);
            states = next;
            inFlight.Remove(index);
        }

        return null;
    }

    /// <summary>Returns all states in which a request has taken effect, after any of the other requests in flight.</summary>
    private List<State> Complete(List<State> states, List<int> inFlight, int answered)
    {
        var (seen, result) = (new States(), new States());
        var open = new Queue<State>(states.Where(seen.Add));
        while (open.TryDequeue(out var state))
        {
            if (state.Early.Contains(answered))
            {
                result.Add(state with { Early = state.Early.Remove(answered) });
                continue;
            }

            var waiting = inFlight.Where(index => !state.Early.Contains(index) && !state.Used.Contains(index)).ToList();

            // A request that changes nothing can take effect as soon as it fits. That keeps the search small.
            if (waiting.Where(index => _deeds[index] is { IsWrite: false } or { End: DeedEnd.Missing or DeedEnd.Conflict } && Apply(index, state.Value) is not null).ToList() is [_, ..] reads)
                waiting = [reads[0]];
            foreach (var index in waiting)
            {
                if (Apply(index, state.Value) is not { } value)
                    continue;
                var after = _deeds[index].End == DeedEnd.Unknown ? new State(value, state.Early, state.Used.Add(index)) : new State(value, state.Early.Add(index), state.Used);
                if (seen.Add(after))
                    open.Enqueue(after);
            }
        }

        return [.. result.All];
    }

    /// <returns>The value after the request, or null if its reply is impossible with this value.</returns>
    private int? Apply(int index, int value)
    {
        var deed = _deeds[index];
        var entry = value == Absent ? null : _deeds[value];

        // The version of a put that was neither acknowledged nor read is not known. It matches any reported version.
        var hasVersion = entry is null ? deed.Version is null : deed.Version is not null && (entry.Version ?? deed.Version) == deed.Version;
        var holds = deed.Condition.IsAny || (deed.Condition.IsAbsent ? entry is null : entry?.Version == deed.Condition.Version);
        return deed switch
        {
            { End: DeedEnd.Missing } => entry is null ? value : null,
            { End: DeedEnd.Conflict } => !holds && hasVersion ? value : null,
            { Operation: DataOperation.Get } => entry?.Writes == deed.Shows && hasVersion ? value : null,
            { Operation: DataOperation.Put } => holds ? index : null,
            _ => holds && entry is not null ? Absent : null,
        };
    }

    private string Explain(Deed impossible, List<State> states)
    {
        var values = states.Select(state => state.Value == Absent ? "absent" : _deeds[state.Value].Writes).Distinct();
        var around = _deeds.Where(deed => deed != impossible && deed.Sent < impossible.Answered).OrderBy(deed => deed.Sent).TakeLast(8);
        return $"not linearizable, the entry was {string.Join(" or ", values)}: {impossible}{string.Concat(around.Select(deed => $"\n    {deed}"))}";
    }
}
