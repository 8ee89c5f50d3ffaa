using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ClusterActors.Client;
using ClusterActors.Client.Tests;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Tests.Operator.Backups.Files;

/// <summary>A manager and workers on loopback ports, whose failures a test can place at an exact request.</summary>
internal sealed class MockFleet : IAsyncDisposable
{
    private const int MaxUnconfirmedBytes = 8 * 1024 * 1024;

    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _pong = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentBag<Task> _running = [];
    private readonly ConcurrentQueue<(string Node, ServerAddress Address)> _workers = new();

    public MockFleet() => Manager = Listen("manager");

    public ServerAddress Manager { get; }

    /// <summary>Whether the manager's view announces the view of the data.</summary>
    public bool HasDataView { get; init; }

    /// <summary>Whether the workers refuse links for lack of a secret.</summary>
    public bool NeedsSecret { get; set; }

    public IReadOnlyList<StoreView> Partitions { get; set; } = [];

    public IReadOnlyList<StoreView> LocalStores { get; set; } = [];

    /// <summary>The callers of the backups that were recorded.</summary>
    public ConcurrentQueue<string?> Recorded { get; } = new();

    /// <summary>Returns the page of a worker's store after a key. It throws <see cref="IOException"/> to drop the link.</summary>
    public Func<string, string, string, ReadOnlyMemory<byte>> Page { get; set; } = (_, _, _) => default;

    /// <summary>Returns why a partition refuses a pause or its end, or null.</summary>
    public Func<string, BackupMessage, string?> Pausing { get; set; } = (_, _) => null;

    /// <summary>A partition whose worker pings the link after the pause. No other partition sends entries until it has the pong.</summary>
    public string? PingedPartition { get; set; }

    /// <summary>Returns a worker's reply at the end of an import.</summary>
    public Func<string, Reply> Refresh { get; set; } = _ => Reply.Done();

    /// <summary>Returns a worker's reply to a request to hold its rooms.</summary>
    public Func<string, HoldRequest, Reply> Hold { get; set; } = (_, _) => Reply.Done();

    /// <summary>Returns whether all workers have had time to report to the leader.</summary>
    public Func<bool> IsSettled { get; set; } = () => true;

    /// <summary>The fleet store.</summary>
    public ConcurrentDictionary<string, (string Value, long LifetimeMs)> Entries { get; } = new();

    /// <summary>Wraps each request to the fleet store at a worker. It throws <see cref="IOException"/> to drop the link.</summary>
    public Func<string, StoreRequest, Func<StoreResponse>, StoreResponse> Intercept { get; set; } = (_, _, execute) => execute();

    /// <summary>Stands for Ctrl-C.</summary>
    public CancellationToken Interruption { get; set; }

    /// <summary>The workers that have gone, each with the live one that has its address now.</summary>
    public Dictionary<string, string> Replaced { get; } = [];

    public void AddWorker(string node) => _workers.Enqueue((node, Listen(node)));

