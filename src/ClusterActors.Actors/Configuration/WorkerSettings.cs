namespace ClusterActors.Actors.Configuration;

/// <summary>Section <c>worker</c>: how clients are served.</summary>
public sealed record WorkerSettings
{
    /// <summary>Names of the handlers that are built in.</summary>
    private static readonly string[] BuiltInHandlers = ["data", "chat", "echo", "broadcast"];

    /// <summary>Business worker threads at the start, 0 - <see cref="MaxThreads"/>; 0 = from the number of cores. Key <c>threads</c>.</summary>
    public required int Threads { get; init; }

    /// <summary>Business worker threads that commands may add up to, 1-1024. Key <c>maxThreads</c>.</summary>
    public required int MaxThreads { get; init; }

    /// <summary>Reader-writer loops at the start, 0 - <see cref="MaxReaderWriters"/>; 0 = from the number of cores. Key <c>readerWriters</c>.</summary>
    public required int ReaderWriters { get; init; }

    /// <summary>Reader-writer loops that commands may add up to, 1-256. Key <c>maxReaderWriters</c>.</summary>
    public required int MaxReaderWriters { get; init; }

    /// <summary>Business ports that may be open at once, 1-1024. Key <c>maxPorts</c>.</summary>
    public required int MaxPorts { get; init; }

    /// <summary>Whether what commands change is kept in <see cref="NodeSettings.DataDirectory"/> and holds at the next start. Key <c>keepChanges</c>.</summary>
    public required bool KeepChanges { get; init; }

    /// <summary>Client connections accepted at most, 1-1,000,000. Key <c>maxClientCount</c>.</summary>
    public required int MaxClientCount { get; init; }

    /// <summary><c>data</c>, <c>chat</c>, <c>echo</c>, <c>broadcast</c>, or the name of a type: <c>Shop.Orders, Shop</c> or <c>Shop.Orders, path/to/Shop.dll</c>. Key <c>handler</c>.</summary>
    public required string Handler { get; init; }

    /// <summary>Whether the business ports answer plain HTTP requests with a page.</summary>
    public bool Page => PageFile is not null;

    /// <summary>Full name of the file with that page; empty for that of handler <c>chat</c>, <see langword="null"/> for none. Key <c>page</c>.</summary>
    public required string? PageFile { get; init; }

    /// <summary>Business ports of managers that do nothing else, where that page asks for another worker. Key <c>pageManagers</c>.</summary>
    public required IReadOnlyList<HostAndPort> PageManagers { get; init; }

    /// <summary>Where the handler runs. Key <c>execution</c>.</summary>
    public required HandlerExecution Execution { get; init; }

    /// <summary>Whether the processors of the machine are kept from sleeping while messages come often. Key <c>processors</c>.</summary>
    public required bool ProcessorsAwake { get; init; }

    /// <summary>How much clients may ask of the worker. Section <c>limits</c>.</summary>
    public required ClientLimitSettings Limits { get; init; }

    /// <summary>Groups that clients are in. Section <c>groups</c>.</summary>
    public required GroupSettings Groups { get; init; }

    internal static WorkerSettings Read(SettingsReader reader)
    {
        var settings = ReadEach(reader);
        if (settings.Threads > settings.MaxThreads)
            reader.Refuse("threads", "there may be fewer", $"0 to maxThreads, which is {settings.MaxThreads}", "maxThreads");
        if (settings.ReaderWriters > settings.MaxReaderWriters)
            reader.Refuse("readerWriters", "there may be fewer", $"0 to maxReaderWriters, which is {settings.MaxReaderWriters}", "maxReaderWriters");
        if (settings is { PageFile: "", Handler: not "chat" })
            reader.Refuse("page", "on is the page of handler chat alone", "off, the name of an html file of yours, or handler = chat", "handler");
        return settings;
    }

    private static WorkerSettings ReadEach(SettingsReader reader) => reader.Complete(new WorkerSettings
    {
        Threads = reader.Integer("threads", 0, 1024),
        MaxThreads = reader.Integer("maxThreads", 1, 1024),
        ReaderWriters = reader.Integer("readerWriters", 0, 256),
        MaxReaderWriters = reader.Integer("maxReaderWriters", 1, 256),
        MaxPorts = reader.Integer("maxPorts", 1, 1024),
        KeepChanges = reader.OnOff("keepChanges"),
        MaxClientCount = reader.Integer("maxClientCount", 1, 1_000_000),
        Handler = BuiltInOr(reader.Text(
            "handler", "data, chat, echo, broadcast or an assembly-qualified type name such as \"Shop.Orders, Shop\"", IsHandler)),
        PageFile = reader.Page("page"),
        PageManagers = reader.List<HostAndPort>("pageManagers", "a list of host:port, IPv6 as [::1]:9090", SettingParsers.Address),
        Execution = reader.Choice("execution", ("auto", HandlerExecution.Auto), ("threads", HandlerExecution.Threads)),
        ProcessorsAwake = reader.Choice("processors", ("sleep", false), ("awake", true)),
        Limits = ClientLimitSettings.Read(reader.Section("limits")),
        Groups = GroupSettings.Read(reader.Section("groups")),
    });

