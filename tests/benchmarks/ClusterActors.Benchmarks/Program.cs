using ClusterActors.Benchmarks.Authority;
using ClusterActors.Benchmarks.Commands;
using ClusterActors.Benchmarks.Failover;
using ClusterActors.Benchmarks.Growth;
using ClusterActors.Benchmarks.Jobs;
using ClusterActors.Benchmarks.Kestrel;
using ClusterActors.Benchmarks.Links;
using ClusterActors.Benchmarks.Micro;
using ClusterActors.Benchmarks.Once;
using ClusterActors.Benchmarks.PostgreSql;
using ClusterActors.Benchmarks.Rollout;
using ClusterActors.Benchmarks.Threads;

return args switch
{
    ["micro", .. var options] => MicroBenchmarks.Run(options),
    ["kestrel", var port] => await KestrelEcho.RunAsync(int.Parse(port)),
    ["kestrel", var port, var certificate] => await KestrelEcho.RunAsync(int.Parse(port), certificate),
    ["links", .. var options] when LinksOptions.TryParse(options, out var links) => LinksScenario.Run(links),
    ["secure-links", var port, var pid, var secret, var count] => await SecureLinksScenario.RunAsync(int.Parse(port), int.Parse(pid), secret, int.Parse(count)),
    ["store-move", var port, var secret, var origin, var other] => await StoreMoveScenario.RunAsync(int.Parse(port), secret, origin, other),
    ["commands", .. var options] when CommandsOptions.TryParse(options, out var commands) => await CommandsScenario.RunAsync(commands),
    ["threads", .. var options] when ThreadsOptions.TryParse(options, out var threads) => await ThreadsScenario.RunAsync(threads),
    ["authority", .. var options] when AuthorityOptions.TryParse(options, out var authority) => await AuthorityScenario.RunAsync(authority),
    ["failover", .. var options] when FailoverOptions.Parse(options) is { Events.Count: > 0 } failover => await FailoverScenario.RunAsync(failover),
    ["failover-instance", .. var options] => await ProbingApplication.RunAsync(options),
    ["growth", var kind, var seconds, .. var sizes] => await GrowthScenario.RunAsync(kind, int.Parse(seconds), [.. sizes.Select(int.Parse)]),
    [NodeProcess.Command] => NodeProcess.Run(),
    ["waiting-jobs", var jobs, var seconds] => await WaitingJobsScenario.RunAsync(int.Parse(jobs), int.Parse(seconds), database: null),
    ["waiting-jobs", var jobs, var seconds, var database] => await WaitingJobsScenario.RunAsync(int.Parse(jobs), int.Parse(seconds), database),
    [WaitingJobsApplication.Command, .. var options] => await WaitingJobsApplication.RunAsync(options),
    ["once", var database, .. var options] when OnceOptions.Parse(options) is { } once => await OnceScenario.RunAsync(database, once),
    [OnceApplication.Command, .. var options] => await OnceApplication.RunAsync(options),
    ["rollout", var clients, "--", .. var program] when int.TryParse(clients, out var count) && count > 0 && program.Length > 0 => await RolloutScenario.RunAsync(count, program),
    ["postgresql", var database, var pairs, var seconds] => await PutsScenario.RunAsync(database, int.Parse(pairs), int.Parse(seconds)),
    ["postgresql-watch", var database] => await WatchScenario.RunAsync(database),
    ["postgresql-writers", var database, var pairs, var seconds, var mode] =>
        await WritersScenario.RunAsync(database, int.Parse(pairs), int.Parse(seconds), isWatched: mode == "watched"),
    _ => Usage(),
};

static int Usage()
{
    Console.Error.WriteLine(
        """
        usage: ClusterActors.Benchmarks micro [options of BenchmarkDotNet]
               ClusterActors.Benchmarks kestrel PORT
               ClusterActors.Benchmarks links --port N --pid N [--links N] [--seconds N] [--warmup N]
               ClusterActors.Benchmarks secure-links PORT PID SECRET_FILE LINKS
               ClusterActors.Benchmarks store-move PORT SECRET_FILE ORIGIN OTHER_WORKER
               ClusterActors.Benchmarks commands --port N --spare N [--rounds N] [--clients N]
               ClusterActors.Benchmarks threads --port N [--rounds N] [--seconds N] [--clients N]
               ClusterActors.Benchmarks authority [EVENT...] [--rounds N] [--pause N] [--load N] -- NODE run [OPTION...]
               ClusterActors.Benchmarks failover EVENT... [--postgresql CONNECTION_STRING] [--lease SECONDS] [--seconds N] [--timeline] [-- OPTION...]
               ClusterActors.Benchmarks growth console|embedded|CONNECTION_STRING IDLE_SECONDS SIZE...
               ClusterActors.Benchmarks waiting-jobs JOBS SECONDS [CONNECTION_STRING]
               ClusterActors.Benchmarks once CONNECTION_STRING [--size N] [--rounds N] [--seconds N]
               ClusterActors.Benchmarks rollout CLIENTS -- NODE
               ClusterActors.Benchmarks postgresql CONNECTION_STRING PAIRS SECONDS
               ClusterActors.Benchmarks postgresql-watch CONNECTION_STRING
               ClusterActors.Benchmarks postgresql-writers CONNECTION_STRING PAIRS SECONDS watched|unwatched
        The measurements of whole servers are run by run.sh; see tests/benchmarks/README.md.
        """);
    return 2;
}
