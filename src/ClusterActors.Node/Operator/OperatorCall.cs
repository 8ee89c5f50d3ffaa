using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>One run of a command that connects to a manager: its command line, its output and its client.</summary>
internal sealed class OperatorCall(OperatorOptions options, ParseResult parsed, OperatorConsole console, CancellationToken cancellation) : IAsyncDisposable
{
    private ManagerClient? _client;

    public OperatorOptions Options => options;

    public ParseResult Parsed => parsed;

    public OperatorConsole Console => console;

    /// <summary>Cancelled by Ctrl-C.</summary>
    public CancellationToken Cancellation => cancellation;

    public bool IsJson => parsed.GetValue(options.Json);

    public ClientSettings Settings => options.Settings(parsed);

    /// <summary>The client for the managers on the command line. It is created on first use and closed with the call.</summary>
    public ManagerClient Client => _client ??= options.Client(parsed, console);

    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    public T? Get<T>(Argument<T> argument) => parsed.GetValue(argument);

    /// <summary>Sends a command to one worker, prints the outcome or the refusal, and returns the exit code.</summary>
    public Task<int> SendAsync(string node, ServerCommand command, string? seq = null) =>
        PrintAsync(node, Client.CommandAsync(node, command, seq, console.By, cancellation), ReplyJson.Of, outcome => CommandLines.Of(outcome));

    /// <summary>Prints the outcome of a request about a node as one line, or the refusal. Returns the exit code.</summary>
    public Task<int> PrintAsync<T>(string node, Task<T> request, Func<T, string> toJson, Func<T, string> toText) =>
        ShowAsync(node, request, outcome => console.WriteLine(IsJson ? toJson(outcome) : toText(outcome)));

    /// <summary>Shows the outcome of a request about a node, or prints the refusal. Returns the exit code.</summary>
    public async Task<int> ShowAsync<T>(string node, Task<T> request, Action<T> show)
    {
        try
        {
            show(await request);
            return ExitCodes.Success;
        }
        catch (RequestRefusedException refusal)
        {
            if (IsJson)
                console.WriteLine(ReplyJson.Of(node, refusal));
            return console.Fail(CommandLines.Of(node, refusal));
        }
    }

    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;
}

/// <summary>Completes the commands that connect to a manager.</summary>
internal static class OperatorCommands
{
    /// <summary>Adds the <see cref="OperatorOptions"/> and the action, which returns the exit code. Returns the command.</summary>
    public static Command Runs(
        this Command command, OperatorConsole console, Func<OperatorCall, Task<int>> action, bool withTimeout = true, bool oneManager = false)
    {
        var options = new OperatorOptions();
        options.AddTo(command, withTimeout);
        if (oneManager)
            options.AllowOneManager(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var call = new OperatorCall(options, parsed, console, cancellation);
            return await action(call);
        });
        return command;
    }
}
