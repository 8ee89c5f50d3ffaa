using System.Net;
using System.Net.Sockets;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Dialing;
using ClusterActors.Transport.Listening;
using Xunit;

namespace ClusterActors.Transport.Tests.Dialing;

public sealed class AddressRaceSpecs
{
    private static readonly IPAddress First = IPAddress.Parse("127.0.0.2");
    private static readonly IPAddress Second = IPAddress.Loopback;
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(1);

    private readonly List<string> _discarded = [];

    [Fact]
    public void Address_families_alternate_and_duplicates_are_removed()
    {
        string[] resolved = ["::1", "::2", "::3", "127.0.0.1", "::ffff:127.0.0.1", "127.0.0.2"];

        var ordered = AddressRace.Order(resolved.Select(IPAddress.Parse));

        Assert.Equal(["::1", "127.0.0.1", "::2", "127.0.0.2", "::3"], ordered.Select(address => address.ToString()));
    }

    [Fact]
    public async Task The_second_address_wins_when_the_first_is_silent() =>
        Assert.Equal("second", await RaceAsync(Short, SilentAsync, _ => Task.FromResult("second")));

    [Fact]
    public async Task A_failed_attempt_starts_the_next_one_immediately() =>
        Assert.Equal("second", await RaceAsync(TimeSpan.FromDays(1), RefusedAsync, _ => Task.FromResult("second")));

    [Fact]
    public async Task A_slow_first_address_still_wins_after_the_second_has_failed()
    {
        var slow = new TaskCompletionSource<string>();
        var secondStarted = new TaskCompletionSource();
        var race = RaceAsync(Short, _ => slow.Task, stop =>
        {
            secondStarted.SetResult();
            return RefusedAsync(stop);
        });
        await secondStarted.Task.WaitAsync(Eventually.Limit);

        slow.SetResult("first");

        Assert.Equal("first", await race);
    }

    [Fact]
    public async Task A_connection_that_opens_after_the_winner_is_closed()
    {
        await RaceAsync(Short, LateAsync, _ => Task.FromResult("second"));

        Assert.Equal(["late"], _discarded);

        static async Task<string> LateAsync(CancellationToken stop)
        {
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return "late";
        }
    }

    [Fact]
    public async Task The_socket_error_is_reported_when_every_address_fails()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() => RaceAsync(Short, RefusedAsync, RefusedAsync));

        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    [Fact]
    public Task An_error_from_a_server_that_answered_is_not_hidden_by_the_next_address() =>
        Assert.ThrowsAsync<InvalidDataException>(() => RaceAsync(Short, _ => Task.FromException<string>(new InvalidDataException()), RefusedAsync));

    [Fact]
    public async Task Cancellation_ends_all_attempts()
    {
        using var cancel = new CancellationTokenSource();
        var race = AddressRace.RunAsync([First, Second], Short, (_, stop) => SilentAsync(stop), _discarded.Add, cancel.Token);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race.WaitAsync(Eventually.Limit));
    }

    [SkippableTheory]
    [InlineData(true, 0)] // the first address drops connection requests
    [InlineData(false, 3)] // it accepts them, and the caller asks to start with the next address
    public async Task The_dialer_reaches_the_second_address_of_a_name(bool isSilent, int firstAddress)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "needs a second loopback address");
        using var live = TcpPort.Open();
        using var other = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        other.Bind(new IPEndPoint(First, live.Port));
        other.Listen(0);

        // With a full backlog the system drops further connection requests.
        using var occupant = isSilent ? await TcpPeer.ConnectAsync(new IPEndPoint(First, live.Port)) : null;
        var dialer = new Dialer(new ListenSettings(), TimeProvider.System)
        {
            Names = new NameLookup(_ => Task.FromResult<IPAddress[]>([First, Second])),
            FirstAddress = firstAddress,
        };

        using var socket = await dialer.ConnectAfterLookupAsync("two-addresses", live.Port, TimeSpan.FromSeconds(30));

        Assert.Equal(new IPEndPoint(Second, live.Port), socket.RemoteEndPoint);
    }

    private static async Task<string> SilentAsync(CancellationToken stop)
    {
        await Task.Delay(Timeout.Infinite, stop);
        return "never";
    }

    private static Task<string> RefusedAsync(CancellationToken stop) => Task.FromException<string>(new SocketException((int)SocketError.ConnectionRefused));

    private Task<string> RaceAsync(TimeSpan delay, Func<CancellationToken, Task<string>> first, Func<CancellationToken, Task<string>> second) =>
        AddressRace.RunAsync([First, Second], delay, (address, stop) => address.Equals(First) ? first(stop) : second(stop), _discarded.Add, CancellationToken.None)
            .WaitAsync(Eventually.Limit);
}
