using ClusterActors.Node.Operator;

namespace ClusterActors.Node.Tests.Operator;

public sealed class OperatorConsoleSpecs
{
    [Theory]
    [InlineData("alice", "alice@ops-1")]
    [InlineData("", "unknown@ops-1")]
    public void The_audit_trail_names_user_and_machine(string user, string expected) =>
        Assert.Equal(expected, OperatorConsole.UserAt(() => user, "ops-1"));

    [Fact]
    public void The_user_is_unknown_when_the_user_name_cannot_be_read() =>
        Assert.Equal("unknown@ops-1", OperatorConsole.UserAt(() => throw new IOException("No such file or directory"), "ops-1"));
}
