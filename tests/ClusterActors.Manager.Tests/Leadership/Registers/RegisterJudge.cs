namespace ClusterActors.Manager.Tests.Leadership.Registers;

/// <summary>
/// Watches what clients are told of one register. Each revision has one value for ever; no answer goes back behind one that was given before it was asked; and
/// a change that its asker saw not done, having read again, never turns up later.
/// </summary>
internal sealed class RegisterJudge
{
    private readonly Dictionary<long, string> _values = [];
    private readonly HashSet<string> _void = [];

    /// <summary>The highest revision that anybody was told.</summary>
    public long Newest { get; private set; }

    /// <summary>Somebody was told a value.</summary>
    /// <param name="revision">At which revision.</param>
    /// <param name="value">The value.</param>
    /// <param name="atLeast">What was <see cref="Newest"/> when he asked.</param>
    /// <returns>What is wrong with that; null when nothing is.</returns>
    public string? Told(long revision, string? value, long atLeast)
    {
        if (revision < atLeast)
            return $"revision {revision} was told after {atLeast}";
        if (revision == 0)
            return value is null ? null : "a value without a revision";
        if (!_values.TryAdd(revision, value!) && _values[revision] != value)
            return $"revision {revision} is {_values[revision]} and {value}";
        if (_void.Contains(value!))
            return $"{value} was not done, and turned up later";
        Newest = Math.Max(Newest, revision);
        return null;
    }

    /// <summary>Whoever asked for a change, and was not answered, has read again.</summary>
    /// <param name="value">What he wanted.</param>
    /// <param name="revision">At which revision that would be.</param>
    public void ReadAgain(string value, long revision)
    {
        if (Newest < revision || _values.GetValueOrDefault(revision) is { } other && other != value)
            _void.Add(value);
    }
}
