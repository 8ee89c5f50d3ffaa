using System.Collections.Concurrent;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>The execution modes: one per dispatcher.</summary>
public enum Mode
{
    Inline,
    Blocking,
    Postponing,
    AsyncOnLoop,
    AsyncOnThreads,
}

/// <summary>A handler that a test scripts once and runs in any <see cref="Mode"/>.</summary>
internal sealed class DispatchScript
{
    private class SyncHandler(DispatchScript script, Mode mode) : IDeferringHandler, IClientGate
    {
        public bool NeverBlocks => mode is Mode.Inline or Mode.AsyncOnLoop or Mode.AsyncOnThreads;

        public bool PostponesWhatBlocks => mode == Mode.Postponing;

        public void OnSettled(IClient client)
        {
        }

        protected DispatchScript Script => script;

        public void Start(IBusinessHost host) => script.Host = host;

        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) =>
            ValueTask.FromResult(script.Admit?.Invoke() ?? ClientAdmission.Accept(request.Query.GetValueOrDefault("user")));

        public void OnConnected(IClient client)
        {
            script.Clients.Enqueue(client);
            script.Connected?.Invoke(client);
        }

        public void OnMessage(IClient client, in ClientMessage message)
        {
            script.Journal.Enqueue(message.Text);
            script.Message?.Invoke(client, message.Text);
        }

        public void OnDisconnected(IClient client)
        {
            script.Disconnected?.Invoke(client);
            script.Journal.Enqueue("disconnected");
        }
    }

    // It inherits the synchronous OnConnected and OnDisconnected, which must be called too.
    private sealed class AsyncHandler(DispatchScript script, Mode mode) : SyncHandler(script, mode), IAsyncBusinessHandler
    {
        // Not an async method: that would restore the execution context by itself.
        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            OnMessage(client, new ClientMessage(message.Kind, message.Bytes));
            return Script.MessageAsync?.Invoke(client, message.Text, cancellation) ?? default;
        }
    }

    public static TheoryData<Mode> AllModes => [.. Enum.GetValues<Mode>()];

    public static TheoryData<Mode> AsyncModes => [Mode.AsyncOnLoop, Mode.AsyncOnThreads];

    public Func<ClientAdmission>? Admit { get; init; }

    public Action<IClient>? Connected { get; set; }

    public Action<IClient, string>? Message { get; set; }

    /// <summary>Runs after <see cref="Message"/>, in the asynchronous modes only.</summary>
    public Func<IClient, string, CancellationToken, ValueTask>? MessageAsync { get; set; }

    public Action<IClient>? Disconnected { get; set; }

    public IBusinessHost Host { get; private set; } = null!;

    public ConcurrentQueue<IClient> Clients { get; } = new();

    /// <summary>The messages whose calls have begun, and "disconnected".</summary>
    public ConcurrentQueue<string> Journal { get; } = new();

    /// <summary>Starts a lone worker whose clients all share one event loop and one worker thread.</summary>
    public Task<TestNode> StartAsync(
        Mode mode, string hocon = "", Action<IServiceCollection>? services = null, FakeTimeProvider? time = null) => TestNode.StartAsync(
        $"clustersSwitch = 0, worker {{ readerWriters = 1, threads = 1, execution = {(mode == Mode.AsyncOnThreads ? "threads" : "auto")} }}\n{hocon}",
        mode is Mode.AsyncOnLoop or Mode.AsyncOnThreads ? new AsyncHandler(this, mode) : new SyncHandler(this, mode),
        time: time,
        services: services);

    public Task HasSeenAsync(string entry) => Eventually.HoldsAsync(() => Journal.Contains(entry), $"the handler has seen {entry}");
}
