using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// Reads the parameters of a leadership note (PROTOCOL.md section 4.5). It never throws. A missing or invalid parameter
/// returns a placeholder and sets <see cref="Reason"/>, after which no value may be used.
/// </summary>
internal sealed class LeadershipFields(AuthorityNote note)
{
    /// <summary>The largest integer that every peer can represent exactly, even as a floating-point number.</summary>
    public const long MaxNumber = 1L << 53;

    private static readonly string Text = $"1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters";
    private static readonly string Entry = $"number:id, the number from 1 to {LeadershipLists.MaxIncarnation} and the id of {Text}";

    /// <summary>The first error, with the parameter, its value and the allowed values; null if there is none.</summary>
    public string? Reason { get; private set; }

    public bool Has(string name) => note.Find(name) is not null;

    /// <summary>Reads the sender from <c>from</c> and <c>run</c>.</summary>
    public ManagerRun From() => new(Name("from"), Name("run"));

    /// <summary>Reads the version and hash from <c>set</c>.</summary>
    public VoterSetId Set()
    {
        if (Find("set", "version:hash") is not { } text)
            return default;
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var hash = text[(colon + 1)..];
        if (colon >= 0
            && LeadershipLists.TryReadNumber(text.AsSpan(0, colon), MaxNumber, out var version)
            && hash.Length == VoterSet.HashLength
            && hash.All(char.IsAsciiHexDigitLower))
            return new VoterSetId(version, hash);
        Wrong("set", text, $"version:hash, the version from 0 to {MaxNumber} and the hash of {VoterSet.HashLength} lower-case hex digits");
        return default;
    }

    /// <summary>Reads a name of 1-128 bytes, such as an address, a node id or a run id.</summary>
    public string Name(string name)
    {
        if (Find(name, Text) is not { } text)
            return "";
        if (!CommandRequest.IsName(text))
            Wrong(name, text, Text);
        return text;
    }

    public string? NameOrNull(string name) => Has(name) ? Name(name) : null;

    public long Number(string name, long min = 0, long max = MaxNumber)
    {
        var allowed = $"a whole number from {min} to {max}";
        if (Find(name, allowed) is not { } text)
            return min;
        if (LeadershipLists.TryReadNumber(text, max, out var number) && number >= min)
            return number;
        Wrong(name, text, allowed);
        return min;
    }

    public long? NumberOrNull(string name) => Has(name) ? Number(name) : null;

    public double? PercentOrNull(string name)
    {
        if (note.Find(name) is not { } text)
            return null;
        if (!NumberReading.TryReadPercent(Encoding.UTF8.GetBytes(text), out var percent))
            Wrong(name, text, "a percentage from 0 to 100");
        return percent;
    }

    /// <summary>Reads 0 or 1.</summary>
    public bool Flag(string name) => Number(name, max: 1) == 1;

    /// <summary>Reads a duration in milliseconds.</summary>
    public TimeSpan Time(string name, TimeSpan min, TimeSpan max) =>
        TimeSpan.FromMilliseconds(Number(name, (long)min.TotalMilliseconds, (long)max.TotalMilliseconds));

    /// <summary>Reads one of the given keywords and returns its meaning.</summary>
    public T Word<T>(string name, ImmutableArray<(string Word, T Meaning)> words)
    {
        var allowed = "one of " + string.Join(", ", words.Select(pair => pair.Word));
        if (Find(name, allowed) is not { } text)
            return words[0].Meaning;
        foreach (var (word, meaning) in words)
        {
            if (word == text)
                return meaning;
        }

        Wrong(name, text, allowed);
        return words[0].Meaning;
    }

    public Incarnation Incarnation(string name)
    {
        if (Find(name, Entry) is not { } text)
            return default;
        if (!LeadershipLists.TryReadIncarnation(text, id => CommandRequest.IsName(id) ? id : null, out var incarnation))
            Wrong(name, text, Entry);
        return incarnation;
    }

    /// <summary>Reads the sender's known incarnations from <c>table</c>.</summary>
    public IncarnationTable Table()
    {
        var allowed = $"at most {LeadershipLists.MaxEntries} entries address=number:id, each address once";
        if (Find("table", allowed) is not { } text)
            return IncarnationTable.Empty;
        if (LeadershipLists.ReadTable(text) is { } table)
            return table;
        Wrong("table", text, allowed);
        return IncarnationTable.Empty;
    }

    public ImmutableArray<Register> Registers()
    {
        const string Allowed = "name=epoch:revision:value, each name once, a value where the revision is not 0";
        if (Find("registers", Allowed) is not { } text)
            return [];
        if (RegisterLists.Read(text) is { } registers)
            return registers;
        Wrong("registers", text, Allowed);
        return [];
    }

    /// <summary>Reads <c>voters</c> and <c>lease</c>, which must match <c>set</c>. Returns null after any error.</summary>
    public VoterSet? Voters(VoterSetId id)
    {
        const string Allowed = "1 to 7 different addresses";
        var lease = Time("lease", LeadershipLimits.MinLease, LeadershipLimits.MaxLease);
        if (Find("voters", Allowed) is not { } text)
            return null;
        if (LeadershipLists.ReadVoters(text) is not { } voters || VoterSet.Validate(voters) is not null)
            Wrong("voters", text, Allowed);
        else if (Reason is null)
            return Checked(VoterSet.Create(voters, lease, id.Version), id);
        return null;
    }

    private VoterSet? Checked(VoterSet voters, VoterSetId id)
    {
        if (voters.Id == id)
            return voters;
        Wrong("set", Show(id), $"{Show(voters.Id)}, the id of these voters and this lease");
        return null;

        static string Show(VoterSetId id) => string.Create(CultureInfo.InvariantCulture, $"{id.Version}:{id.Hash}");
    }

    private string? Find(string name, string allowed)
    {
        var text = note.Find(name);
        if (text is null)
            Reason ??= $"action {note.Action} needs {name}: {allowed}";
        return text;
    }

    private void Wrong(string name, string value, string allowed) => Reason ??= $"{name} {Wording.Quote(value)} must be {allowed}";
}
