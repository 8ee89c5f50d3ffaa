using System.Xml.Linq;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Tests;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.FleetTests.Backup;

/// <summary>An import into an application whose rooms and Data Protection keys are in memory.</summary>
public sealed class LiveImportSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    public sealed record Note(string Text = "");

    public sealed record Write(string Text) : IRoomCall;

    /// <summary>Returns the saved text, and a number that only the room's object has.</summary>
    public sealed record Read : IRoomCall<string>;

    [Room("note")]
    public sealed class NoteRoom : Room<Note>, IRoomView<Note>
    {
        private int _reads;

        public Note View(string? viewer) => State;

        public void Handle(Write write) => Save(new Note(write.Text));

        public string Handle(Read read) => $"{State.Text} {++_reads}";

        protected override Note Initial() => new();
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_watchers_and_logins_see_the_imported_data_and_only_overwrite_stops_other_rooms(bool usesPostgreSql)
    {
        using var folder = new ScratchFolder();
        var (first, second) = (Path.Combine(folder.Path, "first"), Path.Combine(folder.Path, "second"));
        var (ring, oldKey) = CreateKeyRing(folder.Path);
        await WriteFleetAsync(first, ("fleet/0", [("$aspnet/data-protection", ring, 0), RecordOf("visited"), RecordOf("watched")]));
        await WriteFleetAsync(second, ("fleet/0", [RecordOf("saved"), (SegmentOf("saved", 1), "{}", 0)]));
        var port = FreePort.Next();
        var database = usesPostgreSql ? await server.CreateSchemaAsync() : null;
        await using var app = await new WebApp(
            Add, "Development", ["node=app", $"clustersPort={port}", "akkaPort=0", .. database is null ? [$"clustersServer=127.0.0.1:{port}"] : Array.Empty<string>()]).StartAsync();
        await app.HealthAsync(entry => entry.Status == HealthStatus.Healthy);
        var protector = app.App.Services.GetDataProtector("login");
        var login = protector.Protect("ann");
        await Task.WhenAll(RoomOf("saved").CallAsync(new Write("new")), RoomOf("other").CallAsync(new Write("new")));
        Assert.Equal([" 1", "new 1", "new 1"], await ReadAllAsync());
        await using var watcher = RoomOf("watched").WatchAsync<Note>().GetAsyncEnumerator();
        Assert.True(await watcher.MoveNextAsync());

        await ImportAsync(first);
        Assert.Equal(["restored 1", "new 2", "new 2"], await ReadAllAsync());
        var store = app.Get<RoomRuntime>().Node.Store;
        foreach (var key in new[] { SegmentOf("other", 1), SegmentOf("saved", 1), SegmentOf("saved", 65) })
            await store.TryWriteAsync(FleetRoomStore.RoomOf(key)!.Value, "{}"u8.ToArray(), expected: null, lifetime: null, default);
        await ImportAsync(second, "--overwrite");
        var segments = store.ListRoomsAsync(SegmentRecords.Type, "", after: null, default).Where(segment => !SegmentRecords.IsRemoved(segment.Value));
        Assert.Equal([SegmentOf("other", 1), SegmentOf("saved", 1)], await segments.Select(segment => $"$rooms/state/~history/{segment.Key}").ToListAsync());

        Assert.Equal(["restored 1", "restored 1", "new 1"], await ReadAllAsync());
        while (watcher.Current.Text != "restored")
            Assert.True(await watcher.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));

        // Unprotect would look for an unknown key by itself, but only in the first two minutes of a process.
        Assert.NotNull(app.Get<IKeyRingProvider>().GetCurrentKeyRing().GetAuthenticatedEncryptorByKeyId(oldKey, out _));
        Assert.Equal("ann", protector.Unprotect(login));

        void Add(IServiceCollection services)
        {
            services.AddRoom<NoteRoom>().Configure<RoomOptions>(rooms => rooms.CallTimeout = Eventually.Limit).AddHealthChecks().AddClusterActors();
            services.AddDataProtection().PersistKeysToClusterActors();
            if (database is not null)
                services.AddClusterActorsPostgreSql(database);
        }

        IRoomRef RoomOf(string id) => app.Get<IRooms>().Get<NoteRoom>(id);

        Task<string[]> ReadAllAsync() => Task.WhenAll(RoomOf("visited").CallAsync(new Read()), RoomOf("saved").CallAsync(new Read()), RoomOf("other").CallAsync(new Read()));

        async Task ImportAsync(params string[] arguments)
        {
            var console = CapturedConsole.WithRealTime();
            var code = await console.RunAsync(["backup", "import", .. arguments, "--manager", $"127.0.0.1:{port}", "--timeout", "60"]);
            Assert.True(code == 0, console.Output + console.Errors);
        }
    }

    private static string SegmentOf(string id, int first) => $"$rooms/state/~history/{{$rooms/state/note/{id}}}/history/{first:x12}";

    private static (string, string, long) RecordOf(string id) => ($"$rooms/state/note/{id}", """{"format":1,"state":{"text":"restored"}}""", 0);

    private static (string Ring, Guid Key) CreateKeyRing(string folder)
    {
        var keys = Directory.CreateDirectory(Path.Combine(folder, "keys"));
        using var services = new ServiceCollection().AddDataProtection().PersistKeysToFileSystem(keys).Services.BuildServiceProvider();
        var now = DateTimeOffset.UtcNow;
        var key = services.GetRequiredService<IKeyManager>().CreateNewKey(now.AddDays(-10), now.AddDays(10));
        return (new XElement("ring", XElement.Load(keys.GetFiles().Single().FullName)).ToString(), key.KeyId);
    }
}