    private static string BuiltInOr(string handler) =>
        BuiltInHandlers.FirstOrDefault(name => name.Equals(handler, StringComparison.OrdinalIgnoreCase)) ?? handler;

    private static bool IsHandler(string handler) =>
        BuiltInHandlers.Contains(handler, StringComparer.OrdinalIgnoreCase)
        || (handler.Split(',') is { Length: > 1 } parts && parts.All(part => part.Trim().Length > 0));
}

/// <summary>Section <c>worker.limits</c>: how much clients may ask of a worker. 0 is no limit.</summary>
public sealed record ClientLimitSettings
{
    private const string BytesPerSecondKey = "bytesPerSecond";

    // Clients take a server for dead that answers none of their pings for a minute.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    /// <summary>Connections from one address at once, 0-1,000,000. Key <c>connectionsPerAddress</c>.</summary>
    public required int ConnectionsPerAddress { get; init; }

    /// <summary>New connections a second, of all clients together, 0-1,000,000. Key <c>newConnectionsPerSecond</c>.</summary>
    public required int NewConnectionsPerSecond { get; init; }

    /// <summary>Messages a second of each client, 0-1,000,000. Key <c>messagesPerSecond</c>.</summary>
    public required int MessagesPerSecond { get; init; }

    /// <summary>Bytes a second of each client, 0-1 GiB. Key <c>bytesPerSecond</c>.</summary>
    public required int BytesPerSecond { get; init; }

    /// <summary>What a client may send at once: as much as in this time, 100 ms-1 h. Key <c>burst</c>.</summary>
    public required TimeSpan Burst { get; init; }

    internal static ClientLimitSettings Read(SettingsReader reader)
    {
        const int Most = 1_000_000;
        return reader.Complete(new ClientLimitSettings
        {
            ConnectionsPerAddress = reader.Integer("connectionsPerAddress", 0, Most),
            NewConnectionsPerSecond = reader.Integer("newConnectionsPerSecond", 0, Most),
            MessagesPerSecond = reader.Integer("messagesPerSecond", 0, Most),
            BytesPerSecond = reader.Size(BytesPerSecondKey, 0, 1 << 30),
            Burst = reader.Time("burst", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
        });
    }

    /// <summary>Refuses a limit at which a client that sends the longest message is not read for so long that it gives the worker up.</summary>
    /// <param name="root">Reader of the whole configuration.</param>
    /// <param name="maxMessageBytes">Longest message.</param>
    internal void Check(SettingsReader root, int maxMessageBytes)
    {
        var least = (int)Math.Ceiling(maxMessageBytes / LongestPause.TotalSeconds);
        if (BytesPerSecond > 0 && BytesPerSecond < least)
        {
            root.Section("worker").Section("limits").Refuse(
                BytesPerSecondKey,
                $"a message of {SettingText.Of(maxMessageBytes)} (connection.maxMessageBytes) would take more than {SettingText.Of(LongestPause)}",
                $"0 for no limit, or at least {least}");
        }
    }
}

/// <summary>Section <c>worker.groups</c>: bounds of the groups that business code puts clients into.</summary>
public sealed record GroupSettings
{
    /// <summary>Groups that a client may be in, 1-100,000. Key <c>perClient</c>.</summary>
    public required int PerClient { get; init; }

    /// <summary>Memberships of all clients together, 1-100,000,000. Key <c>memberships</c>.</summary>
    public required int Memberships { get; init; }

    /// <summary>Messages that are kept of each group, 1-10,000. Key <c>keepMessages</c>.</summary>
    public required int KeepMessages { get; init; }

    /// <summary>Memory for the messages that are kept of all groups, 0-2 GiB less a byte. Key <c>keepMemory</c>.</summary>
    public required int KeepMemory { get; init; }

    /// <summary>How long messages are held for a worker that confirms nothing, 1 s-10 min. Key <c>resendTimeout</c>.</summary>
    public TimeSpan ResendTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How many bytes are held for each such worker, 0-1 GiB. Key <c>resendMemory</c>.</summary>
    public int ResendMemory { get; init; } = 64 << 20;

    /// <summary>Whether members that have missed messages are disconnected with close code 3010. Key <c>closeOnGap</c>.</summary>
    public bool CloseOnGap { get; init; } = true;

    internal static GroupSettings Read(SettingsReader reader) => reader.Complete(new GroupSettings
    {
        PerClient = reader.Integer("perClient", 1, 100_000),
        Memberships = reader.Integer("memberships", 1, 100_000_000),
        KeepMessages = reader.Integer("keepMessages", 1, 10_000),
        KeepMemory = reader.Size("keepMemory", 0, int.MaxValue),
        ResendTimeout = reader.Time("resendTimeout", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
        ResendMemory = reader.Size("resendMemory", 0, 1 << 30),
        CloseOnGap = reader.OnOff("closeOnGap"),
    });
}

/// <summary>Where business handlers run: <c>worker.execution</c>.</summary>
public enum HandlerExecution
{
    /// <summary>On a worker thread, except for what the handler declares not to block for: that is handled on the loop that read it.</summary>
    Auto,

    /// <summary>On worker threads always.</summary>
    Threads,
}
