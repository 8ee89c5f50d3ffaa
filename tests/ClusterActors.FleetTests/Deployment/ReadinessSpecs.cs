namespace ClusterActors.FleetTests.Deployment;

/// <summary><c>/readyz</c> of real nodes.</summary>
public sealed class ReadinessSpecs
{
    [SkippableFact]
    public async Task A_worker_without_its_only_manager_is_ready_as_long_as_it_reaches_another_worker()
    {
        var whyNot = await IsolatedNetwork.WhyNotAsync();
        Skip.If(whyNot is not null, whyNot);
        await using var network = await IsolatedNetwork.CreateAsync(3);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using var manager = Start(0, role: 2);
        await using var first = Start(1, role: 1);
        await RepliesAsync(1, "ok");
        await using var second = Start(2, role: 1);
        await RepliesAsync(2, "ok");

        manager.Send(Signal.Kill);
        await network.CutAsync(2, 1);
        await RepliesAsync(2, "this worker can reach neither a leader nor other workers");

        await network.MendAsync();
        await RepliesAsync(2, "ok");
        await RepliesAsync(1, "ok");

        NodeProcess Start(int node, int role) => NodeProcess.StartWithin(network.Within(node), NodeProcess.Call([
            $"node=node-{node}", $"host={network.Hosts[node]}", $"clustersRole={role}", $"clustersServer=[\"{network.Hosts[0]}:9292\"]",
            "security.insecure=on", "akkaMember=off", Timing.Short, "links.redialMax=500ms", "http.host=\"::\"", "http.port=9280"]));

        Task RepliesAsync(int node, string expected)
        {
            var reply = "";
            return Eventually.HoldsAsync(
                async () => (reply = await ReadyzAsync(node)) == expected + "\n",
                () => $"node-{node} replies '{expected}', and not '{reply}'");
        }

        async Task<string> ReadyzAsync(int node)
        {
            try
            {
                using var reply = await http.GetAsync(new Uri($"http://{network.Hosts[node]}:9280/readyz"));
                return await reply.Content.ReadAsStringAsync();
            }
            catch (HttpRequestException failure)
            {
                return failure.Message;
            }
        }
    }
}
