using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms;

/// <summary>The options of all rooms. Set them with <c>services.Configure&lt;RoomOptions&gt;(...)</c>, the same on every worker.</summary>
public sealed class RoomOptions
{
    private static readonly TimeSpan DebuggerCallTimeout = TimeSpan.FromMinutes(30);

    /// <summary>How long a call may take, including the wait for a failover; 100 ms to 10 minutes. The default is 30 seconds.</summary>
    /// <remarks>A call that starts while a debugger is attached may take 30 minutes instead, so that it survives a breakpoint.</remarks>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a room without subscribers stays in memory after its last call or alarm; 100 ms to 30 days. The default is 2 minutes.</summary>
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>Whether a worker that nears its memory limit stops idle rooms early, and then refuses new watches and rooms. The default is true.</summary>
    /// <remarks>Turn it off only if your application deliberately keeps more than five sixths of its container or heap in use.</remarks>
    public bool ProtectMemory { get; set; } = true;

    /// <summary>How long a room remembers a key of <c>CallOnceAsync</c> after its call; 1 second to 1 day. The default is 10 minutes.</summary>
    /// <remarks>A client must stop repeating a call well before that. <c>command</c> and <c>CommandAsync</c> stop after 2 minutes by default.</remarks>
    public TimeSpan KeyLifetime { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>How many calls may wait for one room, 1 to 10,000. The default is 1,000.</summary>
    public int MailboxSize { get; set; } = 1000;

    /// <summary>The maximum size of a call, reply, history entry or job input as JSON, 1 to 100,000 bytes. The default is 64 KiB.</summary>
    public int MaxCallBytes { get; set; } = 64 * 1024;

    /// <summary>The maximum size of a room's state or view as JSON, 1 byte to 512 KiB. The default is 512 KiB.</summary>
    /// <remarks>A view may always have <see cref="MaxCallBytes"/>.</remarks>
    public int MaxStateBytes { get; set; } = 512 * 1024;

    /// <summary>The maximum size of all tables of a room together, 1 byte to 1 GiB. The default is 64 MiB.</summary>
    /// <remarks>
    /// A row counts with its JSON, its key, the name of its table and about 40 bytes. A room above the limit still loads, and can shrink.
    /// A running room needs about three times the size of its tables in memory.
    /// </remarks>
    public int MaxTableBytes { get; set; } = 64 << 20;

    /// <summary>How many streams, such as watches, one hub connection may have open, at least 1. The default is 2,000.</summary>
    /// <remarks>A further stream is refused with the code <c>too-many</c>.</remarks>
    public int MaxStreamsPerConnection { get; set; } = 2000;

    /// <summary>How often a one-way call may fail in its target before it is set aside, at least 1. The default is 10, which takes about 9 minutes.</summary>
    /// <remarks>
    /// Attempts that do not reach the target are not counted. A call that is refused, or whose retry makes different calls to other rooms, is set
    /// aside immediately. With <see cref="int.MaxValue"/>, later calls wait for any other one. With any other value, a call whose handler has
    /// changed other rooms is set aside before <see cref="KeyLifetime"/> ends, even with attempts left. Without a limit, a call that keeps killing its
    /// process stops running, but is not set aside, so it blocks later calls to its target.
    /// </remarks>
    public int MaxSendAttempts { get; set; } = 10;

    /// <summary>How often a job may fail before it is set aside, at least 1. The default is 5, with 15 seconds of pauses.</summary>
    /// <remarks><see cref="JobOptions"/> overrides it for one type of job.</remarks>
    public int MaxJobFailures { get; set; } = 5;

    /// <summary>How many jobs run on one worker at a time, at least 1. The others wait. The default is 256.</summary>
    /// <remarks>A type of job that runs none may start one beyond this limit. The runs of schedules do not count.</remarks>
    public int MaxRunningJobs { get; set; } = 256;

    /// <summary>Serializes state, calls and replies. The default is a copy of <see cref="JsonSerializerOptions.Web"/>.</summary>
    /// <remarks>
    /// Rooms add fields, private setters, get-only properties and derived types to these options. A saved state keeps its names when you change
    /// the naming policy. To shape what clients receive, set <see cref="PublishJson"/> or the hubs' options instead.
    /// <para>
    /// Do not remove a custom naming policy, because the states that were saved with it become unreadable. Converters also apply to views and
    /// published values, unless you set <c>PublishJson</c>.
    /// </para>
    /// <para>
    /// JSON for your code and for a handler's clients has <c>&lt;</c>, <c>&gt;</c>, <c>&amp;</c> and <c>'</c> escaped, unless you set an encoder.
    /// These escapes count against the size of a message. A string with half of a surrogate pair fails the call or the save.
    /// </para>
    /// </remarks>
    public JsonSerializerOptions Json { get; set; } = new(JsonSerializerOptions.Web);

    /// <summary>Serializes published values and views. Only derived types are added to it. It has no effect on what is stored.</summary>
    /// <remarks>
    /// The default, <see langword="null"/>, stands for the options of the hubs' JSON protocol. Without hubs, or if you have changed
    /// <see cref="Json"/>, it stands for <see cref="Json"/>. Public fields are added to both. A MessagePack client gets a map with the JSON names.
    /// With any options, a member that a hub protocol hides is left out. See <see cref="IRoomView{TView}"/>.
    /// </remarks>
    public JsonSerializerOptions? PublishJson { get; set; }

    /// <summary>The options of the hubs' JSON protocol; <see langword="null"/> without hubs.</summary>
    internal JsonSerializerOptions? HubJson { get; set; }

    /// <summary>Hides what the hubs' protocols hide, in the contract of each type that a view or a published value contains.</summary>
    internal Action<JsonTypeInfo>? InspectPublished { get; set; }

    /// <summary>The limit for what starts now. A debugger can attach at any time.</summary>
    internal TimeSpan CurrentCallTimeout => Debugger.IsAttached ? DebuggerCallTimeout : CallTimeout;

    /// <summary>Returns one sentence for each invalid option.</summary>
    internal IEnumerable<string> Problems() => new[]
    {
        Check(nameof(CallTimeout), CallTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10)),
        Check(nameof(IdleTimeout), IdleTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(30)),
        Check(nameof(KeyLifetime), KeyLifetime, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
        Check(nameof(MailboxSize), MailboxSize, 1, 10_000),
        Check(nameof(MaxCallBytes), MaxCallBytes, 1, 100_000),
        Check(nameof(MaxStateBytes), MaxStateBytes, 1, 512 * 1024),
        Check(nameof(MaxTableBytes), MaxTableBytes, 1, 1 << 30),
        Check(nameof(MaxStreamsPerConnection), MaxStreamsPerConnection, 1, int.MaxValue),
        Check(nameof(MaxSendAttempts), MaxSendAttempts, 1, int.MaxValue),
        Check(nameof(MaxJobFailures), MaxJobFailures, 1, int.MaxValue),
        Check(nameof(MaxRunningJobs), MaxRunningJobs, 1, int.MaxValue),
        Json is null ? "RoomOptions.Json must not be null." : null,
    }.OfType<string>();

    private static string? Check<T>(string name, T value, T min, T max)
        where T : IComparable<T> =>
        value.CompareTo(min) < 0 || value.CompareTo(max) > 0
            ? FormattableString.Invariant($"RoomOptions.{name} is {value}; it must be from {min} to {max}.")
            : null;
}
