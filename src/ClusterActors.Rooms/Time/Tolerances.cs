namespace ClusterActors.Rooms.Time;

/// <summary>How late the parts of rooms may be, in milliseconds.</summary>
internal static class Tolerances
{
    /// <summary>How much the clocks of workers may differ. A request still runs this long after its deadline.</summary>
    public const long ClockSkew = 2000;

    /// <summary>How long a stopping room waits for its turn and its writes, and how long a cancelled turn may take to end.</summary>
    public const long GracePeriod = 5000;

    /// <summary>Whether a request with this deadline is refused.</summary>
    public static bool HasExpired(long deadline, long now) => now - ClockSkew > deadline;
}
