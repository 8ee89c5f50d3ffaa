namespace ClusterActors.Core;

/// <summary>
/// The execution context of one of our threads. Restoring it after a call into user code discards the
/// <see cref="AsyncLocal{T}"/> values that the call has set: tenant, culture, principal, activity and others.
/// </summary>
internal readonly struct SavedContext(ExecutionContext? context)
{
    public static SavedContext Capture() => new(ExecutionContext.Capture());

    public void Restore()
    {
        if (context is not null)
            ExecutionContext.Restore(context);
    }
}
