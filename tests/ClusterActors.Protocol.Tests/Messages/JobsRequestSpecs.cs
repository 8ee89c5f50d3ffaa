using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Protocol.Tests.Messages;

public class JobsRequestSpecs
{
    [Theory]
    [InlineData("action=81")]
    [InlineData("action=81&seq=7&count=500&state=set-aside&after=1a-2b&schedules=1&type=invoice")]
    [InlineData("action=81&order=cancel&type=invoice&id=a%26b%3D老&key=print&by=bo")]
    [InlineData("action=81&order=drop&type=invoice&id=7")] // all of the room
    [InlineData("action=81&order=pause&schedule=Billing")]
    [InlineData("action=81&order=run&schedule=Billing&once=first")]
    public void A_request_is_written_as_it_was_read(string text)
    {
        Assert.True(MessageReader.TryRead(Bytes.Of(text), out var message, out _));

        Assert.Equal(text, Bytes.Text(writer => MessageWriter.Write(writer, Assert.IsType<JobsRequest>(message))));
    }

    [Theory]
    [InlineData("count=501", "count '501' must be a whole number from 0 to 500")]
    [InlineData("state=done", "state 'done' must be running, waiting, failing or set-aside")]
    [InlineData("order=stop&type=invoice&id=7", "order 'stop' must be cancel, retry")] // an order of a later version
    [InlineData("type=invoice&id=7", "id, key and schedule need an order")]
    [InlineData("order=drop&type=invoice", "need a room type and an id")]
    [InlineData("order=drop&type=invoice&id=7&key=", "the key of a job must have")] // it must not select all
    [InlineData("order=drop&type=invoice&id=7&key=%ff", "the key of a job must have")]
    [InlineData("order=drop&type=$alarms&id=7", "only ASCII letters")]
    [InlineData("order=run&type=invoice&id=7", "need a schedule")]
    [InlineData("order=run&schedule=a%0Ab", "no control characters")]
    public void An_invalid_request_is_refused_with_a_reason(string parameters, string words)
    {
        Assert.False(MessageReader.TryRead(Bytes.Of($"action=81&{parameters}"), out _, out var refusal));

        Assert.Equal(FailureCode.BadRequest, refusal!.Code);
        Assert.Contains(words, refusal.Msg, StringComparison.Ordinal);
    }
}
