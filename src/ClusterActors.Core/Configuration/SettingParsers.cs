using System.Buffers;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using ClusterActors.Core.Configuration.Hocon;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Core.Configuration;

/// <summary>Parses setting values: numbers, durations, sizes, switches, choices and lists.</summary>
internal static class SettingParsers
{
    // The page is held in memory. Anything larger belongs on a web server.
    private const int MaxPageBytes = 1 << 20;

    private const string OutOfRange = "it is out of range";

    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    // The units of the HOCON specification, plus common abbreviations.
    private static readonly FrozenDictionary<string, double> MillisecondsOf = Units(
        (0.000_001, "ns nano nanos nanosecond nanoseconds"),
        (0.001, "us micro micros microsecond microseconds"),
        (1, "ms milli millis millisecond milliseconds msec msecs"),
        (1_000, "s second seconds sec secs"),
        (60_000, "m minute minutes min mins"),
        (3_600_000, "h hour hours hr hrs"),
        (86_400_000, "d day days"),
        (604_800_000, "w week weeks"));

    // As in the HOCON specification: a single letter is a power of two (java -Xmx2g), and MB is a power of ten.
    private static readonly FrozenDictionary<string, double> BytesOf = Units(
        (1, "b byte bytes"),
        (1_000, "kB kilobyte kilobytes"),
        (1_000_000, "MB megabyte megabytes"),
        (1_000_000_000, "GB gigabyte gigabytes"),
        (1L << 10, "k Ki KiB kibibyte kibibytes"),
        (1L << 20, "m Mi MiB mebibyte mebibytes"),
        (1L << 30, "g Gi GiB gibibyte gibibytes"));

