using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;

Cultures.EnableFor(args);
using var stop = new StopSignals();
return await CommandLine.RunAsync(
    args, OperatorConsole.OfThisProcess(), WindowsService.IsThisProcess ? WindowsService.RunAsync : NodeRunner.RunAsync, stop.Token);
