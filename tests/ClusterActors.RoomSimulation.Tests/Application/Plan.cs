using ClusterActors.Rooms;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>How a <see cref="Plan"/> reaches its room.</summary>
internal enum Way
{
    /// <summary>A page's command.</summary>
    Command,

    /// <summary><c>CallAsync</c> from outside a room.</summary>
    Call,

    /// <summary><c>CallOnceAsync</c> from outside a room, repeated with its key.</summary>
    KeyedCall,

    /// <summary>A call that another room awaits.</summary>
    InnerCall,

    Send,
    Alarm,

    /// <summary>The call with which a job saves its result and stops itself.</summary>
    Job,
}

/// <summary>How one run of a <see cref="Plan"/> ends. "Late" is after its inner calls.</summary>
internal enum Verdict
{
    Saves,
    RefusesEarly,
    RefusesLate,
    ThrowsEarly,
    ThrowsLate,

    /// <summary>It changes nothing, and has a reply that is too large to store.</summary>
    Declines,

    /// <summary>Its reply is over the limit, so the room drops its changes.</summary>
    Overflows,
}

/// <summary>In which runs of its parent an inner call is made.</summary>
internal enum Occasion
{
    Always,

    /// <summary>Only before a late failure, as the release of a reservation.</summary>
    ToUndo,

    /// <summary>A query to its room decides between it and its <see cref="Plan.Alternative"/>.</summary>
    ByRead,

    /// <summary>It takes turns with its <see cref="Plan.Alternative"/>, as a target with a new id would.</summary>
    ByRun,

    /// <summary>It is the alternative of another call.</summary>
    Instead,
}

/// <summary>What one call, alarm or job does. It saves once, and can begin further plans, which is how a run mixes the features.</summary>
internal sealed class Plan(int id, Way way, RoomKey room, Plan? parent, long issuedAt)
{
    public int Id => id;

    public Way Way => way;

    public RoomKey Room => room;

    public Plan? Parent => parent;

    public long IssuedAt => issuedAt;

    /// <summary>The user who gives it; <see langword="null"/> for the server.</summary>
    public string? User { get; set; }

    public List<Plan> Children { get; } = [];

    /// <summary>How its first runs end. Any further run saves.</summary>
    public Queue<Verdict> Verdicts { get; } = [];

    /// <summary>In milliseconds: the delay of its alarm, or how long its job or its handler waits.</summary>
    public int Delay { get; set; }

    public int Appends { get; set; }

    /// <summary>The size of each entry that it appends.</summary>
    public int Padding { get; set; }

    /// <summary>Chooses an entry to edit; 0 for none.</summary>
    public int Edits { get; set; }

    /// <summary>Whether its edit is an erasure.</summary>
    public bool Erases { get; set; }

    /// <summary>The rows that it puts, with their sizes. A size of 0 removes the row, and the empty key all rows.</summary>
    public (string Key, int Padding)[] RowChanges { get; set; } = [];

    /// <summary>The user whose access it takes, or gives back.</summary>
    public string? Toggles { get; set; }

    public bool Deletes { get; set; }

    public bool Publishes { get; set; }

    /// <summary>Whether each run of its parent gives it another argument, as the time or a new id would.</summary>
    public bool Varies { get; set; }

    public Occasion Occasion { get; set; }

    /// <summary>The inner call that its parent may make instead. At most one of the two may take effect.</summary>
    public Plan? Alternative { get; set; }

    /// <summary>Whether a retry of its parent can fail because of it.</summary>
    public bool Diverges => Varies || Occasion is Occasion.ToUndo or Occasion.ByRun;

    /// <summary>Whether it is a command that must not create its room, as with <c>RoomIds.Existing</c>.</summary>
    public bool MustExist { get; set; }

    /// <summary>How often it has been made as an inner call.</summary>
    public int Calls { get; set; }

    /// <summary>How often its parent has chosen between it and its <see cref="Alternative"/>.</summary>
    public int Choices { get; set; }

    /// <summary>The size of its reply. A key stores the reply, so a large one moves the room's keys to a segment.</summary>
    public int ReplyPadding { get; set; }

    public bool Awaits => (Delay > 0 && way is not (Way.Alarm or Way.Job)) || Children.Exists(child => child.Way == Way.InnerCall);

    /// <summary>Its runs that have reached their save, whether or not that became durable.</summary>
    public List<Run> Runs { get; } = [];

    public bool WasRefused { get; set; }

    /// <summary>Whether one of its runs has thrown, or it was set aside.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Whether it is an alarm or a one-way call that was set aside with the warning that a retry repeats its inner calls.</summary>
    public bool WasRenewed { get; set; }

    /// <summary>Whether its caller has been told that nothing has happened.</summary>
    public bool WasDenied { get; set; }

    /// <summary>Whether its caller has got the reply of a run that has declined.</summary>
    public bool WasDeclined { get; set; }

    public IEnumerable<Plan> WithDescendants() => Children.SelectMany(child => child.WithDescendants()).Prepend(this);

    public override string ToString() => $"plan {id} ({way} to {room})";

    /// <summary>Describes it with all that it begins.</summary>
    public string Describe()
    {
        string?[] parts =
        [
            User is null ? null : $"by {User}",
            Verdicts.Count == 0 ? null : string.Join(" then ", Verdicts),
            Delay == 0 ? null : $"after {Delay} ms",
            Appends == 0 ? null : $"appends {Appends}",
            Edits == 0 ? null : Erases ? "erases" : "replaces",
            .. RowChanges.Select(change => change.Key.Length == 0 ? "clears" : $"{(change.Padding == 0 ? "removes" : "puts")} {change.Key}"),
            Toggles is null ? null : $"toggles the access of {Toggles}",
            Deletes ? "deletes" : null,
            Publishes ? "publishes" : null,
            Varies ? "varies" : null,
            Occasion == Occasion.Always ? null : $"{Occasion}",
            MustExist ? "needs an existing room" : null,
            ReplyPadding == 0 ? null : $"replies with {ReplyPadding} bytes",
            .. Children.Select(child => child.Describe()),
        ];
        return $"{this}{(parts.Any(part => part is not null) ? $" [{string.Join(", ", parts.OfType<string>())}]" : "")}";
    }
}
