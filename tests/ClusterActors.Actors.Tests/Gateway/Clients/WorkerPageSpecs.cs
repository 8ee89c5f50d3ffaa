using System.Net;
using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>The page that a worker with <c>worker.page</c> serves on its business port (PROTOCOL.md section 7).</summary>
public class WorkerPageSpecs
{
    [Fact]
    public async Task The_client_port_serves_the_chat_page_with_the_manager_list_and_the_chat_itself()
    {
        await using var node = await TestNode.StartAsync(
            "clustersSwitch = 0, worker { handler = chat, page = on, pageManagers = [\"10.0.0.1:9090\", \"[::1]:9091\"], maxClientCount = 1 }");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{node.BusinessPort}/") };
        using var client = await WebSocketPeer.ConnectAsync(node.BusinessPort);
        await client.SendTextAsync("op=enter&room=tea&name=Ann");
        Assert.Equal("event=entered&room=tea&node=node-1", await client.ReadTextAsync());

        // A page takes no client's place.
        using var page = await http.GetAsync(new Uri("?x=1", UriKind.Relative));
        using var script = await http.GetAsync(new Uri("clusteractors.js", UriKind.Relative));
        using var other = await http.GetAsync(new Uri("favicon.ico", UriKind.Relative));

        Assert.Equal((HttpStatusCode.OK, "text/html"), (page.StatusCode, page.Content.Headers.ContentType?.MediaType));
        Assert.Contains("<meta name=\"managers\" content=\"10.0.0.1:9090 [::1]:9091\">", await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal((HttpStatusCode.OK, "text/javascript"), (script.StatusCode, script.Content.Headers.ContentType?.MediaType));
        Assert.Contains("class FleetClient", await script.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.UpgradeRequired, other.StatusCode);
    }

    [Fact]
    public async Task A_custom_page_file_is_served_with_the_manager_list_filled_in()
    {
        using var files = new TemporaryFiles();
        var file = files.Write("shop.html", "<meta name=managers content='{managers}'>Größe");
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, worker {{ handler = echo, page = \"{file}\", pageManagers = [\"10.0.0.1:9090\"] }}");
        using var http = new HttpClient();

        Assert.Equal("<meta name=managers content='10.0.0.1:9090'>Größe", await http.GetStringAsync(new Uri($"http://127.0.0.1:{node.BusinessPort}/")));
    }
}