    /// <summary>Runs a command against this fleet, with the real clock.</summary>
    public async Task<(int Code, string Output, string Errors)> RunAsync(params string[] arguments)
    {
        var captured = new CapturedConsole();
        var console = new CapturedConsole { Console = captured.Console with { Time = TimeProvider.System } };
        return (await console.RunAsync(Interruption, [.. arguments, "--manager", Manager.ToString(), "--timeout", "60"]), captured.Output, captured.Errors);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running);
        _end.Dispose();
    }

    private static async Task<byte[]> ReceiveAsync(ScriptedConnection connection)
    {
        var head = await connection.ReadAsync(2);
        var payload = await connection.ReadAsync(head[1] switch
        {
            126 => BinaryPrimitives.ReadUInt16BigEndian(await connection.ReadAsync(2)),
            127 => (int)BinaryPrimitives.ReadInt64BigEndian(await connection.ReadAsync(8)),
            _ => head[1],
        });
        return head[0] == 0x88 ? throw new IOException("closed") : payload;
    }

    private ServerAddress Listen(string node)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _running.Add(UntilClosedAsync(listener, async () =>
        {
            while (true)
            {
                var connection = new ScriptedConnection(await listener.AcceptSocketAsync(_end.Token), _end.Token);
                _running.Add(UntilClosedAsync(connection, () => ServeAsync(node, connection)));
            }
        }));
        return new ServerAddress("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);

        static async Task UntilClosedAsync(IDisposable socket, Func<Task> serve)
        {
            using var closed = socket;
            try
            {
                await serve();
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException)
            {
                // The peer or the test has ended the connection.
            }
        }
    }

    private async Task ServeAsync(string node, ScriptedConnection connection)
    {
        await connection.AcceptAsync();
        while (true)
        {
            Assert.True(MessageReader.TryRead(await ReceiveAsync(connection), out var request, out _));
            var reply = new ArrayBufferWriter<byte>();
            MessageWriter.Write(reply, Answer(node, request!) with { Seq = request!.Seq });
            await connection.SendAsync(ScriptedConnection.Frame(0x81, reply.WrittenSpan));
            if (request is BackupStreamRequest stream)
                await StreamAsync(node, stream.Origin, connection);
        }
    }

    private Reply Answer(string node, Message request)
    {
        if (request is InventoryRequest.RecordBackup backup)
            Recorded.Enqueue(backup.By);
        return request switch
        {
            Protocol.Activity.ActivityRequest => Reply.Failed(FailureCode.Unreachable, "this manager is outside the Akka.Cluster"),
            BackupStreamRequest when NeedsSecret => Reply.Failed(FailureCode.NotAuthorized, "use --secret-file"),
            RefreshRequest => Refresh(node),
            HoldRequest hold => Hold(node, hold),
            InventoryRequest.View => new DataView("manager")
            {
                IsSettled = IsSettled(),
                Partitions = Partitions,
                LocalStores = LocalStores,
                Workers =
                [
                    .. Replaced.Select(gone => new DataWorkerView(gone.Key) { Address = _workers.First(live => live.Node == gone.Value).Address.ToString() }),
                    .. _workers.Select(worker => new DataWorkerView(worker.Node) { Address = worker.Address.ToString(), IsLive = true }),
                ],
            }.ToReply(),
            ViewRequest => new ViewReply(_workers.Count, "manager", 1, "manager", [.. _workers.Select(worker => new ServerView(
                worker.Node, ServerState.Up, worker.Address.Host, worker.Address.Port, 1, 0, new ServerReport()))])
            {
                Holder = Manager.ToString(),
                HasDataView = HasDataView,
            }.ToReply(),
            _ => Reply.Done(),
        };
    }

    private async Task StreamAsync(string node, string origin, ScriptedConnection connection)
    {
        var sent = 0L;
        while (true)
        {
            Assert.Equal(ReadStatus.Done, new BackupMessageReader().Read(await ReceiveAsync(connection), out var message, out _));
            if (message is BackupMessage.FetchEntries fetch)
            {
                if (PingedPartition is not null)
                    await _pong.Task.WaitAsync(_end.Token);
                var page = Page(node, origin, Encoding.UTF8.GetString(fetch.After.Span));
                await SendAsync(new BackupMessage.Fetched(FetchKind.Entries, new EntryVersion(1, 1, 1), !page.IsEmpty, page));
                continue;
            }

            if (message is BackupMessage.Pause or BackupMessage.Resume)
            {
                await SendAsync(new BackupMessage.Paused(Pausing(origin, message)));
                if (message is BackupMessage.Resume && origin == PingedPartition)
                {
                    await connection.SendAsync(ScriptedConnection.Frame(0x89, "ping"u8));
                    Assert.Equal("ping"u8.ToArray(), await ReceiveAsync(connection));
                    _pong.SetResult();
                }

                continue;
            }

            // Responses are sent in reverse order, and reads are refused while too much is unconfirmed.
            var forwarded = (BackupMessage.Forwarded)message!;
            var items = new ArrayBufferWriter<byte>();
            foreach (var request in StoreCodec.ReadRequests(forwarded.Items)!.Reverse())
            {
                StoreCodec.Write(items, request.Operation == StoreOperation.Get && sent + items.WrittenCount - forwarded.Received > MaxUnconfirmedBytes
                    ? StoreResponse.Failed(request.Id, StoreStatus.Retry, "too much is unconfirmed")
                    : Intercept(node, request, () => Execute(request)));
            }

            sent += items.WrittenCount;
            if (items.WrittenCount > 0)
                await SendAsync(new BackupMessage.Forwarded(0, items.WrittenMemory));
        }

        Task SendAsync(BackupMessage message)
        {
            var frame = new ArrayBufferWriter<byte>();
            new BackupMessageWriter().Write(frame, message);
            return connection.SendAsync(frame.WrittenSpan.ToArray());
        }
    }

    private StoreResponse Execute(StoreRequest request)
    {
        var key = Encoding.UTF8.GetString(request.Key.Span);
        var exists = Entries.TryGetValue(key, out var entry);
        EntryVersion? version = exists ? new(1, 1, (uint)entry.Value.GetHashCode(StringComparison.Ordinal)) : null;
        if (request.Operation == StoreOperation.Get)
            return exists ? new(request.Id, StoreStatus.Done) { Value = Encoding.UTF8.GetBytes(entry.Value), Version = version } : new(request.Id, StoreStatus.NotFound);
        if (!request.Condition.Holds(version))
            return new(request.Id, StoreStatus.Conflict);
        Entries[key] = (Encoding.UTF8.GetString(request.Value.Span), request.LifetimeMs);
        return new(request.Id, StoreStatus.Done);
    }
}
