using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Messages;

/// <summary>Collects and validates the parameters of a report (PROTOCOL.md section 4). Ignores unknown names.</summary>
internal ref struct ReportReader
{
    public const int MaxPorts = 1024;
    public const int MaxLeases = 16384;
    public const int MaxTextLength = 128;

    private int _coreCount, _readerWriterCount, _workerCount, _clientCount, _clustersCount, _localCount, _port;
    private int? _role, _maxClientCount, _acceptorCount, _queueLength, _movable, _moving;
    private long? _clientTotal, _messageTotal, _epoch, _memoryTotal, _memoryUsed, _processMemory, _uptime, _failureTotal, _handlerSamples, _handlerTime;
    private long? _freeBytes;
    private double? _cpuUsage, _processCpuUsage;
    private string? _node, _run, _version, _release, _handlerVersion, _dashboard, _impaired;
    private int[]? _ports;
    private string[]? _leases, _urls;
    private IReadOnlyList<OriginView>? _origins;
    private IReadOnlyList<FleetEvent>? _events;
    private bool _draining, _notReady, _lastResort, _starting, _hosted;
    private bool? _decommissioned;
    private string? _allowed;

    /// <summary>Reads one decoded parameter. On failure, the reason names the parameter, the value and what is allowed.</summary>
    public bool TryTake(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value, out string? reason)
    {
        var taken = name.Length switch
        {
            3 => !name.SequenceEqual("run"u8) || Text(value, ref _run),
            4 => name.SequenceEqual("port"u8) ? Whole(value, 65535, ref _port)
                : name.SequenceEqual("node"u8) ? Text(value, ref _node)
                : name.SequenceEqual("urls"u8) ? Urls(value)
                : !name.SequenceEqual("role"u8) || Role(value),
            5 => name.SequenceEqual("ports"u8) ? Ports(value) : !name.SequenceEqual("epoch"u8) || Whole(value, ref _epoch),
            6 => name.SequenceEqual("leases"u8) ? Leases(value)
                : name.SequenceEqual("moving"u8) ? Whole(value, int.MaxValue, ref _moving)
                : name.SequenceEqual("hosted"u8) ? Flag(value, ref _hosted)
                : name.SequenceEqual("uptime"u8) ? Whole(value, ref _uptime)
                : !name.SequenceEqual("events"u8) || Events(value),
            7 => name.SequenceEqual("origins"u8) ? Origins(value)
                : name.SequenceEqual("movable"u8) ? Whole(value, int.MaxValue, ref _movable)
                : name.SequenceEqual("release"u8) ? Text(value, ref _release)
                : !name.SequenceEqual("version"u8) || Text(value, ref _version),
            8 => name.SequenceEqual("cpuUsage"u8) ? Percent(value, ref _cpuUsage)
                : name.SequenceEqual("notReady"u8) ? Flag(value, ref _notReady)
                : name.SequenceEqual("starting"u8) ? Flag(value, ref _starting)
                : name.SequenceEqual("impaired"u8) ? Text(value, ref _impaired)
                : !name.SequenceEqual("draining"u8) || Flag(value, ref _draining),
            9 => name.SequenceEqual("freeBytes"u8) ? Whole(value, ref _freeBytes)
                : name.SequenceEqual("dashboard"u8) ? Text(value, ref _dashboard)
                : !name.SequenceEqual("coreCount"u8) || Whole(value, int.MaxValue, ref _coreCount),
            10 => name.SequenceEqual("localCount"u8) ? Whole(value, int.MaxValue, ref _localCount)
                : name.SequenceEqual("lastResort"u8) ? Flag(value, ref _lastResort)
                : !name.SequenceEqual("memoryUsed"u8) || Whole(value, ref _memoryUsed),
            11 => name.SequenceEqual("clientCount"u8) ? Whole(value, int.MaxValue, ref _clientCount)
                : name.SequenceEqual("workerCount"u8) ? Whole(value, int.MaxValue, ref _workerCount)
                : name.SequenceEqual("clientTotal"u8) ? Whole(value, ref _clientTotal)
                : name.SequenceEqual("queueLength"u8) ? Whole(value, int.MaxValue, ref _queueLength)
                : name.SequenceEqual("handlerTime"u8) ? Whole(value, ref _handlerTime)
                : !name.SequenceEqual("memoryTotal"u8) || Whole(value, ref _memoryTotal),
            12 => name.SequenceEqual("failureTotal"u8) ? Whole(value, ref _failureTotal)
                : !name.SequenceEqual("messageTotal"u8) || Whole(value, ref _messageTotal),
            13 => name.SequenceEqual("clustersCount"u8) ? Whole(value, int.MaxValue, ref _clustersCount)
                : name.SequenceEqual("acceptorCount"u8) ? Whole(value, int.MaxValue, ref _acceptorCount)
                : !name.SequenceEqual("processMemory"u8) || Whole(value, ref _processMemory),
            14 => name.SequenceEqual("maxClientCount"u8) ? Whole(value, int.MaxValue, ref _maxClientCount)
                : name.SequenceEqual("handlerVersion"u8) ? Text(value, ref _handlerVersion)
                : name.SequenceEqual("handlerSamples"u8) ? Whole(value, ref _handlerSamples)
                : !name.SequenceEqual("decommissioned"u8) || Flag(value, ref _decommissioned),
            15 => !name.SequenceEqual("processCpuUsage"u8) || Percent(value, ref _processCpuUsage),
            17 => !name.SequenceEqual("readerWriterCount"u8) || Whole(value, int.MaxValue, ref _readerWriterCount),
            _ => true,
        };
        reason = taken ? null : $"{Encoding.ASCII.GetString(name)} {Wording.Quote(value)} must be {_allowed}";
        return taken;
    }

    public readonly ServerReport ToReport() => new()
    {
        CoreCount = _coreCount,
        ReaderWriterCount = _readerWriterCount,
        WorkerCount = _workerCount,
        ClientCount = _clientCount,
        ClustersCount = _clustersCount,
        LocalCount = _localCount,
        Port = _port,
        Node = _node,
        Run = _run,
        Version = _version,
        Epoch = _epoch,
        Role = _role,
        CpuUsage = _cpuUsage,
        ProcessCpuUsage = _processCpuUsage,
        MemoryTotal = _memoryTotal,
        MemoryUsed = _memoryUsed,
        ProcessMemory = _processMemory,
        MaxClientCount = _maxClientCount,
        ClientTotal = _clientTotal,
        MessageTotal = _messageTotal,
        AcceptorCount = _acceptorCount,
        Ports = _ports ?? [],
        Urls = _urls ?? [],
        QueueLength = _queueLength,
        Draining = _draining,
        Decommissioned = _decommissioned,
        Movable = _movable,
        Moving = _moving,
        NotReady = _notReady,
        LastResort = _lastResort,
        Starting = _starting,
        Hosted = _hosted,
        Release = _release,
        HandlerVersion = _handlerVersion,
        Uptime = _uptime,
        FailureTotal = _failureTotal,
        HandlerSamples = _handlerSamples,
        HandlerTime = _handlerTime,
        FreeBytes = _freeBytes,
        Impaired = _impaired,
        Dashboard = _dashboard,
        Leases = _leases ?? [],
        Origins = _origins ?? [],
        Events = _events ?? [],
    };

    private bool Whole(scoped ReadOnlySpan<byte> value, int max, ref int field)
    {
        var good = NumberReading.TryReadWhole(value, max, out var number);
        field = (int)number;
        return good || Refuse(DescribeIntegerRange(max));
    }

    private bool Whole(scoped ReadOnlySpan<byte> value, int max, ref int? field)
    {
        var number = 0;
        var good = Whole(value, max, ref number);
        field = number;
        return good;
    }

    private bool Whole(scoped ReadOnlySpan<byte> value, ref long? field)
    {
        var good = NumberReading.TryReadWhole(value, long.MaxValue, out var number);
        field = number;
        return good || Refuse(DescribeIntegerRange(long.MaxValue));
    }

    private bool Role(scoped ReadOnlySpan<byte> value)
    {
        var good = NumberReading.TryReadWhole(value, 3, out var role) && role > 0;
        _role = (int)role;
        return good || Refuse("1, 2 or 3");
    }

    private bool Percent(scoped ReadOnlySpan<byte> value, ref double? field)
    {
        var good = NumberReading.TryReadPercent(value, out var percent);
        field = percent;
        return good || Refuse("a percentage from 0 to 100");
    }

    private bool Flag(scoped ReadOnlySpan<byte> value, ref bool field)
    {
        field = value.SequenceEqual("1"u8);
        return field || value.SequenceEqual("0"u8) || Refuse("0 or 1");
    }

    private bool Flag(scoped ReadOnlySpan<byte> value, ref bool? field)
    {
        var flag = false;
        var good = Flag(value, ref flag);
        field = flag;
        return good;
    }

    private bool Text(scoped ReadOnlySpan<byte> value, ref string? field)
    {
        if (value.IsEmpty || value.Length > MaxTextLength || !Utf8.IsValid(value) || value.ContainsAnyInRange((byte)0, (byte)0x1f))
            return Refuse($"1-{MaxTextLength} bytes of text");
        field = Encoding.UTF8.GetString(value);
        return true;
    }

    private bool Ports(scoped ReadOnlySpan<byte> value) =>
        TryReadList(value, MaxPorts, IsPort, ref _ports, item => int.Parse(item, CultureInfo.InvariantCulture))
        || Refuse($"at most {MaxPorts} ports from 1 to 65535 with commas in between");

    private bool Leases(scoped ReadOnlySpan<byte> value) =>
        TryReadList(value, MaxLeases, LeaseToken.IsValid, ref _leases, item => Encoding.ASCII.GetString(item))
        || Refuse($"at most {MaxLeases} tokens of {LeaseToken.Form}, with commas in between");

    private bool Urls(scoped ReadOnlySpan<byte> value) =>
        TryReadList(value, MaxPorts, ClientUrl.IsValid, ref _urls, item => Encoding.ASCII.GetString(item))
        || Refuse($"at most {MaxPorts} of {ClientUrl.Form}, with commas in between");

    private bool Origins(scoped ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
            return true;
        var wrong = JsonArrays.TryRead("origins", Encoding.UTF8.GetString(value), OriginViewJson.Read, out _origins, OriginView.MaxOrigins);
        return wrong is null || Refuse($"a JSON array of at most {OriginView.MaxOrigins} origins; {wrong}");
    }

    private bool Events(scoped ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
            return true;
        var wrong = JsonArrays.TryRead("events", Encoding.UTF8.GetString(value), FleetEventJson.Read, out _events, FleetEvent.MaxReported);
        return wrong is null || Refuse($"a JSON array of at most {FleetEvent.MaxReported} events; {wrong}");
    }

    private bool Refuse(string allowed)
    {
        _allowed = allowed;
        return false;
    }

    private static string DescribeIntegerRange(long max) => $"a whole number from 0 to {max}";

    private static bool IsPort(ReadOnlySpan<byte> digits) => NumberReading.TryReadWhole(digits, 65535, out var port) && port > 0;

    private static bool TryReadList<T>(
        ReadOnlySpan<byte> value, int maxCount, Func<ReadOnlySpan<byte>, bool> isValid, ref T[]? field, Func<ReadOnlySpan<byte>, T> read)
    {
        if (value.IsEmpty)
            return true;
        var items = new T[Math.Min(value.Count((byte)',') + 1, maxCount)];
        var count = 0;
        foreach (var range in value.Split((byte)','))
        {
            if (count == maxCount || !isValid(value[range]))
                return false;
            items[count++] = read(value[range]);
        }

        field = items;
        return true;
    }
}
