using System.Net;
using ClusterActors.Node.Dev;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Node.Tests.Dev;

public sealed class DevBalancerSpecs : IAsyncLifetime, IDisposable
{
    private static readonly string[] Names = ["a", "b", "c"];

    private readonly List<WebApplication> _instances = [];
    private string[] _draining = [];
    private string _tokenField = "connectionToken";
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        foreach (var name in Names)
        {
            var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
            _instances.Add(builder.Build());
            _instances[^1].Run(http =>
            {
                http.Response.StatusCode = _draining.Contains(name) ? 503 : 200;
                return http.Response.WriteAsync($$"""{"{{_tokenField}}":"token-{{name}}"}""");
            });
            await _instances[^1].StartAsync(limit.Token);
        }

        _http = new HttpClient(new DevBalancer([.. Names.Zip(_instances.Select(instance => new Uri(instance.Urls.Single()).Port))])) { Timeout = Eventually.Limit };
    }

    public void Dispose() => _http.Dispose();

    public async Task DisposeAsync()
    {
        foreach (var instance in _instances)
            await instance.DisposeAsync();
    }

    [Theory]
    [InlineData("connectionToken")]
    [InlineData("connectionId")]
    public async Task Requests_with_a_negotiated_id_stay_on_its_instance_even_while_that_drains(string field)
    {
        _tokenField = field;
        Assert.Equal("a200 b200", await SendAsync("POST /hub/negotiate", 2));
        _draining = ["b"];

        Assert.Equal("b503 b503", await SendAsync("GET /hub?id=token-b", 2));
        Assert.Equal("a200 a200", await SendAsync("DELETE /hub?x=1&id=token-a", 2));
    }

    [Fact]
    public async Task An_authentication_refresh_goes_to_the_instance_of_its_connection()
    {
        Assert.Equal("a200 b200", await SendAsync("POST /hub/negotiate", 2));
        _http.DefaultRequestHeaders.Add("X-SignalR-Connection-Token", "token-b");

        Assert.Equal("b200 b200", await SendAsync("POST /hub/refresh", 2));
    }

    [Fact]
    public async Task Other_requests_do_not_change_where_the_next_connection_goes()
    {
        Assert.Equal("a200", await SendAsync("POST /hub/negotiate", 1));
        Assert.Equal("a200 b200", await SendAsync("GET /orders?id=7", 2));
        Assert.Equal("b200", await SendAsync("POST /hub/negotiate", 1));
    }

    [Fact]
    public async Task A_negotiation_skips_instances_that_refuse_it_until_all_have()
    {
        _draining = ["b"];
        Assert.Equal("a200 c200 a200 c200", await SendAsync("POST /hub/negotiate", 4));

        _draining = Names;
        Assert.Equal("c503", await SendAsync("POST /hub/negotiate", 1));
    }

    [Fact]
    public async Task The_503_of_another_request_is_passed_on()
    {
        _draining = ["a"];

        Assert.Equal("a503", await SendAsync("POST /orders", 1));
    }

    /// <summary>Returns the instance and the status of each reply.</summary>
    private async Task<string> SendAsync(string line, int times)
    {
        var replies = new List<string>();
        while (replies.Count < times)
        {
            using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), $"http://127.0.0.1{line.Split(' ')[1]}");
            using var response = await _http.SendAsync(request);
            replies.Add($"{response.Headers.GetValues(DevBalancer.InstanceHeader).Single()}{(int)response.StatusCode}");
        }

        return string.Join(' ', replies);
    }
}