    public static SettingParser<int> Integer(int min, int max) => (HoconNode written, out int value) =>
    {
        value = 0;
        return written is not HoconScalar scalar ? "it is not a single number"
            : !decimal.TryParse(scalar.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || number != decimal.Truncate(number)
                ? "it is not a whole number"
            : number < min || number > max ? OutOfRange
            : Found((int)number, out value);
    };

    public static SettingParser<TimeSpan> Time(TimeSpan min, TimeSpan max) => (HoconNode written, out TimeSpan value) =>
    {
        value = default;
        if (written is not HoconScalar scalar || !(TrySplitClock(scalar.Text, out var number, out var unit) || TrySplit(scalar.Text, out number, out unit)))
        {
            return "it is not a duration";
        }

        if (unit.Length == 0 && number != 0)
        {
            return $"a duration needs a unit, as in {scalar.Text.Trim()}ms or {scalar.Text.Trim()}s";
        }

        var milliseconds = number * (unit.Length == 0 ? 0 : MillisecondsOf.GetValueOrDefault(unit, double.NaN));
        return double.IsNaN(milliseconds) ? $"'{unit}' is not a time unit (ms, s, m, h or d)"
            : milliseconds < min.TotalMilliseconds || milliseconds > max.TotalMilliseconds ? OutOfRange
            : Found(TimeSpan.FromMilliseconds(milliseconds), out value);
    };

    public static SettingParser<TimeSpan?> TimeOrOff(TimeSpan min, TimeSpan max)
    {
        var parseTime = Time(min, max);
        return (HoconNode written, out TimeSpan? value) =>
        {
            value = null;
            if (written is not HoconScalar { Text: "0" } && Switch(written, out var isOn) is null && !isOn)
            {
                return null;
            }

            var problem = parseTime(written, out var time);
            value = problem is null ? time : null;
            return problem;
        };
    }

    public static SettingParser<int> Size(int min, int max) => (HoconNode written, out int value) =>
    {
        value = 0;
        if (written is not HoconScalar scalar || !TrySplit(scalar.Text, out var number, out var unit))
        {
            return "it is not a size";
        }

        var bytes = number * (unit.Length == 0 ? 1 : BytesOf.GetValueOrDefault(unit, double.NaN));
        return double.IsNaN(bytes) ? $"'{unit}' is not a size unit (KiB, MiB, GiB, or none for bytes)"
            : bytes < min || bytes > max ? OutOfRange
            : bytes != Math.Floor(bytes) ? "it is not a whole number of bytes"
            : Found((int)bytes, out value);
    };

    /// <summary>Returns the size in bytes if its unit is ambiguous, such as MB.</summary>
    public static string? DescribeAmbiguousSize(HoconNode written, int bytes) =>
        written is HoconScalar scalar && TrySplit(scalar.Text, out _, out var unit) && unit is not ("" or "B" or "KiB" or "MiB" or "GiB")
            ? string.Create(CultureInfo.InvariantCulture, $"{bytes} bytes")
            : null;

    /// <summary>Accepts the booleans of the HOCON specification in any case, and 1 and 0.</summary>
    public static string? Switch(HoconNode written, out bool value)
    {
        var word = (written as HoconScalar)?.Text.Trim().ToUpperInvariant();
        value = word is "ON" or "TRUE" or "YES" or "1";
        return value || word is "OFF" or "FALSE" or "NO" or "0" ? null : "it is not a valid option";
    }

    /// <summary>Accepts a switch, or <c>auto</c> as <see langword="null"/>.</summary>
    public static string? SwitchOrAuto(HoconNode written, out bool? value)
    {
        var problem = Switch(written, out var isOn);
        value = problem is null ? isOn : null;
        return written is HoconScalar scalar && scalar.Text.Trim().Equals("auto", StringComparison.OrdinalIgnoreCase) ? null : problem;
    }

    public static SettingParser<T> Choice<T>(params (string Name, T Value)[] choices) => (HoconNode written, out T value) =>
    {
        foreach (var (name, choice) in choices)
        {
            if (written is HoconScalar scalar && scalar.Text.Trim().Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                value = choice;
                return null;
            }
        }

        value = choices[0].Value;
        return "it is not a valid option";
    };

    /// <summary>Parses a string. It is trimmed only if it is invalid otherwise.</summary>
    public static SettingParser<string> Text(Func<string, bool> accepts) => (HoconNode written, out string value) =>
    {
        value = (written as HoconScalar)?.Text ?? string.Empty;
        value = accepts(value) ? value : value.Trim();
        return written is not HoconScalar ? "it is not a string" : accepts(value) ? null : "the format is invalid";
    };

    /// <summary>Parses a list in brackets, a single element, or a comma-separated string as in environment variables.</summary>
    public static SettingParser<ImmutableArray<T>> List<T>(SettingParser<T> parseItem) =>
        (HoconNode written, out ImmutableArray<T> value) =>
        {
            value = [];
            if (Elements(written) is not { } elements)
            {
                return "it is not a list";
            }

            HoconNode[] items = [.. elements];
            var values = ImmutableArray.CreateBuilder<T>(items.Length);
            foreach (var item in items)
            {
                if (parseItem(item, out var parsed) is { } problem)
                {
                    return items.Length == 1 ? problem : $"{item.Display}: {problem}";
                }

                values.Add(parsed);
            }

            return Found(values.ToImmutable(), out value);
        };

    public static string? Address(HoconNode written, out HostAndPort value)
    {
        value = default;
        return written is HoconScalar scalar && HostAndPort.TryParse(scalar.Text, out value)
            ? null
            : "it is not host:port with a port from 1 to 65535";
    }

    /// <summary>Reads the secret from a file. An empty name means no secret.</summary>
    public static string? Secret(HoconNode written, out SharedSecret? value)
    {
        value = null;
        return written is not HoconScalar file ? "it is not a file name"
            : file.Text.Any(char.IsControl) ? "it contains a control character (inside quotes, write a backslash as \\\\)"
            : file.Text.Length == 0 || SharedSecret.TryRead(file.Text, out value, out var reason) ? null
            : reason;
    }

    /// <summary>
    /// Returns the full path of a page file; empty for on, <see langword="null"/> for off. A relative path is looked up in the
    /// working directory, then in the program's directory.
    /// </summary>
    public static string? Page(HoconNode written, out string? value)
    {
        value = null;
        if (Switch(written, out var isOn) is null)
            return Found(isOn ? "" : null, out value);
        if (written is not HoconScalar { Text: { Length: > 0 } name } || name.Any(char.IsControl))
            return "it is not on, off or a file name";
        var file = new[] { Path.GetFullPath(name), Path.Combine(AppContext.BaseDirectory, name) }.FirstOrDefault(File.Exists);
        return file is null ? $"there is no file {Path.GetFullPath(name)}"
            : new FileInfo(file).Length > MaxPageBytes ? $"the file is larger than {SettingText.Of(MaxPageBytes)}"
            : Found(file, out value);
    }

    public static string? Network(HoconNode written, out IPNetwork value)
    {
        value = default;
        return written is not HoconScalar scalar ? "it is not a network"
            : IPNetwork.TryParse(scalar.Text, out value) ? null
            : IPAddress.TryParse(scalar.Text, out var ip) ? Found(new IPNetwork(ip, ip.GetAddressBytes().Length * 8), out value)
            : "it is not an IP address or network";
    }

    /// <summary>Parses a web origin as browsers send it, <c>null</c> or <c>*</c>.</summary>
    public static string? Origin(HoconNode written, out string value)
    {
        // An unquoted null is not a string, and a .NET host's configuration loses the quotes.
        value = written is HoconNull ? "null" : (written as HoconScalar)?.Text.TrimEnd('/') ?? string.Empty;
        if (value is "*" or "null")
            return null;
        if (!Uri.TryCreate(value, UriKind.Absolute, out var uri) || uri.Authority.Length == 0)
            return "it is not an origin";
        if (uri.Scheme is "ws" or "wss")
            return $"an origin is the address of the page, not of its WebSocket, so it begins with {(uri.Scheme == "ws" ? "http" : "https")}://";
        if (value.EndsWith(uri.Authority, StringComparison.OrdinalIgnoreCase))
            return null;
        return uri.IsDefaultPort && value.EndsWith(FormattableString.Invariant($"{uri.Authority}:{uri.Port}"), StringComparison.OrdinalIgnoreCase)
            ? $"a browser omits the default port, so write {uri.Scheme}://{uri.Authority}"
            : "it is not an origin";
    }

    private static string? Found<T>(T found, out T value)
    {
        value = found;
        return null;
    }

    private static IEnumerable<HoconNode>? Elements(HoconNode written) => written switch
    {
        HoconList list => list.Items.SelectMany(item => item is HoconScalar { Text: "" } ? [item] : Elements(item) ?? [item]),
        HoconScalar { Text: ['[', .., ']'] text } when TryParseList(text, written.Origin) is { } list => Elements(list),
        HoconScalar { Text: var text } => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(element => new HoconScalar(element, written.Origin)),

        // port.0 = 9090, port.1 = 9091: a list from a source that has only keys and values.
        HoconSection { Members: { IsEmpty: false } members } when members.Keys.All(key => uint.TryParse(key, out _)) =>
            members.OrderBy(member => uint.Parse(member.Key, CultureInfo.InvariantCulture)).Select(member => member.Value),
        _ => null,
    };

    private static HoconList? TryParseList(string text, HoconOrigin origin)
    {
        try
        {
            return HoconParser.ParseValue(text, origin) as HoconList is { IsSettled: true } list ? list : null;
        }
        catch (HoconSyntaxException)
        {
            return null;
        }
    }

    private static FrozenDictionary<string, double> Units(params (double Factor, string Names)[] units) => units
        .SelectMany(unit => unit.Names.Split(' ').Select(name => KeyValuePair.Create(name, unit.Factor)))
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>Parses the .NET format that is common in appsettings.json: <c>00:00:30</c>.</summary>
    private static bool TrySplitClock(string text, out double number, out string unit)
    {
        var isClock = TimeSpan.TryParseExact(text.Trim(), "c", CultureInfo.InvariantCulture, out var time) && text.Contains(':', StringComparison.Ordinal);
        (number, unit) = (time.TotalMilliseconds, "ms");
        return isClock;
    }

    private static bool TrySplit(string text, out double number, out string unit)
    {
        text = text.Trim();
        var end = text.AsSpan().IndexOfAnyExcept(NumberCharacters);
        end = end < 0 ? text.Length : end;
        unit = text[end..].TrimStart();
        return double.TryParse(text.AsSpan(0, end), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out number);
    }
}

/// <summary>Parses a value. Returns the error, or <see langword="null"/> if the value is valid.</summary>
internal delegate string? SettingParser<T>(HoconNode written, out T value);

/// <summary>Formats values as they are written in a configuration.</summary>
internal static class SettingText
{
    // The start of a text is enough to find it.
    private const int MaxQuoted = 200;

