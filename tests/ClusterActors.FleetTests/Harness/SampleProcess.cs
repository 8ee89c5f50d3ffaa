namespace ClusterActors.FleetTests.Harness;

/// <summary>Starts a web sample as a single instance.</summary>
internal static class SampleProcess
{
    /// <summary>Runs a program in the source folder of its sample, and waits until it listens.</summary>
    public static async Task<NodeProcess> StartAsync(string folder, string program, int port, string data, params string[] arguments)
    {
        var sample = NodeProcess.StartTool(
            "dotnet", Repository.PathOf(folder), [program, $"--Urls=http://127.0.0.1:{port}", NodeProcess.OfHost($"dataDirectory={data}"), .. arguments]);
        try
        {
            await sample.PrintsAsync("Now listening");
            return sample;
        }
        catch
        {
            await sample.DisposeAsync();
            throw;
        }
    }
}
