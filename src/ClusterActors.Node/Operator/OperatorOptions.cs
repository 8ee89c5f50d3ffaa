using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>The options of every command that connects to a manager.</summary>
internal sealed class OperatorOptions
{
    private const string SecretVariable = "CLUSTERACTORS_SECRET_FILE";
    private const double MaxTimeoutSeconds = 3600;
    private static readonly ServerAddress Default = new("127.0.0.1", 9292);

    public Option<ServerAddress[]> Managers { get; } = new("--manager", "-m")
    {
        Description = "Cluster address of a manager. Repeat the option to try several in order. One that does not reply within 1 second is skipped.",
        HelpName = "host:port",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = ParseManagers,
        DefaultValueFactory = _ => [Default],
    };

    public Option<bool> Json { get; } = new("--json") { Description = "Print one JSON object per line, with the field names of the protocol." };

    public Option<TimeSpan?> Timeout { get; } = new("--timeout")
    {
        Description = "How long to wait for a reply or for a leader. Default: 5 for a query, 15 for a command or a leader.",
        HelpName = "seconds",
        CustomParser = ParseTimeout,
    };

    public Option<SharedSecret?> Secret { get; } = new("--secret-file")
    {
        Description = $"File with the secret that authenticates you as an operator. Default: the file named by {SecretVariable}.",
        HelpName = "FILE",
        CustomParser = result => ReadSecret(result.Tokens[0].Value, "--secret-file", result),
        DefaultValueFactory = result =>
            Environment.GetEnvironmentVariable(SecretVariable) is { Length: > 0 } file ? ReadSecret(file, SecretVariable, result) : null,
    };

    public Option<bool> Viewer { get; } = new("--viewer") { Description = "Authenticate with a viewer secret, which gives read-only access." };

    /// <summary>Adds the options to a command and, if <paramref name="recursive"/> is set, to its subcommands.</summary>
    public void AddTo(Command command, bool withTimeout = true, bool recursive = false)
    {
        Option[] options = withTimeout ? [Managers, Json, Timeout, Secret, Viewer] : [Managers, Json, Secret, Viewer];
        foreach (var option in options)
        {
            option.Recursive = recursive;
            command.Options.Add(option);
        }
    }

    /// <summary>Rejects a second <c>--manager</c>, for a command that acts on that server.</summary>
    public void AllowOneManager(Command command) => command.Validators.Add(result =>
    {
        if (result.GetResult(Managers) is { Tokens.Count: > 1 })
            result.AddError($"{command.Name} acts on one server. Specify --manager only once.");
    });

    public ClientSettings Settings(ParseResult parsed)
    {
        var settings = new ClientSettings();
        var timeout = parsed.GetValue(Timeout) ?? settings.Timeout;

        // Leave time for the next manager, and for the fallback handshake.
        var handshake = timeout / 3;
        var scope = parsed.GetValue(Viewer) ? AccessScope.Viewer : AccessScope.Operator;
        return settings with
        {
            Key = parsed.GetValue(Secret) is { } secret ? new AccessKey(secret, scope, OperatorConsole.ThisUser) : null,
            Timeout = timeout,
            CommandTimeout = parsed.GetValue(Timeout) ?? settings.CommandTimeout,
            AuthorityWait = parsed.GetValue(Timeout) ?? settings.AuthorityWait,
            HandshakeTimeout = handshake < settings.HandshakeTimeout ? handshake : settings.HandshakeTimeout,
        };
    }

    /// <summary>Creates a client for the given managers. <paramref name="change"/> can override its settings.</summary>
    public ManagerClient Client(ParseResult parsed, OperatorConsole console, Func<ClientSettings, ClientSettings>? change = null)
    {
        var settings = Settings(parsed);
        if (SecuritySettings.WhyNoSecret(parsed.GetValue(Secret)) is { } warning)
            console.WriteError(warning);
        return new(parsed.GetValue(Managers)!, change is null ? settings : change(settings), console.Time);
    }

    private static SharedSecret? ReadSecret(string file, string name, ArgumentResult result)
    {
        if (!SharedSecret.TryRead(file, out var secret, out var reason))
            result.AddError($"{name} '{file}': {reason}.");
        return secret;
    }

    private static ServerAddress[]? ParseManagers(ArgumentResult result)
    {
        var addresses = new List<ServerAddress>();
        foreach (var token in result.Tokens)
        {
            if (ServerAddress.TryParse(token.Value, out var address, out var reason))
                addresses.Add(address);
            else
                result.AddError($"--manager {reason}.");
        }

        return [.. addresses];
    }

    private static TimeSpan? ParseTimeout(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            && seconds is >= 0.001 and <= MaxTimeoutSeconds)
            return TimeSpan.FromSeconds(seconds);
        result.AddError($"--timeout '{text}' must be a number of seconds above 0 and at most {MaxTimeoutSeconds}, such as 5 or 0.5.");
        return null;
    }
}

/// <summary>The options of the commands that request a worker.</summary>
internal sealed class RequestOptions
{
    private const int MaxCount = 1_000_000;

    public Option<string?> Key { get; } = new("--key", "-k")
    {
        Description = "Affinity key. The same key selects the same worker while that worker is up and has room.",
        HelpName = "text",
        CustomParser = ParseKey,
    };

    public Option<string?> Origin { get; } = new("--origin")
    {
        Description = "Select the worker that currently serves the local store of NODE (see 'backup status').",
        HelpName = "NODE",
        CustomParser = result => CommandTarget.Parse(result, "--origin"),
    };

    public Option<int> Count { get; } = new("--count", "-n")
    {
        Description = "Number of requests. With more than one, print totals per worker.",
        HelpName = "N",
        CustomParser = result => WholeNumber.Parse(result, "--count", 1, MaxCount),
        DefaultValueFactory = _ => 1,
    };

    public void AddTo(Command command)
    {
        command.Options.Add(Key);
        command.Options.Add(Origin);
        command.Options.Add(Count);
    }

    private static string? ParseKey(ArgumentResult result)
    {
        var key = result.Tokens[0].Value;
        if (key.Length is 0 or > AllocateRequest.MaxKeyLength)
            result.AddError($"--key has {key.Length} characters; it must have 1 to {AllocateRequest.MaxKeyLength}.");
        return key;
    }
}
