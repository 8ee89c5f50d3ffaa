using System.Security.Cryptography;
using System.Text;
using ClusterActors.Client;
using ClusterActors.FleetTests.Rooms;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Reloading;

/// <summary>
/// The fleet's secret is rotated as the manual describes, while clients call rooms. That load uses Akka.Remote, the links between
/// workers, replication and the leader's lease.
/// </summary>
public sealed class SecretRotationSpecs(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const int RoomCount = 30;

    private readonly TemporaryFiles _files = new();
    private readonly RoomFleet _fleet = new(["n1", "n2", "n3"], settings: "security.anonymousView=off");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task A_rotation_fails_no_call_closes_no_link_and_admits_no_caller_without_the_secret()
    {
        string[] secrets = [.. Enumerable.Range(0, 3).Select(_ => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)))];
        await StartAsync(secrets[0]);
        using var stop = new CancellationTokenSource();
        var refusals = Task.Run(() => CountRefusalsAsync(stop.Token));
        var load = new CounterLoad(_fleet.Members, RoomCount, TimeSpan.FromMilliseconds(20));
        await using (load)
        {
            await _fleet.AllReplyAsync(load);
            var errorsOfStart = load.Errors.Count;
            load.TakeSlowest();

            // In the second rotation, the links no longer rest on the secret of their handshake.
            await RotateAsync(secrets[0], secrets[1], load);
            await RotateAsync(secrets[1], secrets[2], load);

            Assert.Empty(load.Errors.Skip(errorsOfStart));
            output.WriteLine($"the slowest call took {load.TakeSlowest().TotalMilliseconds:0} ms");
            await stop.CancelAsync();
        }

        Assert.Empty(load.Duplicates);
        Assert.True(_fleet.Members.All(node => !node.Output.Contains("has been withdrawn", StringComparison.Ordinal)), _fleet.Context());
        Assert.True(await refusals > 0);
        output.WriteLine($"{load.Acknowledged().Sum(room => room.Count())} calls were acknowledged, and {await refusals} requests without the secret were refused");
    }

    private static SharedSecret SecretOf(string text) => SharedSecret.TryCreate(Encoding.ASCII.GetBytes(text), out var secret, out _) ? secret : null!;

    private static ManagerClient ClientOf(FleetMember node, string? secret) =>
        new([node.Address], new ClientSettings { Timeout = Eventually.Limit, HandshakeTimeout = Eventually.Limit, Key = secret is null ? null : new AccessKey(SecretOf(secret), AccessScope.Operator, "ann") });

    private static async Task<bool> AcceptsAsync(FleetMember node, string secret)
    {
        await using var client = ClientOf(node, secret);
        try
        {
            await client.ViewAsync();
            return true;
        }
        catch (ManagerUnreachableException failure) when (failure.Message.Contains("secret", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private async Task StartAsync(string secret)
    {
        foreach (var node in _fleet.Members)
        {
            node.Settings.Add($"security.secretFile={_files.Write($"{node.Node}.secret", secret)}");
            node.Settings.Add($"security.secondSecretFile={Path.Combine(_files.Root, $"{node.Node}.second")}");
        }

        await ProcessFleet.StartAsync(_fleet.Members);
        await using var client = ClientOf(_fleet[0], secret);
        await Eventually.HoldsAsync(HaveLeasesAsync, () => $"all nodes run rooms\n{_fleet.Context()}");

        async Task<bool> HaveLeasesAsync()
        {
            try
            {
                return (await client.RoomsAsync(new RoomsRequest(), CancellationToken.None)).Workers.Count(worker => worker.HasLease) == _fleet.Members.Count;
            }
            catch (FleetException)
            {
                return false;
            }
        }
    }

    private async Task RotateAsync(string old, string next, CounterLoad load)
    {
        foreach (var node in _fleet.Members)
            _files.Write($"{node.Node}.second", next);
        foreach (var node in _fleet.Members)
            await Eventually.HoldsAsync(() => AcceptsAsync(node, next), () => $"{node.Node} accepts the new secret\n{_fleet.Context()}");
        await _fleet.AllReplyAsync(load);

        // For a while, the fleet has nodes that no longer accept the old secret, and nodes that still prefer it.
        foreach (var nodes in new[] { _fleet.Members.Take(1), _fleet.Members.Skip(1) })
        {
            foreach (var node in nodes)
                File.Move(Path.Combine(_files.Root, $"{node.Node}.second"), Path.Combine(_files.Root, $"{node.Node}.secret"), overwrite: true);
            foreach (var node in nodes)
            {
                // Polling with the old secret would open links that the node has to close.
                var line = $"security.secretFile: {SecretOf(old).Fingerprint} -> {SecretOf(next).Fingerprint}";
                await _fleet.LogsAsync(node, line);
                Assert.False(await AcceptsAsync(node, old));
            }

            await _fleet.AllReplyAsync(load);
        }
    }

    /// <summary>Asks every node for the fleet's view and a room's state, without a secret. Any other outcome than a refusal fails the test.</summary>
    private async Task<int> CountRefusalsAsync(CancellationToken stop)
    {
        var count = 0;
        for (; !stop.IsCancellationRequested; await Task.Delay(20, CancellationToken.None))
        {
            foreach (var node in _fleet.Members)
            {
                await using var client = ClientOf(node, secret: null);
                Func<Task>[] requests =
                [
                    () => client.ViewAsync(cancellation: CancellationToken.None),
                    () => client.RoomsAsync(new RoomsRequest { Type = "counter", Id = CounterLoad.NameOf(0) }, CancellationToken.None),
                ];
                foreach (var request in requests)
                    Assert.Equal(FailureCode.NotAuthorized, (await Assert.ThrowsAsync<RequestRefusedException>(request)).Code);
                count += requests.Length;
            }
        }

        return count;
    }
}
