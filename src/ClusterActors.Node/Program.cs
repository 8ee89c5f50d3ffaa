using ClusterActors.Core.Certificates;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;

Cultures.EnableFor(args);
HomeDirectory.Ensure();
using var stop = new StopSignals();
return await CommandLine.RunAsync(
    args, OperatorConsole.OfThisProcess(), WindowsService.IsThisProcess ? WindowsService.RunAsync : NodeRunner.RunAsync, stop.Token);
