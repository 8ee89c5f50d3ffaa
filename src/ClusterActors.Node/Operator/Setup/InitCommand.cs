using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Setup;

/// <summary><c>init FOLDER MANAGER...</c>: writes the files of a new fleet, and prints the commands that start it.</summary>
internal static class InitCommand
{
    private const int DefaultPort = 9292;

    public static Command Create(OperatorConsole console)
    {
        var folder = new Argument<string>("FOLDER") { Description = "Where to write the files. Every machine gets the same folder." };
        folder.Validators.Add(result =>
        {
            // Without this, the first manager would become the folder's name.
            var text = result.Tokens[0].Value;
            if (string.IsNullOrWhiteSpace(text) || HostAndPort.TryParse(text, out _) || (IPAddress.TryParse(text, out _) && HostAndPort.IsHost(text)))
                result.AddError($"FOLDER '{text}' must be a path, and comes before the addresses, as in: init fleet 10.0.0.1 10.0.0.2 10.0.0.3");
        });
        var managers = new Argument<HostAndPort[]>("MANAGERS")
        {
            Description = "The address of each manager, as 'host' or 'host:port'. With three, the fleet survives the loss of one.",
            Arity = ArgumentArity.OneOrMore,
            CustomParser = ParseManagers,
        };
        var handler = new Option<string>("--handler")
        {
            Description = "The value of 'worker.handler'. A relative path in it starts at FOLDER.",
            HelpName = "NAME",
            DefaultValueFactory = _ => "data",
        };
        handler.Validators.Add(result =>
        {
            if (result.Tokens.Any(given => string.IsNullOrWhiteSpace(given.Value) || given.Value.Any(char.IsControl)))
                result.AddError("--handler must name a built-in handler, or your own, as in \"Shop.Greeter, handler/Shop.dll\".");
        });
        var command = new Command("init", "Write the settings, the secret and a systemd unit for a new fleet. Overwrites nothing.")
        {
            folder, managers, handler,
        };
        command.SetAction(parsed =>
        {
            var fleet = new FleetFolder(parsed.GetRequiredValue(folder), parsed.GetRequiredValue(managers), parsed.GetRequiredValue(handler));
            if (NewFiles.Create(fleet.CreateFiles()) is { } problem)
                return console.Fail(problem);
            foreach (var line in NextSteps(fleet, console.Program))
                console.WriteLine(line);
            return ExitCodes.Success;
        });
        return command;
    }

    private static IEnumerable<string> NextSteps(FleetFolder fleet, string program)
    {
        var first = fleet.Managers[0];
        yield return $"Created {fleet.SettingsFile}, {fleet.SecretFile} and {fleet.UnitFile}.";
        if (fleet.Managers.Count < 3)
            yield return "With fewer than three managers, the loss of one leaves the fleet without a leader.";
        yield return "";
        yield return "1. Create the key for the clients' tokens, and a first token:";
        yield return $"     {program} token Ann --new-key {Banner.Quoted(fleet.TokenKeysFile)} > ann.token";
        yield return $"2. Copy the folder, this program and your handler to each machine. Open the ports 9090, {first.Port} and 9393.";
        yield return "3. Start one node on each machine:";
        foreach (var (index, manager) in fleet.Managers.Index())
            yield return $"     {program} run --config {Banner.Quoted(fleet.SettingsFile)} --set node=node-{index + 1} --set host={manager.Host}";

        var at = $"--manager {Banner.Quoted(first.ToString())}";
        var asOperator = $"{at} --secret-file {Banner.Quoted(fleet.SecretFile)}";
        if (fleet.Managers.Count == 1 && !NodeSettings.IsLoopback(first.Host))
        {
            yield return "   Unless you also start another worker, confirm once that the fleet is new:";
            yield return $"     {program} bootstrap {asOperator}";
        }

        yield return "4. View the fleet, and connect as a client:";
        yield return $"     {program} status {asOperator}";
        yield return $"     {program} try {at} --token \"$(cat ann.token)\"";
    }

    private static HostAndPort[] ParseManagers(ArgumentResult result)
    {
        var managers = new List<HostAndPort>();
        foreach (var text in result.Tokens.Select(token => token.Value))
        {
            if (ParseManager(text) is { } manager)
                managers.Add(manager);
            else
                result.AddError($"'{text}' is not the address of a machine. Write each manager as in 10.0.0.1, node-1.example.com:9292 or [fd00::1]:9292.");
        }

        if (FindConflict(managers) is { } conflict)
            result.AddError(conflict);
        return [.. managers];
    }

    private static HostAndPort? ParseManager(string text)
    {
        if (HostAndPort.IsHost(text))
            text = new HostAndPort(text, DefaultPort).ToString();
        if (!HostAndPort.TryParse(text, out var manager))
            return null;
        var isWildcard = IPAddress.TryParse(manager.Host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
        return isWildcard ? null : manager;
    }

    /// <summary>Returns why these managers cannot run with one settings file, or null.</summary>
    private static string? FindConflict(List<HostAndPort> managers)
    {
        const string OnePerMachine = "Each manager needs a machine of its own, which the others can reach. For a fleet on one machine, use dev.";
        if (managers.Count > LeadershipLimits.MaxVoters)
            return $"There are {managers.Count} managers, and a fleet can have {LeadershipLimits.MaxVoters}. List three or five, and add the rest as workers.";
        if (managers.GroupBy(manager => manager.Host, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } repeated)
            return $"{repeated.Key} is listed more than once. {OnePerMachine}";
        if (managers.Count > 1 && managers.Select(manager => manager.Host).FirstOrDefault(NodeSettings.IsLoopback) is { } loopback)
            return $"{loopback} is a loopback address. {OnePerMachine}";
        return managers.DistinctBy(manager => manager.Port).Count() > 1
            ? $"The managers {string.Join(", ", managers)} have different ports. Give all the same one, because they share one settings file."
            : null;
    }
}
