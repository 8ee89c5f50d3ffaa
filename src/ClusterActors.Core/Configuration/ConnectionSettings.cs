namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>connection</c>: the limits of each connection, on client ports and on the cluster port.</summary>
internal sealed record ConnectionSettings
{
    private const int KiB = 1024;
    private const int MiB = 1024 * KiB;
    private const int GiB = 1024 * MiB;

    /// <summary>The time limit for a handshake, 100 ms - 5 min (PROTOCOL.md section 1). Key <c>handshakeTimeout</c>.</summary>
    public required TimeSpan HandshakeTimeout { get; init; }

    /// <summary>Longest CshBBrain handshake in bytes, 128 - 64 KiB (PROTOCOL.md section 1). Key <c>maxHandshakeBytes</c>.</summary>
    public required int MaxHandshakeBytes { get; init; }

    /// <summary>Longest HTTP request head in bytes, 512 - 1 MiB (PROTOCOL.md section 7). Key <c>maxHttpHeadBytes</c>.</summary>
    public required int MaxHttpHeadBytes { get; init; }

    /// <summary>
    /// Longest message in bytes, 1 KiB - 1 GiB. A longer one causes close code 1009 (PROTOCOL.md section 2). Key
    /// <c>maxMessageBytes</c>.
    /// </summary>
    public required int MaxMessageBytes { get; init; }

    /// <summary>Whether WebSocket clients can negotiate compression (RFC 7692). Key <c>compression</c>, on or off.</summary>
    public bool Compression { get; init; }

    /// <summary>
    /// The idle time before a ping, 1 s - 1 d. It is capped at half of <see cref="IdleTimeout"/>, which also applies if this
    /// is <see langword="null"/>. Key <c>pingAfter</c>.
    /// </summary>
    public TimeSpan? PingAfter { get; init; }

    /// <summary>
    /// The idle time before a close, 1 s - 1 d; <see langword="null"/> disables closing and pings. Key <c>idleTimeout</c>.
    /// </summary>
    public required TimeSpan? IdleTimeout { get; init; }

    /// <summary>
    /// Pending output in bytes above which reading from a peer pauses, 4 KiB - 1 GiB. Key <c>outputHighWater</c>.
    /// </summary>
    public required int OutputHighWater { get; init; }

    /// <summary>
    /// Pending output in bytes above which a peer is disconnected, one message to 1 GiB. Key <c>outputLimit</c>.
    /// </summary>
    public required int OutputLimit { get; init; }

    /// <summary>
    /// Pending output of all peers in bytes above which the slowest are disconnected, <see cref="OutputLimit"/> - 2 GiB. 0
    /// derives it from the available memory. Key <c>totalOutputLimit</c>.
    /// </summary>
    public required int TotalOutputLimit { get; init; }

    /// <summary>
    /// Bytes of incomplete messages of all peers above which some are disconnected, twice <see cref="MaxMessageBytes"/> - 2
    /// GiB. 0 derives it from the available memory. Key <c>totalInputLimit</c>.
    /// </summary>
    public required int TotalInputLimit { get; init; }

    /// <summary>
    /// The time limit for a message, renewed for each MiB, 1 s - 1 d; <see langword="null"/> for none. Key <c>messageTimeout</c>.
    /// </summary>
    public required TimeSpan? MessageTimeout { get; init; }

    /// <summary>How long a peer may read none of its pending output, 100 ms - 1 h. Key <c>slowConsumerTimeout</c>.</summary>
    public required TimeSpan SlowConsumerTimeout { get; init; }

    /// <summary>Time a peer has to answer a close frame, 10 ms - 1 min (PROTOCOL.md section 2). Key <c>closeTimeout</c>.</summary>
    public required TimeSpan CloseTimeout { get; init; }

    /// <summary>The idle time before TCP keep-alive probes, 1 s - 1 d (RFC 1122 section 4.2.3.6). Key <c>keepAlive</c>.</summary>
    public required TimeSpan KeepAlive { get; init; }

    /// <summary>The listen backlog of each port, 1-65535. Key <c>backlog</c>.</summary>
    public required int Backlog { get; init; }

    /// <summary>The I/O engine. Key <c>engine</c>.</summary>
    public required ConnectionEngine Engine { get; init; }

