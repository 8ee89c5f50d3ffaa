using ClusterActors.Actors.Worker;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Node.Tests.Operator;

public class SendCommandSpecs
{
    public sealed class Users : IBusinessHandler, IClientGate
    {
        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => new(ClientAdmission.Accept(request?.Path[1..]));

        public void OnMessage(IClient client, in ClientMessage message) => client?.Send(client.ConnectionId);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Send_delivers_lists_and_disconnects_and_names_a_worker_that_does_not_confirm()
    {
        await using var fleet = await TestFleet.StartAsync<Users>(workers: 2, services: null, "akkaMember=off");
        await using var first = await fleet.Workers[0].ConnectAsync("/ann");
        await using var second = await fleet.Workers[1].ConnectAsync("/ann");
        string[] ids = [await first.AskAsync("id"), await second.AskAsync("id")];
        var workers = fleet.Workers.Select(worker => worker.Services.GetRequiredService<IBusinessHost>().Groups).ToList();
        await Task.WhenAll(workers.Zip(ids, (groups, id) => groups.AddAsync(id, "linked")));
        foreach (var groups in workers)
            await Eventually.HoldsAsync(async () => (await groups.CountAsync("linked")).Count == 2, () => "the workers are linked");

        Assert.Equal(("Sent.\n", ""), await SendAsync("--user", "ann", "hello"));
        Assert.Equal(("hello", "hello"), (await first.ReceiveAsync(), await second.ReceiveAsync()));
        Assert.Equal(($"{ids[0]}  ann\n{ids[1]}  ann\n2 connections.\n", ""), await SendAsync("--user", "ann", "--who"));

        await fleet.Workers[1].KillAsync();
        var (output, warning) = await SendAsync("--user", "ann", "--json", "--", "--again");
        Assert.Equal("{\"unconfirmed\":[\"worker-2\"]}\n", output);
        Assert.Contains("have not confirmed", warning, StringComparison.Ordinal);
        Assert.Equal("--again", await first.ReceiveAsync());

        await SendAsync("--user", "ann", "--disconnect", "bye");
        var closed = await Assert.ThrowsAsync<ClientClosedException>(() => first.ReceiveAsync(Eventually.Limit));
        Assert.Equal((1008, "bye"), (closed.Code, closed.Reason));

        async Task<(string Output, string Error)> SendAsync(params string[] arguments)
        {
            var console = CapturedConsole.WithRealTime();
            Assert.True(await console.RunAsync(["send", "--manager", $"127.0.0.1:{fleet.ManagerPort}", "--timeout", "60", .. arguments]) == 0, console.Errors);
            return (console.Output, console.Errors);
        }
    }

    [Theory]
    [InlineData("exactly one of user, group, connection and everyone", "hello")]
    [InlineData("Specify the text", "--everyone")]
    [InlineData("'--disconect' is not an option", "--user", "ann", "--disconect")]
    [InlineData("both hub and method", "--everyone", "--hub", "/auction")]
    [InlineData("exactly one of user and connection", "--everyone", "--disconnect")]
    [InlineData("leave out the text", "--group", "tea", "--who", "hello")]
    public async Task A_usage_error_sends_nothing(string error, params string[] arguments)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync(["send", .. arguments]));

        Assert.Contains(error, console.Errors, StringComparison.Ordinal);
    }
}
