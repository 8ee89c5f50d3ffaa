using System.Runtime.CompilerServices;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>The sample AiChat without a browser.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class AiChatSpecs
{
    private static readonly string TypesFile = Path.Combine(Repository.Root, "samples/AiChat/rooms.d.ts");
    private static readonly Lazy<string> CommittedTypes = new(() => File.ReadAllText(TypesFile));

    private sealed class ChatApp : WebApplicationFactory<AnswerJob>
    {
        // Each start updates the file.
        public string TypesBefore { get; } = CommittedTypes.Value;

        protected override void ConfigureWebHost(IWebHostBuilder builder) =>
            builder.UseSetting("Model:Script", "Hello").ConfigureLogging(logging => logging.ClearProviders());
    }

    private sealed class UnreliableModel() : DelegatingChatClient(new ScriptedModel("Hi"))
    {
        public bool IsDown { get; set; } = true;

        public string[] LastChat { get; private set; } = [];

        public override IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages, ChatOptions? options = null, CancellationToken cancellationToken = default)
        {
            LastChat = [.. messages.Select(message => $"{message.Role}: {message.Text}")];
            return IsDown ? throw new HttpRequestException("The model is down.") : base.GetStreamingResponseAsync(messages, options, cancellationToken);
        }
    }

    private sealed class FixedModel(string text, string? ending) : DelegatingChatClient(new ScriptedModel(""))
    {
        public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages, ChatOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            if (ending == "hangs")
                await Task.Delay(Timeout.Infinite, cancellationToken);
            yield return new(ChatRole.Assistant, text) { FinishReason = ending is null ? null : new ChatFinishReason(ending) };
        }
    }

    [Theory]
    [InlineData("Hi", "stop", "user assistant")]
    [InlineData("Hi", "length", "user assistant error")]
    [InlineData("Hi", null, "user error")]
    [InlineData(" ", "stop", "user error")]
    [InlineData("Hi", "hangs", "user error")]
    public async Task Only_a_whole_answer_is_saved_without_a_notice(string text, string? ending, string roles)
    {
        using var model = new FixedModel(text, ending);
        using var settings = new ConfigurationManager();
        settings.AddInMemoryCollection(ending == "hangs" ? [new("Model:MaxSilence", "00:00:00.05")] : []);
        await using var room = TestRoom.Start<ChatRoom>(services: services =>
            services.AddRoomJob<AnswerJob>().AddSingleton<IChatClient>(model).AddSingleton<IConfiguration>(settings));

        await room.CallAsync(new Ask("One"));
        await room.WaitForJobsAsync();

        Assert.Equal(roles, string.Join(' ', (await room.GetHistoryAsync<Line>()).Select(line => line.Role)));
        Assert.False((await room.GetViewAsync<ChatView>()).IsAnswering);
    }

    [Fact]
    public async Task The_sample_has_the_types_that_its_start_writes()
    {
        await using var app = new ChatApp();

        app.CreateClient().Dispose();

        Assert.Equal((await File.ReadAllTextAsync(TypesFile)).ReplaceLineEndings(), app.TypesBefore.ReplaceLineEndings());
    }

    [Fact]
    public async Task Without_settings_the_script_answers()
    {
        await using var app = new ChatApp();
        await using var client = await HubClient.ConnectAsync(app.Server, "/chat");
        using var limit = new CancellationTokenSource(Eventually.Limit);

        await client.CallAsync("ClusterActors.Call", "ai-chat", "first", "Ask", new Ask("Hi"), "a key");

        var lines = await client.Connection.FollowAsync<Line>("ClusterActors.Follow", ["ai-chat", "first"]).Take(2).ToListAsync(limit.Token);
        Assert.Equal([new(1, new("user", "Hi")), new(2, new("assistant", "Hello"))], lines);
        Assert.Equal("", (await client.Connection.WatchAsync<ChatView>("ClusterActors.Watch", ["ai-chat", "first"]).FirstAsync(limit.Token)).Model);
    }

    [Fact]
    public async Task The_model_does_not_see_an_erased_line()
    {
        using var model = new UnreliableModel { IsDown = false };
        await using var room = TestRoom.Start<ChatRoom>(services: services =>
            services.AddRoomJob<AnswerJob>().AddSingleton<IChatClient>(model).AddSingleton<IConfiguration>(new ConfigurationManager()));
        await room.CallAsync(new Ask("My password is 1234"));
        await room.WaitForJobsAsync();

        await room.CallAsync(new Erase(1));
        await room.CallAsync(new Ask("Two"));
        await room.WaitForJobsAsync();

        Assert.Equal(["assistant: Hi", "user: Two"], model.LastChat);
    }

    [Fact]
    public async Task A_model_that_keeps_failing_ends_with_an_error_and_the_next_question_is_answered()
    {
        using var model = new UnreliableModel();
        await using var room = TestRoom.Start<ChatRoom>(services: services =>
            services.AddRoomJob<AnswerJob>().AddSingleton<IChatClient>(model).AddSingleton<IConfiguration>(new ConfigurationManager()));

        await room.CallAsync(new Ask("One"));
        var refusal = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Ask("Too early")));
        await room.WaitForJobsAsync();
        model.IsDown = false;
        await room.CallAsync(new Ask("Two"));
        await room.WaitForJobsAsync();

        Assert.Equal(RoomError.Refused, refusal.Error);
        Assert.Equal(["user", "error", "user", "assistant"], (await room.GetHistoryAsync<Line>()).Select(line => line.Role));
        Assert.Equal(["user: One", "user: Two"], model.LastChat);
    }
}
