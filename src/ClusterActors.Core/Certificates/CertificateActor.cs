using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;

namespace ClusterActors.Core.Certificates;

/// <summary>
/// Polls the certificate files and applies renewed certificates to the client ports. If the files are unusable, the
/// current certificate stays in use. Warns before a certificate expires.
/// </summary>
internal sealed class CertificateActor : UntypedActor
{
    private sealed record Poll : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The problems and warnings that were seen for one certificate.</summary>
    private sealed class Watched(PortTls tls)
    {
        public PortTls Tls { get; } = tls;

        public string? Problem { get; set; }

        public bool IsLogged { get; set; }

        public TimeSpan? Warned { get; set; }
    }

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly ImmutableArray<Watched> _watched;
    private readonly TimeProvider _time;
    private ITimer? _timer;

    public CertificateActor(IReadOnlyList<PortTls> ports, TimeProvider time)
    {
        _watched = [.. ports.Select(each => new Watched(each))];
        _time = time;
    }

    public static Props Props(IReadOnlyList<PortTls> ports, TimeProvider time) => Akka.Actor.Props.Create(() => new CertificateActor(ports, time));

    protected override void PreStart()
    {
        foreach (var each in _watched)
        {
            _log.Info("Client ports use the TLS certificate of {Certificate}", each.Tls.Current.Description);
            WarnOfExpiry(each);
        }

        var self = Self;
        _timer = _time.CreateTimer(_ => self.Tell(new Poll(), ActorRefs.NoSender), null, Interval, Interval);
    }

    protected override void PostStop() => _timer?.Dispose();

    protected override void OnReceive(object message)
    {
        if (message is not Poll)
        {
            Unhandled(message);
            return;
        }

        foreach (var each in _watched)
        {
            Renew(each);
            WarnOfExpiry(each);
        }
    }

    private void Renew(Watched watched)
    {
        var problem = TryRenew(watched.Tls);

        // Certificate and key are written one after the other, so log a problem only if two polls in a row see it.
        if (problem is null || problem != watched.Problem)
        {
            (watched.Problem, watched.IsLogged) = (problem, false);
        }
        else if (!watched.IsLogged)
        {
            watched.IsLogged = true;
            _log.Warning(
                "The changed certificate files cannot be used, so clients still get the certificate of {Certificate}: {Problem}",
                watched.Tls.Current.Description,
                problem);
        }
    }

    /// <returns>The problem with the current files, or null.</returns>
    private string? TryRenew(PortTls tls)
    {
        try
        {
            var bytes = CertificateBytes.Read(tls.Settings);
            if (bytes.Fingerprint == tls.Current.Fingerprint)
                return null;
            var renewed = PortCertificate.Create(tls.Settings, bytes);
            if (renewed.End <= _time.GetUtcNow() && tls.Current.End > renewed.End)
                return $"{tls.Settings.Certificate}: the certificate of {renewed.Description}, has expired";
            tls.Current = renewed;
            _log.Info("New connections use the TLS certificate of {Certificate}", renewed.Description);
            foreach (var warning in renewed.Warnings)
                _log.Warning("{Warning}", warning);
            return null;
        }
        catch (CertificateException failure)
        {
            return $"{FileOf(tls.Settings, failure.Setting)}: {failure.Message}";
        }
    }

    private void WarnOfExpiry(Watched watched)
    {
        var (certificate, now) = (watched.Tls.Current, _time.GetUtcNow());
        var due = CertificateTerm.Warning(certificate.Certificate.NotBefore, certificate.End, now);
        if (due is { } time && time != watched.Warned)
        {
            if (time == TimeSpan.Zero)
                _log.Error(
                    "The certificate of {Certificate}, has expired, so clients refuse to connect. Put a new one into {File}",
                    certificate.Description,
                    watched.Tls.Settings.Certificate);
            else
                _log.Warning(
                    "The certificate of {Certificate}, expires in {Left}. Put a new one into {File}",
                    certificate.Description, CertificateTerm.Format(certificate.End - now), watched.Tls.Settings.Certificate);
        }

        watched.Warned = due;
    }

    private static string FileOf(PortTlsSettings settings, string setting) => setting switch
    {
        TlsSetting.Key when settings.Key.Length > 0 => settings.Key,
        TlsSetting.PasswordFile when settings.PasswordFile.Length > 0 => settings.PasswordFile,
        TlsSetting.ClientAuthorities => settings.ClientAuthorities,
        _ => settings.Certificate,
    };
}

/// <summary>Decides when to warn that a certificate expires.</summary>
internal static class CertificateTerm
{
    private static readonly ImmutableArray<TimeSpan> Warnings = [TimeSpan.Zero, TimeSpan.FromDays(1), TimeSpan.FromDays(7), TimeSpan.FromDays(30)];

    /// <summary>Returns the latest warning threshold that has been reached: zero after expiry, null if none.</summary>
    /// <remarks>No warning is due in the first half of the lifetime, because short-lived certificates are renewed late.</remarks>
    public static TimeSpan? Warning(DateTimeOffset begin, DateTimeOffset end, DateTimeOffset now)
    {
        foreach (var time in Warnings)
        {
            if (end - now <= time && time <= (end - begin) / 2)
                return time;
        }

        return null;
    }

    /// <summary>Formats a duration in days, or in hours if it is less than two days.</summary>
    public static string Format(TimeSpan left) =>
        left.TotalDays >= 2 ? FormattableString.Invariant($"{left.TotalDays:0} days") : FormattableString.Invariant($"{Math.Max(1, left.TotalHours):0} h");
}
