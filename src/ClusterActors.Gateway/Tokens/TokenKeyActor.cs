using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Gateway.Tokens;

/// <summary>
/// Keeps the keys that verify tokens up to date. It polls their source, and refreshes them when a token has an unknown
/// key. If a load fails, the previous keys stay in use.
/// </summary>
internal sealed class TokenKeyActor : UntypedActor
{
    /// <summary>Asks for a refresh because no known key verifies a token.</summary>
    /// <param name="Tried">The keys that were tried. If a load has ended since, no further one is started.</param>
    /// <param name="Reply">Receives a task that completes when the load in flight ends. It is complete if there is none.</param>
    public sealed record Refresh(TokenKeyState Tried, TaskCompletionSource<Task> Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Poll : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Loaded(TokenKeySet Set) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>How often a file is read, and how often a failed fetch is retried.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>The shortest time between two refreshes that clients cause.</summary>
    public static readonly TimeSpan RefreshPause = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly GuardedCounter _loads = NodeMetrics.Of(Context.System).TokenKeyLoads;
    private readonly TokenKeyStore _store;
    private readonly TimeProvider _time;
    private readonly ITokenKeySource _source;
    private readonly string _location;
    private ITimer? _timer;
    private TaskCompletionSource? _loading;
    private long? _lastRefresh;
    private string _fingerprint;
    private string? _failure;

    public TokenKeyActor(TokenSettings settings, TokenKeyStore store, TimeProvider time)
    {
        var self = Self;
        (_store, _time, _location) = (store, time, KeyLocation.Display(settings.Keys));
        _source = KeyLocation.IsUrl(settings.Keys) ? new ProviderKeySource(settings, time, Report) : new FileKeySource(settings.Keys, Report);

        // The problems of the file that was read with the configuration are logged at start.
        _fingerprint = settings.FileKeys?.Fingerprint ?? "";

        void Report(TokenKeySet set) => self.Tell(new Loaded(set), ActorRefs.NoSender);
    }

    public static Props Props(TokenSettings settings, TokenKeyStore store, TimeProvider time) =>
        Akka.Actor.Props.Create(() => new TokenKeyActor(settings, store, time));

    protected override void PreStart()
    {
        var self = Self;
        _timer = _time.CreateTimer(_ => self.Tell(new Poll(), ActorRefs.NoSender), null, PollInterval, PollInterval);
        _loading = NewLoad();
        _source.Poll();
    }

    protected override void PostStop()
    {
        _timer?.Dispose();
        _source.Dispose();
        _loading?.SetResult();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Poll:
                _source.Poll();
                break;
            case Refresh refresh:
                if (ReferenceEquals(refresh.Tried, _store.Current))
                    StartRefresh();
                refresh.Reply.SetResult(_loading?.Task ?? Task.CompletedTask);
                break;
            case Loaded loaded:
                Apply(loaded.Set);
                _loading?.SetResult();
                _loading = null;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static TaskCompletionSource NewLoad() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void StartRefresh()
    {
        var isFirstLoad = _loading is not null && _lastRefresh is null;
        if (isFirstLoad || (_lastRefresh is { } last && _time.GetElapsedTime(last) < RefreshPause))
            return;
        _lastRefresh = _time.GetTimestamp();
        _loading ??= NewLoad();
        _source.Refresh();
    }

    private void Apply(TokenKeySet set)
    {
        _loads.Add(1, new KeyValuePair<string, object?>("clusteractors.result", set.Keys.IsEmpty ? "failure" : "success"));
        if (set.Keys.IsEmpty)
        {
            _store.Current = _store.Current with { LastLoadFailed = true };
            LogFailure(string.Join("; ", set.Problems));
            return;
        }

        _store.Current = new TokenKeyState(set.Keys, LastLoadFailed: false);
        if (set.Fingerprint != _fingerprint || _failure is not null)
        {
            _log.Info("Loaded {Count} token keys from {Location}", set.Keys.Length, _location);
            foreach (var problem in set.Problems)
                _log.Warning("Token keys from {Location}: {Problem}", _location, problem);
        }

        (_fingerprint, _failure) = (set.Fingerprint, null);
    }

    private void LogFailure(string failure)
    {
        if (failure == _failure)
            return;
        _failure = failure;
        if (_store.Current.Keys.IsEmpty)
            _log.Error("Cannot load token keys from {Location}, so clients are refused until a retry succeeds: {Problem}", _location, failure);
        else
            _log.Warning("Cannot load token keys from {Location}, so the previous keys stay in use: {Problem}", _location, failure);
    }
}

/// <summary>Holds the current keys. <see cref="TokenKeyActor"/> writes them, and any thread may read them.</summary>
/// <param name="initial">The keys to use until the first load has ended.</param>
internal sealed class TokenKeyStore(ImmutableArray<SecurityKey> initial)
{
    private volatile TokenKeyState _current = new(initial, LastLoadFailed: false);

    /// <summary>The current keys.</summary>
    public TokenKeyState Current
    {
        get => _current;
        set => _current = value;
    }
}

/// <summary>The keys in use.</summary>
/// <param name="Keys">The keys of the last successful load; none if there has not been one.</param>
/// <param name="LastLoadFailed">Whether the keys may be out of date.</param>
internal sealed record TokenKeyState(ImmutableArray<SecurityKey> Keys, bool LastLoadFailed);

/// <summary>A place that keys come from. It reports the result of each load to a callback.</summary>
internal interface ITokenKeySource : IDisposable
{
    /// <summary>Starts a load if one is due.</summary>
    void Poll();

    /// <summary>Starts a load now, unless one is in flight.</summary>
    void Refresh();
}

/// <summary>Reads the whole file each time, because its timestamp does not change when a link on its path is swapped.</summary>
internal sealed class FileKeySource(string path, Action<TokenKeySet> report) : ITokenKeySource
{
    /// <inheritdoc/>
    public void Poll() => report(TokenKeyReader.ReadFile(path));

    /// <inheritdoc/>
    public void Refresh() => Poll();

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
