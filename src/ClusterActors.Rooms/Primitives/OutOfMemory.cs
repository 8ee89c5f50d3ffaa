namespace ClusterActors.Rooms.Primitives;

/// <summary>Recognizes a failed allocation, which says nothing about the call, the room or the data that it has hit.</summary>
internal static class OutOfMemory
{
    /// <summary>The message for the caller. It is a constant, because there may be no memory to build one.</summary>
    public const string Problem = "The instance has run out of memory. Try again later, or give it more memory or more instances.";

    /// <summary>Returns the failed allocation, also if a serializer, a driver or a task has wrapped it; otherwise <see langword="null"/>.</summary>
    public static OutOfMemoryException? In(Exception? failure) => failure switch
    {
        null => null,
        OutOfMemoryException found => found,
        AggregateException several => several.InnerExceptions.Select(In).FirstOrDefault(static found => found is not null),
        _ => In(failure.InnerException),
    };

    /// <summary>Whether a failed allocation has caused an exception.</summary>
    public static bool HasCaused(Exception failure) => In(failure) is not null;
}
