using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Run;
using ClusterActors.Web.Http;

namespace ClusterActors.Node.Operator;

/// <summary><c>dashboard [--port N]</c>: serves the dashboard and the HTTP API locally for a remote fleet.</summary>
internal static class DashboardCommand
{
    public const int DefaultPort = 9280;

    public static Command Create(OperatorConsole console)
    {
        var port = new Option<int>("--port", "-p")
        {
            Description = "Local port to listen on. If it is in use, a free port is chosen.",
            HelpName = "N",
            CustomParser = ParsePort,
            DefaultValueFactory = _ => DefaultPort,
        };
        var command = new Command("dashboard", "Serve the fleet's dashboard on this machine until you press Ctrl-C.") { port };
        return command.Runs(console, async call =>
        {
            if (SecuritySettings.WhyNoSecret(call.Get(call.Options.Secret)) is { } warning)
                console.WriteError(warning);
            var page = new StandaloneDashboard(call.Get(call.Options.Managers)!, call.Settings, console.By, console.Time);
            await page.RunAsync(
                call.Get(port),
                address => console.WriteLine(
                    call.IsJson ? $"{{\"url\":\"{address}\"}}" : $"Open {address} in a browser. Press Ctrl-C to stop."),
                console.WriteError,
                call.Cancellation);
            return ExitCodes.Success;
        });
    }

    public static int ParsePort(ArgumentResult result) => WholeNumber.Parse(result, "--port", 0, IPEndPoint.MaxPort);
}
