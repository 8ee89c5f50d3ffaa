using System.Net;
using System.Net.Sockets;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Dialing;
using ClusterActors.Transport.Listening;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ClusterActors.Transport.Tests.Dialing;

public sealed class NameLookupSpecs
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<IPAddress[]> _reply = new();
    private readonly NameLookup _names;
    private int _lookups;

    public NameLookupSpecs() => _names = new NameLookup(_ =>
    {
        _lookups++;
        return _reply.Task;
    });

    [Fact]
    public async Task A_slow_lookup_does_not_use_up_the_timeout_of_a_dial()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var dialing = new Dialer(new ListenSettings(), _time) { Names = _names }
            .ConnectAfterLookupAsync("peer", ((IPEndPoint)listener.LocalEndpoint).Port, Limit);

        _time.Advance(Limit * 2);
        _reply.SetResult([IPAddress.Loopback]);

        using var socket = await dialing;
        Assert.Equal(listener.LocalEndpoint, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task The_attempt_after_a_timeout_joins_the_running_lookup_and_a_later_one_asks_again()
    {
        var first = ResolveAsync();
        _time.Advance(NameLookup.MinTimeout);
        var failure = await Assert.ThrowsAsync<SocketException>(() => first);
        Assert.Equal("the DNS lookup of 'peer' failed: no name server replied within 12 s", failure.Message);

        var second = ResolveAsync();
        _reply.SetResult([IPAddress.Loopback]);
        Assert.Equal(IPAddress.Loopback, Assert.Single(await second));
        Assert.Equal(1, _lookups);

        await ResolveAsync();
        Assert.Equal(2, _lookups);
    }

    [Fact]
    public async Task A_failed_lookup_keeps_its_code_and_names_the_host()
    {
        _reply.SetException(new SocketException((int)SocketError.HostNotFound));

        var failure = await Assert.ThrowsAsync<SocketException>(ResolveAsync);

        Assert.Equal(SocketError.HostNotFound, failure.SocketErrorCode);
        Assert.StartsWith("the DNS lookup of 'peer' failed", failure.Message, StringComparison.Ordinal);
    }

    private Task<IPAddress[]> ResolveAsync() => _names.ResolveAsync("peer", Limit, _time, CancellationToken.None).WaitAsync(Eventually.Limit);
}
