using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Reloading;

namespace ClusterActors.Gateway.Hosting;

/// <summary>
/// Changes the settings of a running node. It reads the whole configuration on a <see cref="ReloadOrder"/>, and polls the files of
/// the secrets. It compares their content, because a timestamp does not change when a link on the path is swapped.
/// </summary>
internal sealed class ReloadActor : UntypedActor
{
    private sealed record Poll : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly GuardedCounter _reloads = NodeMetrics.Of(Context.System).Reloads;
    private readonly LiveSettings _live;
    private readonly TimeProvider _time;
    private SecretWatch _watch = SecretWatch.Initial;
    private ITimer? _timer;

    public ReloadActor(LiveSettings live, TimeProvider time)
    {
        _live = live;
        _time = time;
    }

    private NodeSettings Settings => _live.Current;

    public static Props Props(LiveSettings live, TimeProvider time) => Akka.Actor.Props.Create(() => new ReloadActor(live, time));

    protected override void PreStart()
    {
        if (Settings.Security.Secret is null)
            return;

        // Each poll starts the timer for the next one, so that two readings are always a whole interval apart.
        var self = Self;
        _timer = _time.CreateTimer(_ => self.Tell(new Poll(), ActorRefs.NoSender), null, PollInterval, Timeout.InfiniteTimeSpan);
    }

    protected override void PostStop() => _timer?.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Poll:
                try
                {
                    PollSecrets();
                }
                finally
                {
                    _timer!.Change(PollInterval, Timeout.InfiniteTimeSpan);
                }

                break;
            case ReloadOrder order:
                var result = Reload(order);
                if (!Sender.IsNobody() && !Sender.Equals(Context.System.DeadLetters))
                    Sender.Tell(result.ToReply());
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void PollSecrets()
    {
        var (before, known) = (Settings.Security, _watch.Problems);
        (_watch, var after) = _watch.Poll(before, pair => pair.ReadAgain());
        foreach (var (kind, problem) in _watch.Problems.Except(known))
        {
            Count(isDone: false);
            _log.Warning("The previous secrets of security.{Key} stay in use: {Problem}", kind.Key(), problem);
        }

        foreach (var kind in known.Keys.Except(_watch.Problems.Keys))
            _log.Info("The files of security.{Key} are usable again", kind.Key());
        if (ReferenceEquals(before, after))
            return;
        Apply(new LoadedConfiguration(Settings with { Security = after }, Settings.Source?.InUse.Akka ?? Akka.Configuration.Config.Empty));
        Count(isDone: true);
        _log.Info("Reloaded secrets: {Changes}", string.Join("; ", ReloadPlan.Differences(before, after)));
    }

    private ReloadResult Reload(ReloadOrder order)
    {
        var plan = Plan();
        if (!order.Request.IsDryRun)
        {
            if (plan.Errors.IsEmpty)
                Apply(plan.Next);
            Count(plan.Errors.IsEmpty);
            Log(plan, order);
            if (plan.Applied.Any(change => change.Key == ReloadPlan.LogLevelKey))
                LogLevels.Of(Context.System).Configure(Logging.LogLevelFor(plan.Next.Akka.GetString(ReloadPlan.LogLevelKey)));
        }

        return new ReloadResult(Settings.Node, plan.Applied, plan.NeedRestart, plan.Errors, Settings.Security.Fingerprints());
    }

    private ReloadPlan Plan()
    {
        var inUse = new LoadedConfiguration(Settings, Settings.Source?.InUse.Akka ?? Akka.Configuration.Config.Empty);
        if (Settings.Source is not { } source)
            return Failed("The settings of this node were created in code, so there is nothing to read again.");
        if (SecretKinds.All.Any(kind => Settings.Security.PairOf(kind) is { HasPipe: true }))
            return Failed("A secret of this node came from a pipe, which cannot be read again. Use a file, or restart the node.");
        try
        {
            return ReloadPlan.Of(inUse, source.Load());
        }
        catch (ConfigurationException failure)
        {
            return Failed([.. failure.Errors.Select(error => error.Sentence)]);
        }
        catch (Exception failure)
        {
            // The configuration providers of a .NET host can throw anything.
            return Failed($"The configuration cannot be read: {failure.Message} {failure.InnerException?.GetBaseException().Message}".TrimEnd());
        }

        ReloadPlan Failed(params string[] errors) => new(inUse, [], [], [.. errors]);
    }

    private void Apply(LoadedConfiguration next)
    {
        var before = Settings.Security;
        if (Settings.Source is { } source)
            source.InUse = next;
        _live.Replace(next.Settings);
        foreach (var warning in next.Settings.Security.Accepted().Except(before.Accepted()).Select(SecuritySettings.WhyNoSecret).OfType<string>())
            _log.Warning("{Warning}", warning);
    }

    private void Log(ReloadPlan plan, ReloadOrder order)
    {
        var by = order.Request.By ?? LinkAuthenticator.Anonymous;
        if (!plan.Errors.IsEmpty)
        {
            _log.Error("audit: reload by {By} from {From}: not done, nothing has changed: {Errors}", by, order.From, string.Join(' ', plan.Errors));
            return;
        }

        _log.Info("audit: reload by {By} from {From}: done, {Changes}", by, order.From, plan.Applied.IsEmpty ? "no change" : string.Join("; ", plan.Applied));
        if (!plan.NeedRestart.IsEmpty)
            _log.Warning("These changes need a restart: {Changes}", string.Join("; ", plan.NeedRestart));
    }

    private void Count(bool isDone) => _reloads.Add(1, new KeyValuePair<string, object?>("clusteractors.result", isDone ? "success" : "failure"));
}