    public static string Short(string text) => text.Length <= MaxQuoted ? text : $"{text[..MaxQuoted]}...";

    public static string Of(TimeSpan time) => time switch
    {
        _ when time == TimeSpan.Zero => "0s",
        _ when time.Ticks % TimeSpan.TicksPerDay == 0 => Whole(time.TotalDays, "d"),
        _ when time.Ticks % TimeSpan.TicksPerHour == 0 => Whole(time.TotalHours, "h"),
        _ when time.Ticks % TimeSpan.TicksPerMinute == 0 => Whole(time.TotalMinutes, "m"),
        _ when time.Ticks % TimeSpan.TicksPerSecond == 0 => Whole(time.TotalSeconds, "s"),
        _ => Whole(time.TotalMilliseconds, "ms"),
    };

    public static string Of(int bytes) => bytes switch
    {
        _ when bytes > 0 && bytes % (1 << 30) == 0 => Whole(bytes >> 30, "GiB"),
        _ when bytes > 0 && bytes % (1 << 20) == 0 => Whole(bytes >> 20, "MiB"),
        _ when bytes > 0 && bytes % (1 << 10) == 0 => Whole(bytes >> 10, "KiB"),
        _ => bytes.ToString(CultureInfo.InvariantCulture),
    };

    public static string OneOf(IEnumerable<string> choices)
    {
        string[] all = [.. choices];
        return $"{string.Join(", ", all[..^1])} or {all[^1]}";
    }

    private static string Whole(double number, string unit) => number.ToString(CultureInfo.InvariantCulture) + unit;
}
