namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>worker</c>: how clients are served.</summary>
internal sealed record WorkerSettings
{
    private static readonly string[] BuiltInHandlers = ["data", "store", "chat", "echo", "broadcast"];

    /// <summary>
    /// The initial number of worker threads, 0 - <see cref="MaxThreads"/>; 0 derives it from the cores. Key <c>threads</c>.
    /// </summary>
    public required int Threads { get; init; }

    /// <summary>The limit up to which commands can add worker threads, 1-1024. Key <c>maxThreads</c>.</summary>
    public required int MaxThreads { get; init; }

    /// <summary>
    /// The initial number of event loops, 0 - <see cref="MaxReaderWriters"/>; 0 derives it from the cores. Key
    /// <c>readerWriters</c>.
    /// </summary>
    public required int ReaderWriters { get; init; }

    /// <summary>The limit up to which commands can add event loops, 1-256. Key <c>maxReaderWriters</c>.</summary>
    public required int MaxReaderWriters { get; init; }

    /// <summary>The maximum number of open client ports, 1-1024. Key <c>maxPorts</c>.</summary>
    public required int MaxPorts { get; init; }

    /// <summary>
    /// Whether changes by commands are saved in <see cref="NodeSettings.DataDirectory"/> and survive a restart. Key
    /// <c>keepChanges</c>.
    /// </summary>
    public required bool KeepChanges { get; init; }

    /// <summary>Whether the jobs, schedules and alarms of rooms stay in the store instead of running. Key <c>holdBackgroundWork</c>.</summary>
    public bool HoldBackgroundWork { get; init; }

    /// <summary>The changes of room types that may start although they lose stored values, separated by commas. Key <c>acceptShapes</c>.</summary>
    public string AcceptShapes { get; init; } = "";

    /// <summary>The maximum number of client connections, 1-1,000,000. Key <c>maxClientCount</c>.</summary>
    public required int MaxClientCount { get; init; }

    /// <summary>
    /// <c>data</c>, <c>store</c>, <c>chat</c>, <c>echo</c>, <c>broadcast</c>, or the name of a type: <c>Shop.Orders, Shop</c> or
    /// <c>Shop.Orders, path/to/Shop.dll</c>. Key <c>handler</c>.
    /// </summary>
    public required string Handler { get; init; }

    /// <summary>Whether the client ports serve a page for plain HTTP requests.</summary>
    public bool Page => PageFile is not null;

    /// <summary>
    /// The page's full path; empty for the <c>chat</c> handler's page, <see langword="null"/> for none. Key <c>page</c>.
    /// </summary>
    public required string? PageFile { get; init; }

    /// <summary>
    /// The client ports of dedicated managers, where the page requests another worker. Key <c>pageManagers</c>.
    /// </summary>
    public required IReadOnlyList<HostAndPort> PageManagers { get; init; }

    /// <summary>Where the handler runs. Key <c>execution</c>.</summary>
    public required HandlerExecution Execution { get; init; }

    /// <summary>Whether the CPUs are kept awake while messages arrive frequently. Key <c>processors</c>.</summary>
    public required bool ProcessorsAwake { get; init; }

    /// <summary>Connection and rate limits for clients. Section <c>limits</c>.</summary>
    public required ClientLimitSettings Limits { get; init; }

    /// <summary>Limits for groups. Section <c>groups</c>.</summary>
    public required GroupSettings Groups { get; init; }

    internal static WorkerSettings Read(SettingsReader reader)
    {
        var settings = ReadEach(reader);
        if (settings.Threads > settings.MaxThreads)
            reader.Refuse("threads", "it is above maxThreads", $"0 to maxThreads, which is {settings.MaxThreads}", "maxThreads");
        if (settings.ReaderWriters > settings.MaxReaderWriters)
            reader.Refuse("readerWriters", "it is above maxReaderWriters", $"0 to maxReaderWriters, which is {settings.MaxReaderWriters}", "maxReaderWriters");
        if (settings is { PageFile: "", Handler: not "chat" })
            reader.Refuse("page", "only the chat handler has a built-in page", "off, the path of an HTML file, or handler = chat", "handler");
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
        HoldBackgroundWork = reader.OnOff("holdBackgroundWork"),
        AcceptShapes = reader.Text("acceptShapes", "the value that a refused start has printed", _ => true),
        MaxClientCount = reader.Integer("maxClientCount", 1, 1_000_000),
        Handler = BuiltInOr(reader.FilePath(
            "handler", "data, store, chat, echo, broadcast or an assembly-qualified type name such as \"Shop.Orders, Shop\"", IsHandler, IndexOfAssemblyFile)),
        PageFile = reader.Page("page"),
        PageManagers = reader.List<HostAndPort>("pageManagers", "a list of host:port, IPv6 as [::1]:9090", SettingParsers.Address),
        Execution = reader.Choice("execution", ("auto", HandlerExecution.Auto), ("threads", HandlerExecution.Threads)),
        ProcessorsAwake = reader.Choice("processors", ("sleep", false), ("awake", true)),
        Limits = ClientLimitSettings.Read(reader.Section("limits")),
        Groups = GroupSettings.Read(reader.Section("groups")),
    });

    private static string BuiltInOr(string handler) =>
        BuiltInHandlers.FirstOrDefault(name => name.Equals(handler, StringComparison.OrdinalIgnoreCase)) ?? handler;

    private static int IndexOfAssemblyFile(string handler) =>
        handler.Split(',', 2) is [_, var assembly] && assembly.TrimEnd().EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
            ? handler.Length - assembly.TrimStart().Length
            : -1;

    private static bool IsHandler(string handler) =>
        BuiltInHandlers.Contains(handler, StringComparer.OrdinalIgnoreCase)
        || (handler.Split(',') is { Length: > 1 } parts && parts.All(part => part.Trim().Length > 0));
}

