using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace ClusterActors.Core.Telemetry;

/// <summary>Prepares the exceptions of the user's code for replies, logs and the dashboard.</summary>
internal static class ThrownExceptions
{
    /// <summary>Returns the exception, or a substitute with its stack trace if reading its text throws.</summary>
    /// <param name="thrown">The exception. Its class can override <see cref="Exception.Message"/> with any code.</param>
    /// <param name="thrower">What has thrown it, such as "The job".</param>
    public static Exception Readable(Exception thrown, string thrower)
    {
        try
        {
            _ = thrown.Message;
            _ = thrown.InnerException?.Message;
            _ = thrown.ToString();
            return thrown;
        }
        catch (Exception unreadable)
        {
            var problem = $"{thrower} has thrown {TypeNames.Of(thrown.GetType())}, whose text throws {TypeNames.Of(unreadable.GetType())}.";
            return ExceptionDispatchInfo.SetRemoteStackTrace(new InvalidOperationException(problem), new StackTrace(thrown, fNeedFileInfo: true).ToString());
        }
    }
}
