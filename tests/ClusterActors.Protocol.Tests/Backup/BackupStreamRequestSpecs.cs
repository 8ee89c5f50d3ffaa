using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Backup;

public class BackupStreamRequestSpecs
{
    [Theory]
    [InlineData("action=40", "action 40 needs origin, node and use")]
    [InlineData("action=40&origin=w-1&node=w-1", "action 40 needs origin, node and use")]
    [InlineData("action=40&origin=w-1&use=copy", "action 40 needs origin, node and use")]
    [InlineData("action=40&origin=w-1&node=w-1&use=Copy", "use 'Copy' must be copy, read, forward or import")]
    [InlineData("action=40&origin=&node=w-1&use=copy", "origin '' must be a node id: 1-128 bytes of UTF-8 without control characters")]
    [InlineData("action=40&origin=w-1&node=a%0Ab&use=copy", "node 'a%0Ab' must be a node id: 1-128 bytes of UTF-8 without control characters")]
    public void An_invalid_request_is_rejected_with_the_expected_format_in_the_error(string text, string words)
    {
        Assert.False(MessageReader.TryRead(Bytes.Of(text), out _, out var refusal));
        Assert.Equal((FailureCode.BadRequest, words), (refusal!.Code, refusal.Msg));
    }
}
