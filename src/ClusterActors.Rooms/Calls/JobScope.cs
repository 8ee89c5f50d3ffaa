namespace ClusterActors.Rooms.Calls;

/// <summary>Marks the code that an attempt of a job runs, so that its references to other rooms act for the server.</summary>
internal sealed class JobScope : IDisposable
{
    private static readonly AsyncLocal<JobScope?> Current = new();

    private volatile bool _isOver;

    /// <summary>Whether the calling code belongs to an attempt that is running. Work that an attempt has left behind does not.</summary>
    public static bool IsActive => Current.Value is { _isOver: false };

    /// <summary>Marks the rest of the calling asynchronous method.</summary>
    public static JobScope Enter() => Current.Value = new JobScope();

    public void Dispose() => _isOver = true;
}
