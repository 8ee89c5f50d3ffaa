using System.CommandLine;
using System.Globalization;
using System.Net;
using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// The result of an export or import. <paramref name="Node"/> is the primary of the store <paramref name="Origin"/>.
/// </summary>
internal sealed record FileTransfer(string File, string Origin, string Node, long Count)
{
    /// <summary>The last log record that an export includes.</summary>
    public EntryVersion? Point { get; init; }

    /// <summary>The entries that an import skipped because they had expired.</summary>
    public long? Expired { get; init; }

    /// <summary>The entries that an import skipped because their keys existed.</summary>
    public long? Present { get; init; }
}

/// <summary>An export or import cannot continue. The message says why, and what to do.</summary>
internal sealed class TransferException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The fleet that an export reads or an import writes.</summary>
/// <param name="Managers">Its managers.</param>
/// <param name="Settings">Timeouts and credentials.</param>
/// <param name="Console">The clock and the operator's name.</param>
/// <param name="Wait">How long a store may be unavailable before the transfer fails.</param>
internal sealed record TransferFleet(ManagerClient Managers, ClientSettings Settings, OperatorConsole Console, TimeSpan Wait)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private const int MaxWaitSeconds = 86_400;

    public static Option<int> WaitOption() => new("--wait")
    {
        Description = "How long to wait for a partition or store that is unavailable, for example during a failover.",
        HelpName = "seconds",
        DefaultValueFactory = _ => 60,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || seconds > MaxWaitSeconds)
                result.AddError($"--wait '{text}' must be a whole number of seconds from 0 to {MaxWaitSeconds}.");
            return seconds;
        },
    };

    /// <summary>Whether an attempt that failed in this way can succeed later.</summary>
    public static bool IsTransient(FleetException failure) =>
        failure is not (RequestRefusedException { Code: FailureCode.NotAuthorized } or WorkerUnreachableException { Status: (int)HttpStatusCode.Forbidden });

    /// <summary>Returns the leader's view of all data.</summary>
    public Task<DataView> DataAsync(CancellationToken cancellation) => Managers.DataAsync(cancellation);

    /// <summary>Pauses before the next attempt. Returns false instead if <see cref="Wait"/> has passed since a timestamp.</summary>
    public async Task<bool> PauseAsync(long since, CancellationToken cancellation)
    {
        if (Console.Time.GetElapsedTime(since) >= Wait)
            return false;
        await Task.Delay(Pause, Console.Time, cancellation);
        return true;
    }
}

/// <summary>Handles the errors of export and import.</summary>
internal static class TransferErrors
{
    /// <summary>Runs the work, prints any error, and returns the exit code.</summary>
    public static async Task<int> RunAsync(OperatorConsole console, Func<Task<int>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or EntryFileException or TransferException)
        {
            return console.Fail(failure.Message.TrimEnd('.') + '.');
        }
    }
}

/// <summary>Shows the progress of long work: in place on a terminal, otherwise a line per 10 %, or every 10 seconds if the total is unknown.</summary>
internal sealed class TransferProgress(string title, Capabilities terminal, TimeProvider time, Action<string> show)
{
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(10);

    private string? _shown;
    private long _shownAt = time.GetTimestamp();

    /// <summary>Runs the work and shows its progress, unless the output is JSON.</summary>
    public static Task<T> FollowAsync<T>(OperatorConsole console, bool json, string title, Func<TransferProgress, Task<T>> work) =>
        console.FollowAsync(json, show => work(new TransferProgress(title, console.Out.Profile.Capabilities, console.Time, json ? _ => { } : show)));

    /// <summary>Shows how many entries are done.</summary>
    public void Show(long done, long all)
    {
        if (terminal.Ansi)
            Show(BackupNotes.Progress(done, all, terminal.Unicode));
        else if (all > 0 && BackupNotes.Percent(done, all) / 10 * 10 is > 0 and < 100 and var tenth)
            Show($"{tenth} %");
    }

    /// <summary>Shows how much is done of work whose total is unknown.</summary>
    public void ShowAmount(Func<string> words)
    {
        if (terminal.Ansi || time.GetElapsedTime(_shownAt) >= LineInterval)
            Show(words());
    }

    private void Show(string words)
    {
        if (words == _shown)
            return;
        _shown = words;
        _shownAt = time.GetTimestamp();
        show($"{title}: {words}");
    }
}