    internal static ConnectionSettings Read(SettingsReader reader)
    {
        var settings = reader.Complete(new ConnectionSettings
        {
            HandshakeTimeout = reader.Time("handshakeTimeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(5)),
            MaxHandshakeBytes = reader.Size("maxHandshakeBytes", 128, 64 * KiB),
            MaxHttpHeadBytes = reader.Size("maxHttpHeadBytes", 512, MiB),
            MaxMessageBytes = reader.Size("maxMessageBytes", KiB, GiB),
            Compression = reader.OnOff("compression"),
            PingAfter = reader.TimeOrOff("pingAfter", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            IdleTimeout = reader.TimeOrOff("idleTimeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            OutputHighWater = reader.Size("outputHighWater", 4 * KiB, GiB),
            OutputLimit = reader.Size("outputLimit", 4 * KiB, GiB),
            TotalOutputLimit = reader.Size("totalOutputLimit", 0, int.MaxValue),
            TotalInputLimit = reader.Size("totalInputLimit", 0, int.MaxValue),
            MessageTimeout = reader.TimeOrOff("messageTimeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            SlowConsumerTimeout = reader.Time("slowConsumerTimeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
            CloseTimeout = reader.Time("closeTimeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1)),
            KeepAlive = reader.Time("keepAlive", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            Backlog = reader.Integer("backlog", 1, 65535),
            Engine = reader.Choice(
                "engine", ("auto", ConnectionEngine.Auto), ("epoll", ConnectionEngine.Epoll), ("sockets", ConnectionEngine.Sockets)),
        });

        if (settings.OutputHighWater > settings.OutputLimit)
        {
            reader.Refuse("outputHighWater", "it is above outputLimit", $"at most outputLimit, {SettingText.Of(settings.OutputLimit)}", "outputLimit");
        }

        if (settings.OutputLimit < settings.MaxMessageBytes)
        {
            reader.Refuse(
                "outputLimit",
                "one message could exceed it and close its receiver",
                $"at least maxMessageBytes, {SettingText.Of(settings.MaxMessageBytes)}",
                "maxMessageBytes");
        }

        if (settings.TotalOutputLimit > 0 && settings.TotalOutputLimit < settings.OutputLimit)
        {
            reader.Refuse("totalOutputLimit", "it is below outputLimit", $"0, or at least outputLimit, {SettingText.Of(settings.OutputLimit)}", "outputLimit");
        }

        if (settings.TotalInputLimit > 0 && settings.TotalInputLimit / 2 < settings.MaxMessageBytes)
        {
            reader.Refuse(
                "totalInputLimit",
                "one message could use more than half of it",
                $"0, or at least twice maxMessageBytes, {SettingText.Of(settings.MaxMessageBytes)}",
                "maxMessageBytes");
        }

        return settings;
    }
}

/// <summary>The I/O engine: <c>connection.engine</c>.</summary>
internal enum ConnectionEngine
{
    /// <summary>The fastest engine on this platform.</summary>
    Auto,

    /// <summary>Linux epoll.</summary>
    Epoll,

    /// <summary>.NET sockets, available on every platform.</summary>
    Sockets,
}

/// <summary>Section <c>links</c>: connections between servers, on the cluster port.</summary>
internal sealed record LinkSettings
{
    /// <summary>The delay before the first reconnect, 10 ms - 1 h. It doubles with each attempt. Key <c>redialMin</c>.</summary>
    public required TimeSpan RedialMin { get; init; }

    /// <summary>The longest delay between reconnects, <see cref="RedialMin"/> - 1 h. Key <c>redialMax</c>.</summary>
    public required TimeSpan RedialMax { get; init; }

    /// <summary>How long a manager may be silent before the node reconnects, 1 s - 1 h. Key <c>timeout</c>.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>The maximum number of links on the cluster port, 1-1,000,000. Key <c>maxCount</c>.</summary>
    public required int MaxCount { get; init; }

    internal static LinkSettings Read(SettingsReader reader)
    {
        var settings = reader.Complete(new LinkSettings
        {
            RedialMin = reader.Time("redialMin", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
            RedialMax = reader.Time("redialMax", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
            Timeout = reader.Time("timeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
            MaxCount = reader.Integer("maxCount", 1, 1_000_000),
        });

        if (settings.RedialMin > settings.RedialMax)
        {
            reader.Refuse("redialMin", "it is above redialMax", $"at most redialMax, {SettingText.Of(settings.RedialMax)}", "redialMax");
        }

        return settings;
    }
}
