using System.Net;
using ClusterActors.Client;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Web.Tests.Http;

[Trait("Category", "Slow")]
public class SecretRotationSpecs
{
    private static readonly string[] Kinds = ["Operator", "Viewer", "Push"];

    [Fact]
    public async Task Sessions_streams_and_backends_follow_a_rotation()
    {
        using var files = new TemporaryFiles();
        using var browser = new SocketsHttpHandler { UseCookies = false };
        await using var node = await WebNode.StartAsync(null, SettingsOf(files), browser);
        var services = new ServiceCollection().AddFleetPublisher(node.Client.BaseAddress!.ToString(), files.Write("backend", "the old Push secret"));
        await using var backend = services.BuildServiceProvider();
        var publisher = backend.GetRequiredService<IFleetPublisher>();
        await publisher.SendAsync(PushTarget.Group("news"), "before");
        var oldSession = await SignInAsync(node, "the old Viewer secret");
        using var listen = new HttpRequestMessage(HttpMethod.Get, "/api/v1/stream") { Headers = { { "Cookie", oldSession } } };
        using var stream = await node.Client.SendAsync(listen, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, stream.StatusCode);

        foreach (var kind in Kinds)
            files.Write($"{kind}.second", $"the new {kind} secret");
        await AcceptsAsync(node, "new", true);
        await AcceptsAsync(node, "old", true);
        var newSession = await SignInAsync(node, "the new Operator secret");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, "/api/v1/fleet", $"Cookie: {oldSession}"));

        foreach (var kind in Kinds)
            File.Move(Path.Combine(files.Root, $"{kind}.second"), Path.Combine(files.Root, kind), overwrite: true);
        await AcceptsAsync(node, "old", false);

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "/api/v1/fleet", $"Cookie: {oldSession}"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, "/api/v1/fleet", $"Cookie: {newSession}"));
        await stream.Content.ReadAsStringAsync().WaitAsync(Eventually.Limit);
        Assert.Equal("not-authorized", (await Assert.ThrowsAsync<PushException>(() => publisher.SendAsync(PushTarget.Group("news"), "refused"))).Code);
        files.Write("backend", "the new Push secret");
        await publisher.SendAsync(PushTarget.Group("news"), "after");
    }

    private static IEnumerable<string> SettingsOf(TemporaryFiles files) => Kinds
        .SelectMany(kind => new[]
        {
            $"security.{char.ToLowerInvariant(kind[0])}{kind[1..]}SecretFile={files.Write(kind, $"the old {kind} secret")}",
            $"security.second{kind}SecretFile={Path.Combine(files.Root, $"{kind}.second")}",
        })
        .Concat([$"security.secretFile={files.Write("fleet", "the secret of the fleet")}", "security.anonymousView=off"]);

    private static async Task<string> SignInAsync(WebNode node, string secret)
    {
        using var response = await node.SendAsync("POST", "/api/v1/session", $$"""{"secret":"{{secret}}"}""");
        return Assert.Single(response.Headers.GetValues("Set-Cookie")).Split(';')[0];
    }

    private static async Task<HttpStatusCode> StatusAsync(WebNode node, string path, string header)
    {
        using var response = await node.SendAsync("GET", path, null, header);
        return response.StatusCode;
    }

    private static async Task AcceptsAsync(WebNode node, string age, bool isAccepted)
    {
        // Each wrong secret lengthens the delay of the next, so wait for the node itself before asking over HTTP.
        var live = Core.Hosting.NodeContext.In(node.System)!.Live;
        await Eventually.HoldsAsync(
            () => Kinds.All(kind => live.Current.Security.Accepted().Contains(SecretOf($"the {age} {kind} secret")) == isAccepted), "the secrets are reloaded");
        foreach (var kind in Kinds)
        {
            var status = await StatusAsync(node, "/api/v1/session", $"Authorization: Bearer the {age} {kind} secret");
            Assert.Equal(isAccepted ? HttpStatusCode.OK : HttpStatusCode.Unauthorized, status);
        }

        static Protocol.Access.SharedSecret? SecretOf(string text) =>
            Protocol.Access.SharedSecret.TryCreate(System.Text.Encoding.UTF8.GetBytes(text), out var secret, out _) ? secret : null;
    }
}
