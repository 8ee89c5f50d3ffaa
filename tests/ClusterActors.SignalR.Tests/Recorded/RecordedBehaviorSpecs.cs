using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Contract;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.SignalR.Tests.Recorded;

/// <summary>Compares what the users of a few whole programs see with a <see cref="Recording"/> of each.</summary>
[Trait("Category", "Gate")]
public sealed class RecordedBehaviorSpecs
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Recorded");
    private static readonly string[] Filters = ["no", "early", "quoting", "late", "per-hub"];
    private static readonly string[] Payments = ["a refusal", "an outage"];
    private static readonly string[] Connects = ["outage", "ban"];

    [Theory]
    [InlineData(Hosting.Kestrel, "site-with-hubs")]
    [InlineData(Hosting.WithoutHubs, "site-without-hubs")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task HTTP_clients_get_the_recorded_responses(Hosting hosting, string program)
    {
        await using var app = await WalletSite.StartAsync(hosting);
        var transcript = new Transcript(app.Journal);

        foreach (var path in new[] { "reply", "view", "entry", "controller-refusal", "invalid-id", "events" })
            await GetAsync(path, "nothing");
        await GetAsync("events", "a catch-all");
        foreach (var errors in new[] { "nothing", "a catch-all", "compression", "UseExceptionHandler", "IExceptionHandler", "a lambda" })
        {
            await GetAsync("refusal", errors);
            await GetAsync("later-bug", errors);
        }

        Compare(program, transcript);

        Task GetAsync(string path, string errors) =>
            transcript.RecordAsync($"{path} behind {errors}", async () => await WalletSite.GetAsync($"{app.Url}/{path}?errors={errors}"));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(Hosting.Kestrel, "hub-on-kestrel")]
    [InlineData(Hosting.OwnTransport, "hub-on-own-transport")]
    public async Task The_hub_of_the_contract_behaves_as_recorded(Hosting hosting, string program) =>
        Compare(program, await HubContractSpecs.RunAsync(hosting, "filters and JSON options", areBeforeOurs: false, instances: 1, withOutage: true));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_NET_client_gets_the_recorded_events()
    {
        await using var app = await WalletHub.StartAsync();
        var transcript = new Transcript(app.Journal);

        foreach (var filter in Filters)
        {
            await using var client = await HubClient.ConnectAsync($"{app.FirstHub}?filter={filter}");
            await transcript.RecordAsync($"call with a refusal behind {filter} filter", async () => await client.CallAsync<string>("Pay", "a refusal", filter));
            foreach (var how in Payments)
                await transcript.RecordAsync($"command with {how} behind {filter} filter", () => CommandAsync(client, how));
        }

        await using var reader = await HubClient.ConnectAsync(app.FirstHub);
        await transcript.RecordAsync("follow through a deletion", () => FollowAsync(reader));
        await transcript.RecordAsync("watch", async () =>
        {
            await reader.CallAsync("Note", "watched", WalletRoom.Markup);
            return (await reader.Connection.WatchAsync<JsonElement>("Watch", ["watched"]).FirstAsync()).GetRawText();
        });

        Compare("dotnet-client", transcript);
    }

    [SkippableFact]
    [Trait("Category", "Slow")]
    public async Task A_page_gets_the_recorded_events()
    {
        Skip.IfNot(Tools.Has("node"), "needs Node.js");
        await using var app = await WalletHub.StartAsync();
        var transcript = new Transcript(app.Journal);

        foreach (var (filter, how) in Filters.SelectMany(_ => Payments, (filter, how) => (filter, how)))
            await OpenAsync($"command with {how} behind {filter} filter", $"filter={filter}", "command", how);
        await OpenAsync("follow through a deletion", "", "follow");
        foreach (var how in Connects)
            await OpenAsync($"connect with {how}", $"connect={how}", "connect");

        Compare("page", transcript);

        Task OpenAsync(string scenario, params string[] arguments) => transcript.RecordAsync(
            scenario, async () => (await Tools.RunNodeAsync(Folder, ["wallet.page.js", app.Url, .. arguments])).Output.Trim());
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_client_of_a_handler_gets_the_recorded_messages()
    {
        await using var worker = await TestWorker.StartAsync<WalletHandler>(services => services.AddRoom<WalletRoom>());
        await using var client = await worker.ConnectAsync();
        using var journal = new Journal();
        var transcript = new Transcript(journal);

        await BookAsync("markup", new Book(1, WalletRoom.Markup), messages: 3);
        await BookAsync("Chinese", new Book(1, "中"), messages: 3);
        await BookAsync("refusal", new Book(-1000, ""), messages: 1);
        await transcript.RecordAsync(
            "bug", async () => (await Assert.ThrowsAnyAsync<Exception>(() => client.AskAsync("{", Eventually.Limit))).Message.Split(':')[0]);

        Compare("handler", transcript);

        Task BookAsync(string scenario, Book call, int messages) => transcript.RecordAsync(scenario, async () =>
        {
            List<string> received = [await client.AskAsync(JsonSerializer.Serialize(call), Eventually.Limit)];
            while (received.Count < messages)
                received.Add(await client.ReceiveAsync(Eventually.Limit));
            return string.Join(", ", received);
        });
    }

    private static void Compare(string program, Transcript transcript) => Recording.Compare(
        $"tests/ClusterActors.SignalR.Tests/Recorded/Recordings/{program}.txt",
        string.Join('\n', from each in transcript.Observations
                          where each.Value != ""
                          select $"{each.Key} => {each.Value.ReplaceLineEndings(@"\n").Trim()}"));

    private static async Task<object?> CommandAsync(HubClient client, string how)
    {
        try
        {
            return await client.Connection.CommandAsync<string>("Pay", [how]);
        }
        catch (CommandException failure)
        {
            return $"{failure.Message} code={failure.Code} may={(failure.MayHaveHappened ? "true" : "false")}";
        }
    }

    private static async Task<object?> FollowAsync(HubClient client)
    {
        using var stop = new CancellationTokenSource();
        using var events = new Journal();
        await client.CallAsync("Note", "followed", "old");
        var following = ReadAsync();
        await SeesAsync(1);
        await client.CallAsync("Delete", "followed");
        await SeesAsync(2);
        await client.CallAsync("Note", "followed", "new");
        await SeesAsync(3);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        return string.Join(", ", events.Seen.Take(3));

        Task SeesAsync(int count) => Eventually.HoldsAsync(() => events.Seen.Count >= count, $"the follower has {count} events");

        async Task ReadAsync()
        {
            await foreach (var entry in client.Connection.FollowAsync<Wallet>("Notes", ["followed"], new() { OnError = _ => events.Note("error") }, stop.Token))
                events.Note(entry.Value.Note);
        }
    }
}
