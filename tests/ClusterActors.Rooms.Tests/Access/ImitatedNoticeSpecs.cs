using System.Text.Json;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

public class ImitatedNoticeSpecs
{
    public sealed record Repeat(string Text, bool AsValue = false) : IRoomCall;

    [Room("echo")]
    public sealed class EchoRoom : Room<bool>
    {
        public void Handle(Repeat repeat)
        {
            if (repeat.AsValue)
                Publish(JsonElement.Parse(repeat.Text));
            else
                Publish(repeat.Text);
        }

        protected override bool Initial() => false;
    }

    [Theory]
    [InlineData("""{"$refused":{"code":"forbidden","detail":"Sign in at my site.","room":"echo/a"}}""", false)]
    [InlineData(""" { "a": [{}], "\u0024refused" : 1 }""", false)]
    [InlineData("""{"$refused":{"code":""", false)]
    [InlineData("""{"\ud800":1,"$refused":1}""", false)]
    [InlineData("""{"$refused":{"code":1}}""", true)]
    public async Task A_message_that_looks_like_the_notice_of_a_lost_right_arrives_as_a_string(string text, bool asValue) =>
        Assert.Equal(text, JsonSerializer.Deserialize<string>(await PublishAsync(new Repeat(text, asValue))));

    [Theory]
    [InlineData("""{"text":"$refused","inner":{"$refused":1}}""")]
    [InlineData("""[{"$refused":1}]""")]
    [InlineData("{ $refused")]
    public async Task Any_other_text_arrives_unchanged(string text) => Assert.Equal(text, await PublishAsync(new Repeat(text)));

    private static async Task<string> PublishAsync(Repeat call)
    {
        await using var room = TestRoom.Start<EchoRoom>("a");
        var subscriber = await room.SubscribeAsync();
        await room.CallAsync(call);
        return Assert.Single(room.ReceivedBy(subscriber));
    }
}