/// <summary>Section <c>worker.limits</c>: connection and rate limits for clients. 0 means no limit.</summary>
internal sealed record ClientLimitSettings
{
    private const string BytesPerSecondKey = "bytesPerSecond";

    // Clients consider a server dead after a minute without a reply to their pings.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    /// <summary>Concurrent connections from one address, 0-1,000,000. Key <c>connectionsPerAddress</c>.</summary>
    public required int ConnectionsPerAddress { get; init; }

    /// <summary>New connections per second from all clients, 0-1,000,000. Key <c>newConnectionsPerSecond</c>.</summary>
    public required int NewConnectionsPerSecond { get; init; }

    /// <summary>Messages per second from each client, 0-1,000,000. Key <c>messagesPerSecond</c>.</summary>
    public required int MessagesPerSecond { get; init; }

    /// <summary>Bytes per second from each client, 0-1 GiB. Key <c>bytesPerSecond</c>.</summary>
    public required int BytesPerSecond { get; init; }

    /// <summary>A quiet client can send this much time's worth of its rate without delay, 100 ms-1 h. Key <c>burst</c>.</summary>
    public required TimeSpan Burst { get; init; }

    internal static ClientLimitSettings Read(SettingsReader reader)
    {
        const int MaxCount = 1_000_000;
        return reader.Complete(new ClientLimitSettings
        {
            ConnectionsPerAddress = reader.Integer("connectionsPerAddress", 0, MaxCount),
            NewConnectionsPerSecond = reader.Integer("newConnectionsPerSecond", 0, MaxCount),
            MessagesPerSecond = reader.Integer("messagesPerSecond", 0, MaxCount),
            BytesPerSecond = reader.Size(BytesPerSecondKey, 0, 1 << 30),
            Burst = reader.Time("burst", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
        });
    }

    /// <summary>Rejects a byte rate at which the longest message pauses reading until the client times out.</summary>
    internal void Check(SettingsReader root, int maxMessageBytes)
    {
        var least = (int)Math.Ceiling(maxMessageBytes / MaxPause.TotalSeconds);
        if (BytesPerSecond > 0 && BytesPerSecond < least)
        {
            root.Section("worker").Section("limits").Refuse(
                BytesPerSecondKey,
                $"a message of {SettingText.Of(maxMessageBytes)} (connection.maxMessageBytes) would take more than {SettingText.Of(MaxPause)}",
                $"0 for no limit, or at least {least}");
        }
    }
}

/// <summary>Section <c>worker.groups</c>: limits for the groups that a handler adds clients to.</summary>
internal sealed record GroupSettings
{
    /// <summary>The maximum number of groups per client, 1-100,000. Key <c>perClient</c>.</summary>
    public required int PerClient { get; init; }

    /// <summary>The maximum number of memberships of all clients, 1-100,000,000. Key <c>memberships</c>.</summary>
    public required int Memberships { get; init; }

    /// <summary>The length of each group's message history, 1-10,000. Key <c>keepMessages</c>.</summary>
    public required int KeepMessages { get; init; }

    /// <summary>Bytes of memory for the message history of all groups, less than 2 GiB. Key <c>keepMemory</c>.</summary>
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
        KeepMemory = reader.MemorySize("keepMemory", 0, int.MaxValue),
        ResendTimeout = reader.Time("resendTimeout", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
        ResendMemory = reader.MemorySize("resendMemory", 0, 1 << 30),
        CloseOnGap = reader.OnOff("closeOnGap"),
    });
}

/// <summary>Where the handler runs: <c>worker.execution</c>.</summary>
internal enum HandlerExecution
{
    /// <summary>
    /// On the event loop if the handler declares that it does not block for the message; otherwise on a worker thread.
    /// </summary>
    Auto,

    /// <summary>Always on a worker thread.</summary>
    Threads,
}
