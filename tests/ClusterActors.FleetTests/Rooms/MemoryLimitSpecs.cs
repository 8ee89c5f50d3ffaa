using ClusterActors.FleetTests.PostgreSql;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>An application in a cgroup of 256 MiB, whose kernel kills it if it uses more.</summary>
public sealed class MemoryLimitSpecs : IDisposable
{
    private const string Application = "ClusterActors.CrowdedApp";
    private const int LimitMiB = 256;
    private const int FilledLimitMiB = 768;

    // Each has 100 KB, and takes about four times as much while it runs.
    private const int Rooms = 800;

    private readonly ScratchFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(5) };

    [Fact]
    public async Task On_the_embedded_store_it_serves_more_rooms_than_fit_and_refuses_them_only_while_other_memory_fills_it()
    {
        using var cgroup = new MemoryCgroup(LimitMiB << 20);
        await using var app = await StartAsync(cgroup);
        await WriteAndCheckAsync(app);

        // The ballast leaves less than the reserve of a sixth, whatever the instance frees meanwhile. The instance may then take that
        // memory again, so this needs a larger reserve than that of the small limit.
        cgroup.SetLimit(FilledLimitMiB << 20);
        var next = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                if (FilledLimitMiB - 110 - (cgroup.Used >> 20) is > 0 and var missing)
                    await PostAsync(app, $"fill?mebibytes={missing}");
                return await PostAsync(app, $"check?first={next++ % Rooms}&count=1") == "1 Overloaded";
            },
            () => $"a room is refused\n{app.Output}");
        await app.PrintsAsync("Memory is exhausted");

        await PostAsync(app, "free");

        await app.PrintsAsync("Memory is available");
        Assert.Equal("100 True", await PostAsync(app, "check?first=0&count=100"));
    }

    [Fact]
    [Trait("Category", "Soak")]
    [Trait("Subject", "PostgreSQL")]
    public async Task On_PostgreSQL_it_serves_more_rooms_than_fit()
    {
        using var cgroup = new MemoryCgroup(LimitMiB << 20);
        await using var database = new DatabaseServer();
        await database.CreateAsync();
        await using var app = await StartAsync(
            cgroup,
            $"--Database=Host=127.0.0.1;Port={database.Port};Username=postgres;Database=postgres;GSS Encryption Mode=Disable",
            NodeProcess.OfHost("host=127.0.0.1"));

        await WriteAndCheckAsync(app);
    }

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    private Task<NodeProcess> StartAsync(MemoryCgroup cgroup, params string[] arguments)
    {
        var program = Programs.Published(Application);
        return NodeProcess.RunToolAsync(
            "sh",
            _folder.Path,
            [.. cgroup.Shell, "dotnet", program, "--urls=http://127.0.0.1:0", "--Rooms:CallTimeout=00:02:00", NodeProcess.OfHost($"dataDirectory={_folder.Path}/data"), .. arguments]);
    }

    private async Task WriteAndCheckAsync(NodeProcess app)
    {
        await app.PrintsAsync("Application started");
        _http.BaseAddress = new Uri(app.Find(@"Now listening on: (\S+)").Single());
        Assert.Equal($"{Rooms} True", await PostAsync(app, $"write?first=0&count={Rooms}&width=800"));
        Assert.Equal($"{Rooms} True", await PostAsync(app, $"check?first=0&count={Rooms}"));
        await app.PrintsAsync("Memory is short, so idle rooms stop");
    }

    private async Task<string> PostAsync(NodeProcess app, string path)
    {
        try
        {
            using var reply = await _http.PostAsync(new Uri(path, UriKind.Relative), null);
            return await reply.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
        catch (HttpRequestException failure)
        {
            throw new InvalidOperationException($"The application has not replied to {path}.\n{app.Output}", failure);
        }
    }
}
