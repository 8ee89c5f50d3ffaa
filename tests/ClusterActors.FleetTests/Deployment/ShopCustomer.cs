using System.Text.RegularExpressions;
using ClusterActors.SignalR.Client;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>A customer of the sample WebShop who goes directly to an instance.</summary>
internal sealed partial class ShopCustomer : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false })
    {
        Timeout = Eventually.Limit,
    };

    private string _login = "";

    public async Task SignInAsync(string instance, string name)
    {
        var address = new Uri($"{instance}/Login");
        using var page = await _http.GetAsync(address);
        using var form = new FormUrlEncodedContent(new Dictionary<string, string>
        {
            ["name"] = name,
            ["__RequestVerificationToken"] = Token().Match(await page.Content.ReadAsStringAsync()).Groups[1].Value,
        });
        _http.DefaultRequestHeaders.Add("Cookie", CookieOf(page));
        using var reply = await _http.PostAsync(address, form);
        _login = CookieOf(reply);
        _http.DefaultRequestHeaders.Remove("Cookie");
        _http.DefaultRequestHeaders.Add("Cookie", _login);
    }

    public Task<string> ReadAsync(string page) => _http.GetStringAsync(new Uri(page));

    /// <summary>Buys a teapot, and returns the number that is left.</summary>
    public async Task<int> BuyAsync(string instance)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var hub = new HubConnectionBuilder().WithUrl($"{instance}/hubs/shop", options => options.Headers["Cookie"] = _login).Build();
        await hub.StartAsync(limit.Token);
        return await hub.CommandAsync<int>("ClusterActors.Call", ["product", "teapot", "Buy", new { }], cancel: limit.Token);
    }

    public void Dispose() => _http.Dispose();

    private static string CookieOf(HttpResponseMessage reply) => string.Join("; ", reply.Headers.GetValues("Set-Cookie").Select(each => each.Split(';')[0]));

    [GeneratedRegex("name=\"__RequestVerificationToken\"[^>]* value=\"([^\"]+)\"")]
    private static partial Regex Token();
}
