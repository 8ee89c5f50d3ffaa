using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary><c>backup export FILE --origin NODE</c>: writes a snapshot of a store to a file.</summary>
internal static class ExportCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var file = new Argument<string>("FILE") { Description = "The file to write. It must not exist." };
        var origin = new Option<string?>("--origin")
        {
            Description = "Name of the store: the node id of its original worker, as shown by 'backup status'.",
            HelpName = "NODE",
            Required = true,
            CustomParser = result => CommandTarget.Parse(result, "--origin"),
        };
        var command = new Command("export", "Write a consistent snapshot of a store to a file. The store stays online.") { file, origin };
        options.AddTo(command);
        command.SetAction((parsed, cancellation) => FileWork.RunAsync(console, async () =>
        {
            var (path, name, json) = (parsed.GetRequiredValue(file), parsed.GetValue(origin)!, parsed.GetValue(options.Json));
            EntryFileWriter.CheckFree(path);
            await using var client = options.Client(parsed, console);
            var (primary, error) = PrimaryOf(await client.ViewAsync(cancellation), name);
            if (primary is null)
            {
                console.WriteError(error!);
                return ExitCodes.Failed;
            }

            var address = new ServerAddress(primary.Ip, primary.ClustersPort);
            await using var reader = await OriginReader.OpenAsync(address, name, console.By, options.Settings(parsed), console.Time, cancellation);
            var done = await TransferProgress.FollowAsync(
                console, json, $"export of {name}", progress => WriteAsync(reader, path, name, primary.Node, console.Time, progress, cancellation));
            console.WriteLine(json ? JsonLines.Of(done) : CommandLines.Line(done.Node, $"export of {name}: done, {CommandLines.Entries(done.Count)} in {path}", 0));
            return ExitCodes.Left;
        }));
        return command;
    }

    /// <summary>Returns the store's primary if it is reachable, otherwise an error.</summary>
    private static (ServerView? Owner, string? Mistake) PrimaryOf(ViewReply view, string name)
    {
        if (FleetData.Of(view).FirstOrDefault(data => data.Origin == name) is not { } data)
            return (null, $"Manager {view.Manager} knows of no store named {name}. See 'clusteractors backup status'.");
        var primary = view.Nodes.FirstOrDefault(server => server.Node == data.Owner);
        return primary is { ClustersPort: > 0, State: not (ServerState.Unreachable or ServerState.Gone) }
            ? (primary, null)
            : (null, $"The data of {name} cannot be read now: {data.Why ?? $"the cluster port of {data.Owner} is not known"}.");
    }

    private static async Task<FileTransfer> WriteAsync(
        OriginReader reader, string path, string name, string node, TimeProvider time, TransferProgress progress, CancellationToken cancellation)
    {
        var part = await reader.ReadAsync(default, cancellation);
        await using var file = await EntryFileWriter.CreateAsync(path, new EntryFileHeader(name, part.Point, time.GetUtcNow()), cancellation);
        for (var next = part; !next.Records.IsEmpty; next = await reader.ReadAsync(file.LastKey, cancellation))
        {
            await file.AddAsync(next.Records, cancellation);
            progress.Show(file.Count);
        }

        await file.CompleteAsync(cancellation);
        return new FileTransfer(path, name, node, file.Count) { Point = part.Point };
    }
}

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

/// <summary>Handles the file errors of export and import.</summary>
internal static class FileWork
{
    /// <summary>Runs the work, prints any file error, and returns the exit code.</summary>
    public static async Task<int> RunAsync(OperatorConsole console, Func<Task<int>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or EntryFileException)
        {
            console.WriteError(failure.Message.TrimEnd('.') + '.');
            return ExitCodes.Failed;
        }
    }
}

/// <summary>Shows the progress of a transfer: in place on a terminal, otherwise a line per 10 % if the total is known.</summary>
internal sealed class TransferProgress
{
    private readonly Action<string> _show;
    private readonly string _title;
    private readonly bool _isLive;
    private readonly bool _unicode;
    private string? _shown;

    private TransferProgress(string title, bool isLive, bool unicode, Action<string> show)
    {
        _title = title;
        _isLive = isLive;
        _unicode = unicode;
        _show = show;
    }

    /// <summary>Runs the work and shows its progress, unless the output is JSON.</summary>
    public static Task<T> FollowAsync<T>(OperatorConsole console, bool json, string title, Func<TransferProgress, Task<T>> work)
    {
        var terminal = console.Out.Profile.Capabilities;
        if (json || !terminal.Ansi)
            return work(new TransferProgress(title, isLive: false, terminal.Unicode, json ? _ => { } : console.WriteLine));
        return console.Out.Live(Text.Empty).StartAsync(
            live => work(new TransferProgress(title, isLive: true, terminal.Unicode, line => live.UpdateTarget(PlainText.Show(line)))));
    }

    public void Show(long done, long? all = null)
    {
        var words = (_isLive, all) switch
        {
            (true, _) => BackupNotes.Progress(done, all, _unicode),
            (false, > 0) when BackupNotes.Percent(done, all.Value) / 10 * 10 is > 0 and < 100 and var tenth => $"{tenth} %",
            _ => null,
        };
        if (words is null || words == _shown)
            return;
        _shown = words;
        _show($"{_title}: {words}");
    }
}
