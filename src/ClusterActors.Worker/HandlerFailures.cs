using System.Collections.Immutable;
using System.Net;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Worker;

/// <summary>Logs and counts the exceptions of a handler. Thread-safe.</summary>
internal sealed class HandlerFailures(ILoggingAdapter log, string handler)
{
    // Further exception types are counted together, under OpenTelemetry's name for them.
    private const int MaxTypes = 20;
    private const string Others = "_OTHER";

    private ImmutableDictionary<string, long> _byType = ImmutableDictionary.Create<string, long>(StringComparer.Ordinal);
    private long _count;
    private int _hasBlockedLoop;

    /// <summary>Name of the handler's type.</summary>
    public string Handler => handler;

    /// <summary>Set if the handler's service container could not be built.</summary>
    public FailedServices? FailedServices { get; init; }

    /// <summary>Learns of last calls that fail while the node stops.</summary>
    public StopProgress? Stop { get; init; }

    /// <summary>Handler failures since the start, by exception type.</summary>
    public ImmutableDictionary<string, long> ByType => Volatile.Read(ref _byType);

    /// <summary>Handler failures since the start.</summary>
    public long Count => Interlocked.Read(ref _count);

    /// <summary>Records a failed call for a client, which is then disconnected.</summary>
    public void Client(Exception failure, long client, IPEndPoint remote) => log.Error(
        failure, "The handler failed for client {Client} from {Remote}: the client is closed ({Handler}, failure {Count} since the start)",
        client, remote, handler, CountOne(failure));

    /// <summary>Records a failure after the client has disconnected.</summary>
    public void DisconnectedClient(Exception failure, long client) => log.Error(
        failure, "The handler failed after client {Client} disconnected ({Handler}, failure {Count} since the start)",
        client, handler, CountOne(failure));

    /// <summary>Records a failure of the call that reports a disconnect, in which handlers save their client's state.</summary>
    public void LastCall(Exception failure, long client)
    {
        DisconnectedClient(failure, client);
        Stop?.NoteLoss("the handler's last call for a client has failed");
    }

    /// <summary>A scoped service failed when it was disposed after a call.</summary>
    public void Disposal(Exception failure, long client) => log.Error(
        failure, "A scoped service failed when it was disposed after a call for client {Client} ({Handler}, failure {Count} since the start)",
        client, handler, CountOne(failure));

    /// <summary>Records a failure at the end of an event loop round.</summary>
    public void Round(Exception failure) => log.Error(
        failure, "The handler failed at the end of an event loop round; its batched replies may be missing ({Handler}, failure {Count} since the start)",
        handler, CountOne(failure));

    /// <summary>Records a failure for a message from another server.</summary>
    public void Exchange(Exception failure, string from) => log.Error(
        failure, "The handler failed for an exchange with {From} ({Handler}, failure {Count} since the start)",
        from, handler, CountOne(failure));

    /// <summary>Applies an encoder, if there is one. Returns null if it fails.</summary>
    public ExchangeMessage? Encode(IMessageEncoder? encoder, ExchangeMessage message, string? group, IClient? recipient)
    {
        try
        {
            return encoder is null ? message : encoder.Encode(message, group, recipient);
        }
        catch (Exception failure)
        {
            Encoder(failure);
            return null;
        }
    }

    /// <summary>Records a failure of an <see cref="IMessageEncoder"/>.</summary>
    public void Encoder(Exception failure) => log.Error(
        failure, "A message encoder failed, so its clients miss a message ({Handler}, failure {Count} since the start)", handler, CountOne(failure));

    /// <summary>Warns that the handler has blocked an event loop. Logged only once, because it will recur.</summary>
    public void BlockedLoop(TimeSpan time)
    {
        if (Interlocked.Exchange(ref _hasBlockedLoop, 1) == 0)
            log.Warning(
                "The handler blocked an event loop and its other clients for {Milliseconds} ms. "
                    + "Await slow operations, or set worker.execution = threads ({Handler}; logged only once)",
                (long)time.TotalMilliseconds, handler);
    }

    private long CountOne(Exception failure)
    {
        FailedServices?.OnHandlerFailed(failure);
        var type = failure.GetType().FullName!;
        ImmutableInterlocked.Update(
            ref _byType,
            static (types, type) =>
            {
                var counted = types.Count < MaxTypes || types.ContainsKey(type) ? type : Others;
                return types.SetItem(counted, types.GetValueOrDefault(counted) + 1);
            },
            type);
        return Interlocked.Increment(ref _count);
    }
}
