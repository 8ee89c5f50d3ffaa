using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Requests;

/// <summary>One attempt of a job.</summary>
/// <param name="Run">The <see cref="Job.Run"/>.</param>
/// <param name="Number">The <see cref="Job.Attempt"/>.</param>
internal readonly record struct JobAttempt(long Run, long Number)
{
    /// <summary>Its place in a <see cref="WireBody"/>.</summary>
    public (long, long) Numbers => (Run, Number);
}

/// <summary>What an <see cref="AttemptReport"/> says. The numbers are part of the wire format.</summary>
internal enum AttemptEvent
{
    /// <summary>It has ended because its room has moved or its worker is stopping.</summary>
    Released = 0,

    /// <summary>It has outlasted the job's probation, and is still running.</summary>
    Survived = 1,

    /// <summary>It has thrown a <see cref="PermanentJobException"/>.</summary>
    FailedPermanently = 2,
}

/// <summary>Tells a room about an attempt of its job. The names of all members are part of the wire format.</summary>
internal sealed record AttemptReport(long Run, long Attempt, AttemptEvent Event, string Error = "");
