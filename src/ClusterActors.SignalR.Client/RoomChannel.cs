using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Carries the calls and streams of room objects. It begins each connection with a hello, and sends nothing before the reply. Thread-safe.</summary>
/// <remarks>An instance of version 0.17 refuses the hello. The program owns the connection, so only its next one is asked again.</remarks>
internal sealed class RoomChannel(HubConnection connection) : ICommandChannel
{
    /// <summary>The hello of one connection.</summary>
    /// <param name="lifetime">Completes when that connection has ended.</param>
    private sealed class Session(Task lifetime)
    {
        public Task Lifetime => lifetime;

        /// <summary>Completes when one of the other members is set, or the connection has ended.</summary>
        public TaskCompletionSource Answered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public HubLimits? Limits { get; set; }

        public AttemptFailure.Refusal? Refusal { get; set; }
    }

    private static readonly AttemptFailure.Refusal NoRoomHub = new("The server offers no rooms at this address, or is older than this client.", "not-offered");
    private static readonly AttemptFailure.Refusal OtherProtocol = new("GetRoom needs SignalR's default JSON protocol on the connection.", "not-offered");
    private static readonly AttemptFailure.Refusal Unreadable = new("The server cannot read this call.", "invalid-argument");
    private static readonly AttemptFailure.Refusal TooLarge = new("This is too large to send.", "too-large") { HasProof = true };

    // SignalR writes its messages with this encoder, whatever its options are.
    private static readonly JsonSerializerOptions LikeSignalR = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly ConnectionMonitor _monitor = ConnectionMonitor.Of(connection);
    private readonly ConnectionUser _user = ConnectionUser.Of(connection);
    private readonly Lock _gate = new();
    private readonly HashSet<StreamSource> _queries = new(ReferenceEqualityComparer.Instance);
    private Session? _session;
    private volatile int _maxInFlight = 1;

    public bool IsConnected => GetSession()?.Limits is not null;

    public int MaxInFlight => _maxInFlight;

    public AttemptFailure.Refusal? Refusal => GetSession()?.Refusal;

    public void ThrowIfDisposed() => _monitor.ThrowIfDisposed();

    public Task PauseAsync() => PauseAsync(CancellationToken.None);

    public Task<string> GetUserTagAsync() => _user.GetTagAsync();

    // The input is JSON already.
    public Task<Exception?> FindProblemAsync(object?[] args, CancellationToken cancel) => Task.FromResult<Exception?>(null);

    public async Task<object?> InvokeAsync(string method, Type resultType, object?[] args)
    {
        if (GetSession() is not { Limits: { } limits } session)
            throw new AttemptException(new AttemptFailure.NoOutcome { HasProof = true }, ConnectionLost().Message);
        if (IsTooLarge(args[..^1], limits))
            throw new AttemptException(TooLarge, TooLarge.Reason);

        JsonElement reply;
        try
        {
            var invocation = connection.InvokeCoreAsync(RoomWire.Call, resultType, args);

            // If the connection has been replaced meanwhile, the call has gone to one without a hello, whose replies have another form.
            var mayHaveStrayed = session.Lifetime.IsCompleted;
            var result = await invocation.ConfigureAwait(false);
            reply = mayHaveStrayed ? throw ConnectionLost() : (JsonElement)result!;
        }
        catch (Exception failure)
        {
            var refusal = RoomWire.NotInvoked(failure, Unreadable);
            throw new AttemptException(refusal ?? (AttemptFailure)new AttemptFailure.NoOutcome(), failure.Message, failure);
        }

        return RoomWire.FailureOf(reply) is { } failed ? throw failed : reply;
    }

    /// <summary>Returns the items of one stream, and throws the error in its last item.</summary>
    public async IAsyncEnumerable<object?> StreamAsync(StreamSource source, object?[] args, [EnumeratorCancellation] CancellationToken close)
    {
        Session? session;
        while ((session = GetSession())?.Limits is null)
        {
            if (session?.Refusal is { } refusal)
                throw new StreamException(refusal.Reason, refusal.Code!) { IsRefusal = true };
            if (connection.State != HubConnectionState.Connected)
                throw ConnectionLost();
            await PauseAsync(close).ConfigureAwait(false);
            close.ThrowIfCancellationRequested();
        }

        if (source.Method == RoomWire.Query)
            Admit(source, session.Limits);
        await foreach (var item in connection.StreamAsyncCore<JsonElement>(source.Method, args, close).ConfigureAwait(false))
        {
            if (session.Lifetime.IsCompleted)
                throw ConnectionLost();
            yield return RoomWire.ErrorOf(item) is { } error ? throw error : item;
        }
    }

    /// <summary>Frees the place of a watched query, which it has kept through its failures and reconnects.</summary>
    public void Release(StreamSource query)
    {
        lock (_gate)
            _queries.Remove(query);
    }

    // SignalR closes a connection at a message that is too large.
    private static bool IsTooLarge(object?[] args, HubLimits limits) => JsonSerializer.SerializeToUtf8Bytes(args, LikeSignalR).Length > limits.MaxCallBytes;

    // A stream does not report this type, because the connection has its own status.
    private static OperationCanceledException ConnectionLost() => new("The connection is lost.");

    /// <summary>Gives a query a place, or fails its stream here, so that its retries cost the server nothing.</summary>
    private void Admit(StreamSource query, HubLimits limits)
    {
        if (IsTooLarge(query.Args, limits))
            throw new StreamException(TooLarge.Reason, TooLarge.Code!) { IsRefusal = true };
        lock (_gate)
        {
            if (!_queries.Contains(query) && _queries.Count >= limits.MaxQueries)
                throw new StreamException($"This connection watches {limits.MaxQueries} queries, which is the limit. End one first.", "overloaded");
            _queries.Add(query);
        }
    }

    /// <summary>Returns the session of the present connection, and sends its hello if that is due.</summary>
    private Session? GetSession()
    {
        Session session;
        var lifetime = _user.GetLifetime();
        lock (_gate)
        {
            if (lifetime is not { IsCompleted: false })
                return null;
            if (_session?.Lifetime == lifetime)
                return _session;
            _session = session = new(lifetime);
        }

        _ = GreetAsync(session);
        return session;
    }

    private async Task GreetAsync(Session session)
    {
        for (var failures = 0; !session.Lifetime.IsCompleted && !await TryGreetAsync(session).ConfigureAwait(false); failures++)
            await Task.Delay(RetryForever.DelayAfter(failures)).ConfigureAwait(false);
        session.Answered.SetResult();
    }

    private async Task<bool> TryGreetAsync(Session session)
    {
        try
        {
            if (await connection.InvokeCoreAsync(RoomWire.Hello, typeof(object), []).ConfigureAwait(false) is JsonElement reply)
            {
                var limits = RoomWire.ReadHello(reply);
                _maxInFlight = limits.MaxCalls;
                session.Limits = limits;
            }
            else
            {
                session.Refusal = OtherProtocol;
            }

            return true;
        }
        catch (Exception failure)
        {
            session.Refusal = RoomWire.NotInvoked(failure, NoRoomHub);
            return session.Refusal is not null;
        }
    }

    /// <summary>Waits until the next step of the greeting has ended, or else as for a connection that is down.</summary>
    private Task PauseAsync(CancellationToken cancel)
    {
        var pause = _monitor.PauseAsync(cancel);
        return GetSession() switch
        {
            { Refusal: null } session => Task.WhenAny(pause, session.Answered.Task),
            null when _user.GetTagAsync() is { IsCompleted: false } tag => Task.WhenAny(pause, tag),
            _ => pause,
        };
    }
}
