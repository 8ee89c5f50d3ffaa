using System.Collections.Concurrent;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Tests.Harness;

/// <summary>The rooms, jobs and schedule of an application whose bank is down. All instances of a test share one object, which also gets their logs.</summary>
public sealed class Invoicing : ILoggerProvider, ILogger
{
    /// <summary>The id of the room whose job is set aside.</summary>
    public const string Markup = "<b>x&y</b>";

    /// <summary>The message with which all work fails.</summary>
    public const string Error = "<i>No bank</i>\u001b[2J";

    private readonly ConcurrentQueue<string> _log = new();
    private volatile bool _isMended;

    public sealed record Print : IRoomCall;

    public sealed record Charge : IRoomCall;

    public sealed record Mail : IRoomCall;

    public sealed record Book : IRoomCall;

    public sealed record Post : IRoomCall;

    public sealed record Invoice;

    /// <summary>The work that has succeeded.</summary>
    public ConcurrentQueue<string> Done { get; } = new();

    /// <summary>Whether a run of the schedule lasts until it is cancelled.</summary>
    public bool BillingHangs { get; set; }

    /// <summary>Starts a job that runs for ever, a failing one, and a job and a one-way call that are set aside.</summary>
    public static async Task StartWorkAsync(IRooms rooms)
    {
        await rooms.Get<InvoiceRoom>("hung").CallAsync(new Print());
        await rooms.Get<InvoiceRoom>("unpaid").CallAsync(new Charge());
        await rooms.Get<InvoiceRoom>(Markup).CallAsync(new Mail());
        await rooms.Get<InvoiceRoom>("unbooked").CallAsync(new Book());
    }

    public IServiceCollection AddTo(IServiceCollection services) => services
        .AddSingleton(this)
        .AddSingleton<ILoggerProvider>(this)
        .Configure<RoomOptions>(options => options.MaxSendAttempts = 1)
        .AddRoom<InvoiceRoom>()
        .AddRoomJob<PrintJob>(job => job.MaxRunning = 1)
        .AddRoomJob<ChargeJob>(job => job.FirstRetryDelay = TimeSpan.FromHours(1))
        .AddRoomJob<MailJob>()
        .AddFleetSchedule<Billing>("0 0 29 2 *");

    public void Mend() => _isMended = true;

    public Task LogsAsync(string text) => Eventually.HoldsAsync(() => _log.Any(line => line.Contains(text, StringComparison.Ordinal)), $"the log has {text}");

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _log.Enqueue(formatter(state, exception));

    public void Dispose()
    {
    }

    private Task DoAsync(string work, bool isPermanent)
    {
        if (!_isMended)
            throw isPermanent ? new PermanentJobException(Error) : new IOException(Error);
        Done.Enqueue(work);
        return Task.CompletedTask;
    }

    [Room("invoice")]
    public sealed class InvoiceRoom(Invoicing app) : Room<Invoice>
    {
        public void Handle(Print call) => Jobs.Start("print", call);

        public void Handle(Charge call) => Jobs.Start("charge", call);

        public void Handle(Mail call) => Jobs.Start("mail", call);

        public void Handle(Book call) => Send<InvoiceRoom>("ledger", new Post());

        public Task HandleAsync(Post call) => app.DoAsync("post", isPermanent: false);

        protected override Invoice Initial() => new();
    }

    public sealed class PrintJob : IRoomJob<Print>
    {
        public Task RunAsync(Print input, RoomJobContext job, CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);
    }

    public sealed class ChargeJob(Invoicing app) : IRoomJob<Charge>
    {
        public Task RunAsync(Charge input, RoomJobContext job, CancellationToken cancel) => app.DoAsync("charge", isPermanent: false);
    }

    public sealed class MailJob(Invoicing app) : IRoomJob<Mail>
    {
        public Task RunAsync(Mail input, RoomJobContext job, CancellationToken cancel) => app.DoAsync("mail", isPermanent: true);
    }

    public sealed class Billing(Invoicing app) : IScheduledJob
    {
        public Task RunAsync(DateTimeOffset due, CancellationToken cancel) =>
            app.BillingHangs ? Task.Delay(Timeout.Infinite, cancel) : app.DoAsync("billing", isPermanent: true);
    }
}
