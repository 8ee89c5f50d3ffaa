using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>
/// What each member of <see cref="HubLifetimeManager{THub}"/> does across two servers. Microsoft's Redis backplane is the control.
/// <see cref="DeliverySpecs"/> has what ours promises beyond that, such as order.
/// </summary>
public abstract class LifetimeManagerContract(HubServers servers) : IAsyncLifetime
{
    [Collection(nameof(SharedFleet))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class On_the_own_transport(HubFleet servers) : LifetimeManagerContract(servers);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_Kestrel(WebFleet servers) : LifetimeManagerContract(servers);

    public sealed class On_the_Redis_backplane(RedisServers servers) : LifetimeManagerContract(servers), IClassFixture<RedisServers>
    {
        // It publishes once for each user, and 20,000 can exceed its timeout on a busy machine.
        protected override int LongList => 200;
    }

    private const string Method = "on";
    private const string Text = "hello";

    private static readonly object?[] Arguments = [Text];

    private readonly string _group = $"group {Guid.NewGuid()}";
    private readonly SortedDictionary<char, HubClient> _clients = [];

    protected virtual int LongList => 20_000;

    /// <summary>The manager of the first server. The clients a and b are local to it, and c and d are remote.</summary>
    private HubLifetimeManager<TestHub> Manager => servers.ServicesOf(0).GetRequiredService<HubLifetimeManager<TestHub>>();

    // The user ann has a connection on both servers, and d is anonymous.
    public async Task InitializeAsync()
    {
        _clients['a'] = await servers.ConnectAsync(0, "ann");
        _clients['b'] = await servers.ConnectAsync(0, "bo", messagePack: true);
        _clients['c'] = await servers.ConnectAsync(1, "ann", messagePack: true);
        _clients['d'] = await servers.ConnectAsync(1);
        foreach (var client in _clients.Values)
            await client.CallAsync("Node");
    }

    public async Task DisposeAsync()
    {
        foreach (var client in _clients.Values)
            await client.DisposeAsync();
    }

    [SkippableFact]
    public async Task A_send_to_all_reaches_both_servers_except_for_the_excluded_connections()
    {
        await ExpectAsync("abcd", Manager.SendAllAsync(Method, Arguments));
        await ExpectAsync("ad", Manager.SendAllExceptAsync(Method, Arguments, [.. Ids("bc"), "unknown"]));
    }

    [SkippableFact]
    public async Task A_send_to_connections_reaches_local_and_remote_ones_and_ignores_unknown_ids()
    {
        await ExpectAsync("b", Manager.SendConnectionAsync(Id('b'), Method, Arguments));
        await ExpectAsync("c", Manager.SendConnectionAsync(Id('c'), Method, Arguments));
        await ExpectAsync("", Manager.SendConnectionAsync("unknown", Method, Arguments));
        await ExpectAsync("ad", Manager.SendConnectionsAsync(["unknown", .. Ids("ad")], Method, Arguments));
    }

    [SkippableFact]
    public async Task A_send_to_a_group_reaches_its_members_except_for_the_excluded_connections()
    {
        await JoinAsync("acd", _group);

        await ExpectAsync("acd", Manager.SendGroupAsync(_group, Method, Arguments));
        await ExpectAsync("ad", Manager.SendGroupExceptAsync(_group, Method, Arguments, Ids("c")));
        await ExpectAsync("", Manager.SendGroupAsync(_group.ToUpperInvariant(), Method, Arguments));
    }

    [SkippableFact]
    public async Task A_member_of_two_listed_groups_receives_the_message_twice()
    {
        await JoinAsync("ac", _group);
        await JoinAsync("cd", $"other {_group}");

        await ExpectAsync("accd", Manager.SendGroupsAsync([_group, $"other {_group}"], Method, Arguments));
    }

    [SkippableFact]
    public async Task A_send_to_a_user_reaches_all_its_connections_and_no_group_of_that_name()
    {
        await JoinAsync("d", "ann");

        await ExpectAsync("ac", Manager.SendUserAsync("ann", Method, Arguments));
        await ExpectAsync("abc", Manager.SendUsersAsync(["ann", "bo", "offline"], Method, Arguments));
        await ExpectAsync("", Manager.SendUserAsync("Ann", Method, Arguments));
    }

    [SkippableTheory]
    [InlineData("a")]
    [InlineData("c")]
    public async Task Adding_or_removing_a_member_twice_is_the_same_as_once(string member)
    {
        await Manager.RemoveFromGroupAsync(Id(member[0]), _group);
        await JoinAsync(member + member, _group);
        await ExpectAsync(member, Manager.SendGroupAsync(_group, Method, Arguments));

        await Manager.RemoveFromGroupAsync(Id(member[0]), _group);
        await ExpectAsync("", Manager.SendGroupAsync(_group, Method, Arguments));
    }

    [SkippableFact]
    public async Task A_disconnect_leaves_the_other_connections_of_its_group_and_user_reachable()
    {
        await JoinAsync("cd", _group);
        _clients.Remove('c', out var gone);
        await gone!.DisposeAsync();
        await servers.Events.WaitForAsync($"disconnected {gone.Id}");

        await ExpectAsync("d", Manager.SendGroupAsync(_group, Method, Arguments));
        await ExpectAsync("a", Manager.SendUserAsync("ann", Method, Arguments));
        await ExpectAsync("", Manager.SendConnectionAsync(gone.Id, Method, Arguments));
    }

    [SkippableFact]
    public Task A_null_user_reaches_no_connection() => ExpectAsync("", Manager.SendUserAsync(null!, Method, Arguments));

    [SkippableFact]
    public async Task Null_entries_of_a_list_are_skipped_and_an_empty_list_is_no_error()
    {
        await JoinAsync("d", _group);

        await ExpectAsync("d", Manager.SendGroupsAsync([null!, _group], Method, Arguments));
        await ExpectAsync("b", Manager.SendUsersAsync([null!, "bo"], Method, Arguments));
        await ExpectAsync("c", Manager.SendConnectionsAsync([null!, Id('c')], Method, Arguments));
        await ExpectAsync("", Task.WhenAll(Manager.SendGroupsAsync([], Method, Arguments), Manager.SendUsersAsync([], Method, Arguments)));
    }

    [SkippableFact]
    public async Task A_null_group_or_connection_throws()
    {
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.SendGroupAsync(null!, Method, Arguments));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.SendGroupExceptAsync(null!, Method, Arguments, []));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.SendConnectionAsync(null!, Method, Arguments));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.AddToGroupAsync(Id('a'), null!));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.AddToGroupAsync(null!, _group));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.RemoveFromGroupAsync(Id('a'), null!));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Manager.RemoveFromGroupAsync(null!, _group));
    }

    [SkippableFact]
    public Task A_long_list_of_users_reaches_its_first_and_last_user_once() =>
        ExpectAsync("abc", Manager.SendUsersAsync(["bo", .. Enumerable.Range(2, LongList - 2).Select(number => $"user {number}"), "ann"], Method, Arguments));

    [SkippableTheory]
    [InlineData('a')]
    [InlineData('b')]
    [InlineData('c')]
    [InlineData('d')]
    public async Task An_invocation_returns_the_result_or_the_error_of_the_client(char client)
    {
        _clients[client].Connection.On("fail", int () => throw new InvalidOperationException("not today"));

        Assert.Equal(42, await InvokeAsync(client, "twice", [21]));
        var failure = await Assert.ThrowsAsync<HubException>(() => InvokeAsync(client, "fail", []));
        Assert.Equal("not today", failure.Message);
    }

    [SkippableFact]
    public Task An_invocation_of_an_unknown_connection_throws() =>
        Assert.ThrowsAsync<IOException>(() => Manager.InvokeConnectionAsync<int>("unknown", "twice", [1], CancellationToken.None).WaitAsync(Eventually.Limit));

    private string Id(char client) => _clients[client].Id;

    private string[] Ids(string clients) => [.. clients.Select(Id)];

    private Task<int> InvokeAsync(char client, string method, object?[] arguments) =>
        Manager.InvokeConnectionAsync<int>(Id(client), method, arguments, CancellationToken.None).WaitAsync(Eventually.Limit);

    private async Task JoinAsync(string clients, string group)
    {
        foreach (var id in Ids(clients))
            await Manager.AddToGroupAsync(id, group);
    }

    // Redis keeps no order between its channels, so the end marker is sent only after the expected messages have arrived.
    private async Task ExpectAsync(string recipients, Task send)
    {
        await send.WaitAsync(Eventually.Limit);
        foreach (var recipient in recipients)
            Assert.Equal(Text, await _clients[recipient].ReceiveAsync());
        await Manager.SendAllAsync(Method, [HubClient.End]);
        foreach (var client in _clients.Values)
            Assert.Empty(await client.ReceiveUntilEndAsync());
    }
}
