using System.CommandLine;
using System.CommandLine.Parsing;
using ClusterActors.Client;
using ClusterActors.Node.Operator.Backups;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary><c>exchange FROM TO</c>: makes one worker send a text or store entries to another (action 32).</summary>
internal static class ExchangeCommand
{
    public static Command Create(OperatorConsole console)
    {
        var from = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id of the sending worker.", "FROM");
        var to = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id of the receiving worker, or its cluster address as host:port.", "TO");
        var content = new Option<string?>("--content")
        {
            Description = "Send this text to the receiver's handler and print the reply. With the handler chat, try "
                + "'event=said&room=lobby&name=Operator&text=Hello'.",
            HelpName = "text",
        };
        var data = new Option<string?>("--data")
        {
            Description = "Copy the entries whose keys start with this prefix (\"\" for all). If interrupted, run the command again.",
            HelpName = "prefix",
        };
        var keys = new Option<KeyList?>("--keys")
        {
            Description = "Like --data, but copy exactly these keys. In a key, write a comma as %2C and % as %25.",
            HelpName = "key,...",
            CustomParser = ParseKeys,
        };
        var command = new Command("exchange", "Send a text or store entries from one worker to another.") { from, to, content, data, keys };
        command.Validators.Add(result =>
        {
            if (new Option[] { content, data, keys }.Count(option => result.GetResult(option) is not null) != 1)
                result.AddError("Specify exactly one of --content, --data and --keys.");
        });
        return command.Runs(console, async call =>
        {
            var (sender, receiver, json) = (call.Get(from)!, call.Get(to)!, call.IsJson);
            if (call.Get(content) is { } text)
                return await call.SendAsync(sender, new ServerCommand.Exchange(receiver, text));
            EntrySelection which = call.Get(keys) is { } named ? new EntrySelection.ByKeys(named) : new EntrySelection.ByPrefix(call.Get(data)!);
            return await new EntryRun(call.Client, console, json).RunAsync(sender, new ServerCommand.SendEntries(receiver, which, ""), call.Cancellation);
        });
    }

    private static KeyList? ParseKeys(ArgumentResult result)
    {
        if (!KeyList.TryParse(result.Tokens[0].Value, out var keys, out var reason))
            result.AddError($"--keys {reason}.");
        return keys;
    }
}

/// <summary>
/// Makes a worker send entries to another, one batch per command. Shows a progress bar on a terminal, and otherwise a line per
/// batch. Retries failed batches, because sending an entry twice is harmless.
/// </summary>
internal sealed class EntryRun(ManagerClient client, OperatorConsole console, bool json)
{
    private const int MaxFailures = 5;

    /// <summary>Runs the transfer and returns the exit code. It also fails if the sender lacks a requested key.</summary>
    public Task<int> RunAsync(string node, ServerCommand.SendEntries order, CancellationToken cancellation) =>
        console.FollowAsync(json, show => LoopAsync(node, order, show, cancellation));

    private async Task<int> LoopAsync(string node, ServerCommand.SendEntries order, Action<string> show, CancellationToken cancellation)
    {
        var (done, failures) = (0L, 0);
        int? all = null;
        var missing = new List<string>();
        while (true)
        {
            try
            {
                var outcome = await client.CommandAsync(node, order, by: console.By, cancellation: cancellation);
                failures = 0;
                done += outcome.Entries ?? 0;
                all ??= outcome.AllEntries;
                missing.AddRange(outcome.Missing?.Keys ?? []);
                show(json ? ReplyJson.Of(outcome) : CommandLines.Line(node, Words(order.To, done, all, outcome.HasMore), 0));
                if (!outcome.HasMore)
                    return Finish(node, missing);
                order = order with { Position = outcome.After ?? "" };
            }
            catch (RequestRefusedException refusal) when (IsFinal(refusal.Code) || ++failures >= MaxFailures)
            {
                return console.Fail($"{CommandLines.Of(node, refusal)}; {CommandLines.Counted(done, "entry")} sent.");
            }
            catch (Exception failure) when (failure is RequestRefusedException || (failure is CommandUncertainException && ++failures < MaxFailures))
            {
                console.WriteError($"{failure.Message} Retrying.");
                await Task.Delay(console.WatchInterval, console.Time, cancellation);
            }
        }
    }

    private int Finish(string node, List<string> missing)
    {
        if (missing.Count == 0)
            return ExitCodes.Success;
        return console.Fail(CommandLines.Line(node, $"has no entry for {CommandLines.Counted(missing.Count, "key")}: {string.Join(", ", missing)}", 0));
    }

    private static bool IsFinal(string code) => code is not (FailureCode.Unreachable or FailureCode.Timeout or FailureCode.Conflict or FailureCode.Refused);

    private string Words(string to, long done, int? all, bool hasMore) => (hasMore, all) switch
    {
        (false, _) => $"sent {CommandLines.Counted(done, "entry")} to {to}, transfer complete",
        (_, > 0 and var count) =>
            $"{Bar.Of(done, count, console.Out.Profile.Capabilities.Unicode)}  {BackupNotes.Percent(done, count)} %  "
                + $"{HumanUnits.Count(done)} of {HumanUnits.Count(count)} entries to {to}",
        _ => $"{HumanUnits.Count(done)} entries sent to {to}",
    };
}
