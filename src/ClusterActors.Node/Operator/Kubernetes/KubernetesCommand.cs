using System.CommandLine;

namespace ClusterActors.Node.Operator.Kubernetes;

/// <summary><c>kubernetes pre-stop POD</c> and <c>kubernetes post-start POD</c>: the lifecycle hooks of the Helm chart's pods.</summary>
internal static class KubernetesCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var pod = new Argument<StatefulSetPod?>("POD")
        {
            Description = "Name of the pod in its StatefulSet, which must also be its node id.",
            CustomParser = result =>
            {
                var parsed = StatefulSetPod.Parse(result.Tokens[0].Value);
                if (parsed is null)
                    result.AddError($"POD '{result.Tokens[0].Value}' must be the name of a StatefulSet's pod, such as chat-worker-0.");
                return parsed;
            },
        };
        var marker = new Option<string>("--marker")
        {
            Description = "File on the worker's volume that records a scale-in.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "/data/scaled-in",
        };
        var account = new Option<string>("--service-account")
        {
            Description = "Directory with the pod's token, namespace and ca.crt.",
            HelpName = "DIRECTORY",
            DefaultValueFactory = _ => "/var/run/secrets/kubernetes.io/serviceaccount",
        };
        var timeout = DurationOption.Create("--timeout", "Maximum time for the hook, such as 90s or 10m. Default: 10m.");
        var voter = new Option<bool>("--voter") { Description = "The pod is a manager. Only wait until the other voters are a majority without it." };
        var preStop = new Command(
            "pre-stop", "Move the worker's clients. Also move its data if its StatefulSet is scaling in; otherwise wait until it can stop safely.")
        {
            pod, marker, timeout, account, voter,
        };
        var postStart = new Command(
            "post-start", "Return the worker to service after an earlier scale-in, and get its local store back from another worker.") { pod, marker, timeout };
        preStop.SetAction((parsed, cancellation) => RunAsync(
            parsed,
            (hooks, limit) => parsed.GetValue(voter) ? hooks.PreStopVoterAsync(limit) : hooks.PreStopAsync(token => ReadReplicasAsync(parsed, token), limit),
            cancellation));
        postStart.SetAction((parsed, cancellation) => RunAsync(parsed, (hooks, limit) => hooks.PostStartAsync(limit), cancellation));
        var command = new Command("kubernetes", "Lifecycle hooks for a node in a StatefulSet. The Helm chart runs them.") { preStop, postStart };
        options.AddTo(command, withTimeout: false, recursive: true);
        return command;

        Task<int> ReadReplicasAsync(ParseResult parsed, CancellationToken cancellation) => parsed.GetValue(pod)!.ReadReplicasAsync(
            StatefulSetPod.ApiServer(Environment.GetEnvironmentVariable)
                ?? throw new KubernetesException("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT do not name an API server. Run this command in a pod."),
            parsed.GetRequiredValue(account),
            cancellation);

        async Task<int> RunAsync(ParseResult parsed, Func<PodHooks, CancellationToken, Task<int>> hook, CancellationToken cancellation)
        {
            var time = parsed.GetValue(timeout) ?? TimeSpan.FromMinutes(10);
            using var expiry = new CancellationTokenSource(time, console.Time);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, expiry.Token);
            await using var client = options.Client(parsed, console);
            try
            {
                return await hook(
                    new PodHooks(client, console, parsed.GetValue(pod)!, parsed.GetRequiredValue(marker), parsed.GetValue(options.Json)), limit.Token);
            }
            catch (OperationCanceledException) when (expiry.IsCancellationRequested)
            {
                return console.Fail(
                    $"{parsed.CommandResult.Command.Name} did not finish within {HumanUnits.Duration(time)}. Keep the volume of {parsed.GetValue(pod)!.Name}.");
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                return console.Fail($"Cannot change --marker {parsed.GetRequiredValue(marker)}: {failure.Message}");
            }
        }
    }
}
