using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Rooms;

/// <summary>The states in which an operator sees a job.</summary>
internal enum JobState
{
    Running,
    Waiting,

    /// <summary>An attempt has failed, and the job pauses before the next.</summary>
    Failing,
    SetAside,
}

/// <summary>What an operator does to the jobs of a room, or to a schedule.</summary>
internal enum JobsOrder
{
    Cancel,
    Retry,
    Drop,
    Run,
    Pause,
    Resume,
}

/// <summary>
/// Action 81: lists the jobs and schedules of a fleet, or changes one of them (PROTOCOL.md section 4.20). The reply is
/// <see cref="JobsView"/>.
/// </summary>
internal sealed record JobsRequest : Message
{
    public const int Action = 81;
    public const int UsualCount = 50;
    public const int MaxCount = 500;
    public const string States = "running, waiting, failing or set-aside";

    private const string Orders = "cancel, retry, drop, run, pause or resume";
    private const int MaxKeyBytes = 1024;
    private const int MaxAfterBytes = 1024;
    private const int MaxOnceBytes = 128;

    /// <summary>Parameter <c>count</c>: how many jobs to list.</summary>
    public int Count { get; init; }

    /// <summary>Parameter <c>state</c>: lists only the jobs in this state.</summary>
    public JobState? State { get; init; }

    /// <summary>Parameter <c>after</c>: the <see cref="JobsView.Next"/> of the previous page.</summary>
    public string? After { get; init; }

    /// <summary>Parameter <c>schedules</c>: lists the schedules too.</summary>
    public bool ListsSchedules { get; init; }

    /// <summary>Parameter <c>order</c>: the change to make. Without it, the request only lists.</summary>
    public JobsOrder? Order { get; init; }

    /// <summary>Parameter <c>type</c>: the room type whose jobs are listed, or that of the room <see cref="Id"/>.</summary>
    public string? Type { get; init; }

    /// <summary>Parameter <c>id</c>: the room whose jobs are changed.</summary>
    public string? Id { get; init; }

    /// <summary>Parameter <c>key</c>: the <see cref="ListedJob.Key"/> or the name of one of its jobs. Without it, all are changed.</summary>
    public string? Key { get; init; }

    /// <summary>Parameter <c>schedule</c>: the name of the schedule that is changed.</summary>
    public string? Schedule { get; init; }

    /// <summary>Parameter <c>once</c>: the id of an order to run. A repeat with that id gets the first reply, and starts no run.</summary>
    public string? Once { get; init; }

    /// <summary>Parameter <c>by</c>: the caller's name for the audit log.</summary>
    public string? By { get; init; }

    /// <summary>What an order applies to, as in <c>invoice/7 send</c>.</summary>
    public string Subject => Schedule ?? $"{Type}/{Id} {Key ?? "--all"}";

    /// <summary>Returns why the request is invalid, or null.</summary>
    public string? WhyNot() => new RoomsRequest { Type = Type, Id = Id, By = By }.WhyNot() ?? this switch
    {
        { Type: { } type } when !RoomsRequest.HasTypeLetters(type) => RoomsRequest.TypeLetters,
        { Count: < 0 or > MaxCount } => $"count must be a whole number from 0 to {MaxCount}",
        { After: { } after } when !RoomsRequest.IsName(after, MaxAfterBytes) => "after must be the value of next in the previous page",
        { Key: { } key } when !RoomsRequest.IsName(key, MaxKeyBytes) => $"the key of a job must have 1 to {MaxKeyBytes} bytes and no control characters",
        { Schedule: { } name } when !RoomsRequest.IsName(name, RoomsRequest.MaxIdBytes) =>
            $"the name of a schedule must have 1 to {RoomsRequest.MaxIdBytes} bytes and no control characters",
        { Once: { } once } when !RoomsRequest.IsName(once, MaxOnceBytes) => $"the id of an order must have 1 to {MaxOnceBytes} bytes and no control characters",
        { Order: null } => (Id ?? Key ?? Schedule) is null ? null : "id, key and schedule need an order",
        { Order: JobsOrder.Run or JobsOrder.Pause or JobsOrder.Resume } =>
            Schedule is not null && (Type ?? Key) is null ? null : "run, pause and resume need a schedule, and exclude type, id and key",
        _ => Id is not null && Schedule is null ? null : "cancel, retry and drop need a room type and an id, and exclude schedule",
    };

    public static Message? Read(ref RequestReader given)
    {
        // A malformed text is replaced by one that WhyNot refuses.
        var request = new JobsRequest
        {
            Count = given.Int32("count", max: MaxCount) ?? 0,
            State = given.Word<JobState>("state", States),
            After = given.Text("after", notUtf8: ""),
            ListsSchedules = given.Flag("schedules") ?? false,
            Order = given.Word<JobsOrder>("order", Orders),
            Type = given.Text("type", notUtf8: ""),
            Id = given.Text("id", notUtf8: ""),
            Key = given.Text("key", notUtf8: ""),
            Schedule = given.Text("schedule", notUtf8: ""),
            Once = given.Text("once", notUtf8: ""),
            By = given.Name("by"),
        };
        return request.WhyNot() is { } wrong ? given.Refuse(wrong) : request;
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    public void Write(ParameterWriter parameters)
    {
        if (Count > 0)
            parameters.Add("count"u8, Count);
        if (State is { } state)
            parameters.Add("state"u8, WireNames.Of(state));
        parameters.AddIfAny("after"u8, After);
        if (ListsSchedules)
            parameters.Add("schedules"u8, "1");
        if (Order is { } order)
            parameters.Add("order"u8, WireNames.Of(order));
        parameters.AddIfAny("type"u8, Type);
        parameters.AddIfAny("id"u8, Id);
        parameters.AddIfAny("key"u8, Key);
        parameters.AddIfAny("schedule"u8, Schedule);
        parameters.AddIfAny("once"u8, Once);
        parameters.AddIfAny("by"u8, By);
    }
}
