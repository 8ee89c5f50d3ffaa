using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

public class ClientPageSpecs
{
    private const string One = """{"id":42,"address":"[::1]:50123","user":"老 & ann","port":9090,"since":1234,"webSocket":true,"tls":false}""";
    private static readonly ClientView Ann = new(42, "[::1]:50123", 9090, 1234, IsWebSocket: true, IsEncrypted: false) { User = "老 & ann" };

    private static Reply Answer(string clients, string count = "1", string more = "0") => Reply.Done(new("count", count), new("more", more), new("clients", clients));

    [Fact]
    public void A_client_page_round_trips()
    {
        var values = new ClientPage(7, [Ann, Ann with { User = null }], HasMore: true).ToValues();

        Assert.StartsWith($"[{One.Replace("&", "\\u0026", StringComparison.Ordinal)},", values[2].Value, StringComparison.Ordinal);
        Assert.True(ClientPage.TryRead(Reply.Done(values), out var page, out var reason), reason);
        Assert.Equal((7, true), (page!.Count, page.HasMore));
        Assert.Equal([Ann, Ann with { User = null }], page.Clients);
    }

    [Fact]
    public void A_user_name_is_truncated_and_its_line_breaks_are_replaced()
    {
        Assert.True(ClientPage.TryRead(Reply.Done(new ClientPage(1, [Ann with { User = "a\n" + new string('b', 200) }], false).ToValues()), out var page, out _));

        Assert.Equal("a?" + new string('b', 123) + "...", page!.Clients[0].User);
    }

    [Theory]
    [InlineData("{}", "clients must be a JSON array")]
    [InlineData("""[{"id":1}]""", "clients[0]: address must be a string")]
    [InlineData("""[{"id":-1,"address":"1.2.3.4:5"}]""", "clients[0]: id must be a whole number from 0")]
    [InlineData("""[{"id":1,"address":"here"}]""", "clients[0]: address 'here' must be an IP address and a port")]
    [InlineData("""[{"id":1,"address":"1.2.3.4:5","user":"a\nb"}]""", "clients[0]: user must have at most 128 characters, none of them a control character")]
    public void An_invalid_client_list_is_rejected_with_a_reason(string clients, string words)
    {
        Assert.False(ClientPage.TryRead(Answer(clients), out _, out var reason));
        Assert.StartsWith(words, reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_page_with_a_missing_or_invalid_count_or_more_flag_is_rejected()
    {
        Assert.False(ClientPage.TryRead(Answer("[]", count: "many"), out _, out _));
        Assert.False(ClientPage.TryRead(Answer("[]", more: "2"), out _, out _));
        Assert.False(ClientPage.TryRead(Reply.Done(new Parameter("clients", "3")), out _, out _));
    }
}
