using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests.Contract;

/// <summary>Runs the scenarios of a hub on plain ASP.NET Core and with ClusterActors, and compares them.</summary>
public sealed class HubContractSpecs
{
    private static readonly string[] Endings = ["a result", "HubException", "a derived HubException", "a bug", "an ArgumentException", "a refusal"];
    private static readonly string[] Rejections = ["HubException", "a derived HubException", "a refusal", "a wrong key"];

    private static readonly ConcurrentDictionary<(string Parts, bool WithOutage), Lazy<Task<Transcript>>> Plain = new();

    public static TheoryData<string, bool> Registrations
    {
        get
        {
            TheoryData<string, bool> rows = [];
            foreach (var parts in ApplicationParts.ByName.Keys)
            {
                rows.Add(parts, true);
                rows.Add(parts, false);
            }

            return rows;
        }
    }

    [Theory]
    [MemberData(nameof(Registrations))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public Task A_hub_on_Kestrel_behaves_as_on_plain_SignalR(string parts, bool areBeforeOurs) =>
        CompareAsync(Hosting.Kestrel, parts, areBeforeOurs, instances: 1);

    [Theory]
    [MemberData(nameof(Registrations))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public Task A_hub_on_the_own_transport_behaves_as_on_plain_SignalR(string parts, bool areBeforeOurs) =>
        CompareAsync(Hosting.OwnTransport, parts, areBeforeOurs, instances: 1);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(Hosting.Kestrel, "filters and JSON options", true)]
    [InlineData(Hosting.OwnTransport, "wrapped services", false)]
    public Task Two_instances_behave_as_one_of_plain_SignalR(Hosting hosting, string parts, bool areBeforeOurs) =>
        CompareAsync(hosting, parts, areBeforeOurs, instances: 2);

    // An unexpected failure of a connect takes up to two seconds, so only the slow tests have those.
    private static async Task CompareAsync(Hosting hosting, string parts, bool areBeforeOurs, int instances)
    {
        var withOutage = instances > 1;
        var plain = await Plain.GetOrAdd((parts, withOutage), _ => new(() => RunAsync(Hosting.Plain, parts, true, instances: 1, withOutage))).Value;

        var ours = await RunAsync(hosting, parts, areBeforeOurs, instances, withOutage);

        ours.AssertAgreesWith(plain, hosting);
        Assert.Equal("7", ours.Of("call over JSON with a result: client"));
        Assert.Equal("ann: all, bo: all, anonymous: all", ours.Of("send to all: client"));
    }

    internal static async Task<Transcript> RunAsync(Hosting hosting, string parts, bool areBeforeOurs, int instances, bool withOutage)
    {
        await using var app = await new Deployment<GuestHub>(hosting)
        {
            Instances = instances,
            Before = services =>
            {
                ApplicationParts.AddBasics(hosting == Hosting.Plain ? services : services.AddRoom<TillRoom>());
                if (areBeforeOurs)
                    ApplicationParts.ByName[parts](services);
            },
            After = services =>
            {
                if (!areBeforeOurs)
                    ApplicationParts.ByName[parts](services);
                if (parts == "wrapped services")
                    ApplicationParts.WrapManager(services);
            },
            Pipeline = pipeline => pipeline.Use((http, next) =>
            {
                http.Items["middleware"] = "has run";
                return next(http);
            }),
        }.StartAsync();
        var transcript = new Transcript(app.Journal);

        await RecordConnectsAsync(transcript, app, withOutage);
        await using var ann = await ConnectAsync($"{app.FirstHub}?user=ann");
        await using var bo = await ConnectAsync($"{app.LastHub}?user=bo", messagePack: true);
        await using var anonymous = await ConnectAsync(app.LastHub);
        await RecordCallsAsync(transcript, "JSON", ann);
        await RecordCallsAsync(transcript, "MessagePack", bo);
        await RecordSendsAsync(transcript, ann, bo, anonymous);
        await RecordValuesAsync(transcript, ann, anonymous);
        return transcript;
    }

    // The reply shows that OnConnectedAsync has ended.
    private static async Task<HubClient> ConnectAsync(string url, bool messagePack = false)
    {
        var client = await HubClient.ConnectAsync(url, messagePack: messagePack);
        await client.CallAsync("Id");
        return client;
    }

    private static async Task RecordConnectsAsync(Transcript transcript, Deployment<GuestHub> app, bool withOutage)
    {
        foreach (var how in Rejections.Concat(withOutage ? ["an outage", "a bug", "an ArgumentException"] : []))
        {
            await transcript.RecordAsync($"connect with {how}", async () =>
            {
                using var client = await RawHubClient.ConnectAsync($"{app.FirstHub}?user=cy&how={Uri.EscapeDataString(how)}");
                var close = await client.ReceiveAsync();
                return $"{(close.TryGetProperty("allowReconnect", out _) ? "reconnects" : "stays away")} after {close.GetProperty("error")}";
            });
        }

        await transcript.RecordAsync("connect and leave", async () =>
        {
            List<string> received;
            await using (var client = await HubClient.ConnectAsync($"{app.FirstHub}?user=cy&how=a%20greeting"))
                received = await client.ReceiveUntilEndAsync();
            await Eventually.HoldsAsync(() => app.Journal.Seen.Any(line => line.StartsWith("cy has left", StringComparison.Ordinal)), "the hub is told");
            return string.Join(' ', received);
        });
    }

    private static async Task RecordCallsAsync(Transcript transcript, string protocol, HubClient client)
    {
        foreach (var how in Endings)
        {
            await transcript.RecordAsync($"call over {protocol} with {how}", async () => await client.CallAsync<int>("Run", how));
            await transcript.RecordAsync($"call over {protocol} that awaits, with {how}", async () => await client.CallAsync<int>("Renamed", how));
            foreach (var method in new[] { "Count", "CountInChannel", "CountInOwnReader" })
                await transcript.RecordAsync($"stream {method} over {protocol} with {how}", () => ReadAsync(client, method, how));
        }

        await transcript.RecordAsync($"policy over {protocol}", async () => await client.CallAsync<int>("Restricted"));
        await transcript.RecordAsync($"unknown method over {protocol}", async () => await client.CallAsync<int>("Missing"));
        await transcript.RecordAsync($"wrong argument over {protocol}", async () => await client.CallAsync<int>("Run", 1, 2));
        await transcript.RecordAsync($"surroundings over {protocol}", async () => await client.CallAsync<string>("Surroundings"));
        await transcript.RecordAsync($"upload over {protocol}", async () => await client.CallAsync<int>("Sum", AsyncEnumerable.Range(1, 3)));
    }

    private static async Task RecordSendsAsync(Transcript transcript, HubClient ann, HubClient bo, HubClient anonymous)
    {
        await Task.WhenAll(ann.CallAsync("Join", "red"), bo.CallAsync("Join", "red"), anonymous.CallAsync("Join", "blue"));
        string[] recipients =
        [
            "all", "others", "all except", "a group", "others in a group", "groups", "a user", "users", "a connection", "connections",
            "a closed connection", "a null user",
        ];
        foreach (var to in recipients)
        {
            await transcript.RecordAsync($"send to {to}", async () =>
            {
                await ann.CallAsync("Send", to, bo.Id);
                var got = await Task.WhenAll(new[] { ann, bo, anonymous }.Select(async client => string.Join(' ', await client.ReceiveUntilEndAsync())));
                return $"ann: {got[0]}, bo: {got[1]}, anonymous: {got[2]}";
            });
        }

        await transcript.RecordAsync("result of a client", async () => await ann.CallAsync<int>("Ask", bo.Id));
        await transcript.RecordAsync("send of 2 MiB", async () => await ann.CallAsync<object>("SendBytes", 2 << 20));
        await transcript.RecordAsync("send of a delegate", async () => await ann.CallAsync<object>("SendInvalid"));
        await transcript.RecordAsync("middleware", async () => await ann.CallAsync<string>("Request"));
        await transcript.RecordAsync("connection id", async () => await ann.CallAsync<string>("Id") switch
        {
            var id when id != ann.Id => "not that of the client",
            var id => id.Contains('~', StringComparison.Ordinal) ? "with the instance" : "random",
        });
    }

    private static async Task RecordValuesAsync(Transcript transcript, HubClient ann, HubClient other)
    {
        var card = new Dictionary<string, object> { ["holderName"] = "Änn <b>", ["holder_name"] = "Änn <b>", ["day"] = 2, ["secret"] = "1234" };
        var cards = Channel.CreateUnbounded<JsonElement>();
        other.Connection.On<JsonElement>("card", received => cards.Writer.TryWrite(received));
        await transcript.RecordAsync("value as a result", async () => await ann.CallAsync<JsonElement>("Echo", card));
        await transcript.RecordAsync("value in a message", async () =>
        {
            await ann.CallAsync("SendCard", other.Id, card);
            return await cards.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);
        });
    }

    private static async Task<object?> ReadAsync(HubClient client, string method, string how)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        List<string> items = [];
        try
        {
            await foreach (var item in client.Connection.StreamAsync<int>(method, how, limit.Token))
                items.Add($"{item}");
        }
        catch (HubException failure)
        {
            items.Add($"HubException: {failure.Message}");
        }

        return string.Join(' ', items);
    }
}
