using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using Akka.Event;
using ClusterActors.Actors.Data;

namespace ClusterActors.Actors.Worker;

/// <summary>Logs what business code throws, and counts it. Safe to share.</summary>
/// <param name="log">Takes it.</param>
/// <param name="handler">Name of the handler's type.</param>
internal sealed class BusinessFailures(ILoggingAdapter log, string handler)
{
    // Types of exceptions that are told apart; all others are counted together, by the word that OpenTelemetry has for them.
    private const int MostTypes = 20;
    private const string Others = "_OTHER";

    private ImmutableDictionary<string, long> _byType = ImmutableDictionary.Create<string, long>(StringComparer.Ordinal);
    private long _count;
    private int _hasHeldLoop;

    /// <summary>Name of the handler's type.</summary>
    public string Handler => handler;

    /// <summary>How often business code has failed since the start, by the type of the exception.</summary>
    public ImmutableDictionary<string, long> ByType => Volatile.Read(ref _byType);

    /// <summary>How often business code has failed since the start.</summary>
    public long Count => Interlocked.Read(ref _count);

    /// <summary>It failed for a client, who is closed for it.</summary>
    public void Client(Exception failure, long client, IPEndPoint remote) => log.Error(
        failure, "Business code failed for client {Client} from {Remote}: the client is closed ({Handler}, failure {Count} since the start)",
        client, remote, handler, CountOne(failure));

    /// <summary>It failed when a client had gone.</summary>
    public void GoneClient(Exception failure, long client) => log.Error(
        failure, "Business code failed when client {Client} had gone ({Handler}, failure {Count} since the start)",
        client, handler, CountOne(failure));

    /// <summary>A scoped service failed when it was disposed after a call.</summary>
    public void Disposal(Exception failure, long client) => log.Error(
        failure, "A scoped service failed when it was disposed after a call for client {Client} ({Handler}, failure {Count} since the start)",
        client, handler, CountOne(failure));

    /// <summary>It failed at the end of a round of a reader-writer loop.</summary>
    public void Round(Exception failure) => log.Error(
        failure, "Business code failed at the end of a round; clients may wait for what it had gathered ({Handler}, failure {Count} since the start)",
        handler, CountOne(failure));

    /// <summary>It failed for content of another server.</summary>
    public void Exchange(Exception failure, string from) => log.Error(
        failure, "Business code failed for an exchange with {From} ({Handler}, failure {Count} since the start)",
        from, handler, CountOne(failure));

    /// <summary>It runs on a reader-writer and has held it for long. Said once: it will happen again.</summary>
    public void HeldLoop(TimeSpan time)
    {
        if (Interlocked.Exchange(ref _hasHeldLoop, 1) == 0)
            log.Warning(
                "Business code held a reader-writer for {Milliseconds} ms, while the other clients there waited: have it await what takes long, or run on worker threads with worker.execution = threads ({Handler}; this is said once)",
                (long)time.TotalMilliseconds, handler);
    }

    private long CountOne(Exception failure)
    {
        var type = failure.GetType().FullName!;
        ImmutableInterlocked.Update(
            ref _byType,
            static (types, type) =>
            {
                var counted = types.Count < MostTypes || types.ContainsKey(type) ? type : Others;
                return types.SetItem(counted, types.GetValueOrDefault(counted) + 1);
            },
            type);
        return Interlocked.Increment(ref _count);
    }
}
