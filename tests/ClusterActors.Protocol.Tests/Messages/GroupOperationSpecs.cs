using System.Text;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Protocol.Tests.Messages;

public class GroupOperationSpecs
{
    private static readonly GroupMessage Plain = new("tea", true, "hi"u8.ToArray());
    private static readonly GroupMessage Add = Plain with { Operation = GroupOperation.Add, Ticket = 7, Connection = "w~1", Except = ["a", "é"] };

    [Fact]
    public void Only_a_batch_with_an_operation_needs_the_new_kind()
    {
        var content = GroupCodec.Write(new GroupContent.Messages([Plain, Add]));

        var read = Assert.IsType<GroupContent.Messages>(GroupCodec.Read(content)).All;

        Assert.Equal((1, 8), (GroupCodec.Write(new GroupContent.Messages([Plain]))[0], content[0]));
        Assert.True(read[0].IsPlain);
        Assert.Equal((GroupOperation.Add, 7, "w~1", "tea", "hi"), (read[1].Operation, read[1].Ticket, read[1].Connection, read[1].Group, Encoding.UTF8.GetString(read[1].Payload.Span)));
        Assert.Equal("a é", string.Join(' ', read[1].Except));
    }

    [Fact]
    public void A_truncated_or_unknown_operation_is_malformed()
    {
        var content = GroupCodec.Write(new GroupContent.Messages([Add]));

        Assert.All(Enumerable.Range(2, content.Length - 2), length => Assert.Null(GroupCodec.Read(content.AsMemory(0, length))));
        content[1] = 6;
        Assert.Null(GroupCodec.Read(content));
    }

    [Theory]
    [InlineData(8, 0, 0)]
    [InlineData(39, 2, 1)]
    [InlineData(1000, 2, 2)]
    public void A_roster_is_cut_to_its_limit_and_keeps_its_count(int maxBytes, int users, int connections)
    {
        var answer = GroupCodec.WriteRoster(new GroupRoster(5, ["ann", "bo"], [("w~1", "ann"), ("w~2", "")]), maxBytes);

        var read = GroupCodec.ReadRoster(answer)!;

        Assert.InRange(answer.Length, 0, maxBytes);
        Assert.Equal((5, users, connections), (read.Count, read.Users.Length, read.Connections.Length));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"action\":\"Send\"}")]
    [InlineData("{}\n")]
    [InlineData("null\n")]
    [InlineData("{\"action\":\"Dance\"}\n")]
    [InlineData("{\"action\":\"Send\",\"user\":7}\n")]
    public void A_malformed_push_request_is_not_read(string content) => Assert.Null(PushRequest.Read(Encoding.UTF8.GetBytes(content)));

    [Fact]
    public void The_push_request_of_the_protocol_is_read()
    {
        var request = PushRequest.Read("{\"action\":\"Send\",\"user\":\"ann\",\"isText\":true}\nYour order\nhas shipped."u8.ToArray())!;

        Assert.Equal(("ann", null, "Your order\nhas shipped."), (request.User, request.WhyInvalid(), Encoding.UTF8.GetString(request.Payload.Span)));
    }
}
