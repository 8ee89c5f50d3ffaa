using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Net;
using ClusterActors.Actors.Configuration;
using ClusterActors.Node.Run;
using ClusterActors.Web.Http;

namespace ClusterActors.Node.Operator;

/// <summary><c>dashboard [--port N]</c>: serves the dashboard and the HTTP API locally for a remote fleet.</summary>
internal static class DashboardCommand
{
    public const int DefaultPort = 9280;

    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var port = new Option<int>("--port", "-p")
        {
            Description = "Local port to listen on. If it is in use, a free port is chosen.",
            HelpName = "N",
            CustomParser = ParsePort,
            DefaultValueFactory = _ => DefaultPort,
        };
        var command = new Command("dashboard", "Serve the fleet's dashboard on this machine until you press Ctrl-C.") { port };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            if (SecuritySettings.WhyNoSecret(parsed.GetValue(options.Secret)) is { } warning)
                console.WriteError(warning);
            var page = new StandaloneDashboard(parsed.GetValue(options.Managers)!, options.Settings(parsed), console.By, console.Time);
            await page.RunAsync(
                parsed.GetValue(port),
                address => console.WriteLine(
                    parsed.GetValue(options.Json) ? $"{{\"url\":\"{address}\"}}" : $"Open {address} in a browser. Press Ctrl-C to stop."),
                console.WriteError,
                cancellation);
            return ExitCodes.Success;
        });
        return command;
    }

    public static int ParsePort(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port > IPEndPoint.MaxPort)
            result.AddError($"--port '{text}' must be a whole number from 0 to {IPEndPoint.MaxPort}.");
        return port;
    }
}
